#pragma once

#include "env/clock.h"

namespace predastore {

// When whoever looks around every `interval` is to look next: after that time or nearly (half of it
// to one and a half), and at a multiple of it, so that an idle process wakes once for all that do.
inline Instant next_beat(Instant now, Duration interval) {
  const Duration since = now.time_since_epoch() + interval / 2;
  return Instant{(since / interval + 1) * interval};
}

}  // namespace predastore

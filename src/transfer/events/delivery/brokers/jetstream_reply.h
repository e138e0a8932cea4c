#pragma once

#include <string_view>

#include "events/delivery/sink.h"

namespace predastore::notify {

// Interprets the reply to a published message. Any subscriber can reply, not only a stream.
Result<Receipt> parse_jetstream_reply(std::string_view text);

}  // namespace predastore::notify

#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "meta/client/client.h"
#include "meta/setting.h"

// The settings with which a standby withholds the reads of buckets whose grants may not match their
// objects. See docs/internals/standby_mirror.md.
namespace predastore::access {

// By bucket: the time of the first change of access that it has not caught up with.
inline constexpr meta::Setting<std::int64_t> kWithheldSince{"standby/mirror/withheld/"};
// The time that the buckets are rewound to, or kRewindRunning, which withholds them all.
inline constexpr meta::Setting<std::int64_t> kRewoundTo{"standby/mirror/rewound_to"};
inline constexpr std::int64_t kRewindRunning = -1;
// Changes whenever reads are withheld.
inline constexpr meta::Setting<std::string> kWithheldRevision{"standby/mirror/withheld_revision"};

struct WithheldPage {
  std::string revision{};  // read first
  bool has_all = false;
  std::set<std::string> buckets{};
};

// Both apply only to standby buckets.
Task<Result<bool>> fetch_is_withheld(meta::Client* meta, std::string bucket, Instant deadline);
Task<Result<WithheldPage>> fetch_withheld_page(meta::Client* meta, std::string after,
                                               std::uint32_t max_entries, Instant deadline);

}  // namespace predastore::access

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/json/codec.h"
#include "meta/standby.h"

// What two sites tell each other in a switchover. See docs/internals/switchover.md.
namespace predastore::standby {

// The codec of a setting that is stored as JSON.
template <class T>
struct JsonDocument {
  static std::string encode(const T& value) { return encode_json(value); }
  static std::optional<T> decode(std::string_view text) {
    T value;
    return decode_json(text, value) ? std::optional{value} : std::nullopt;
  }
};

// Standbys are named by their cluster ids.
struct Demotion {
  std::string id{};
  std::int64_t demoted_ms = 0;
  std::vector<std::string> standbys{};  // any of them may have been promoted
  std::string successor{};              // has announced its promotion
  std::string reopening{};              // the id of the last request to undo the demotion
  std::vector<std::string> awaited{};   // have not confirmed since then that they still follow
};
BOOST_DESCRIBE_STRUCT(Demotion, (), (id, demoted_ms, standbys, successor, reopening, awaited))

// What a promoted cluster has taken over.
struct Succession {
  std::string source_cluster{};
  std::vector<std::string> buckets{};  // empty: all
  bool has_identities = false;
  std::int64_t complete_until_ms = 0;
  std::string demotion{};  // of the source, if the promotion has lost no version
  std::int64_t promoted_ms = 0;
  std::vector<std::string> own_keys{};  // ids that it had then, but not from the source; limited
};
BOOST_DESCRIBE_STRUCT(Succession, (),
                      (source_cluster, buckets, has_identities, complete_until_ms, demotion,
                       promoted_ms, own_keys))

// A demoted cluster follows its successor.
struct Rejoin {
  Succession succession{};
  bool is_prepared = false;
  std::string root_key{};  // its nodes declare it, so it stays local although the source has a copy
};
BOOST_DESCRIBE_STRUCT(Rejoin, (), (succession, is_prepared, root_key))

}  // namespace predastore::standby

template <>
struct predastore::meta::SettingCodec<predastore::standby::Demotion>
    : standby::JsonDocument<standby::Demotion> {};
template <>
struct predastore::meta::SettingCodec<predastore::standby::Rejoin>
    : standby::JsonDocument<standby::Rejoin> {};

namespace predastore::standby {

inline constexpr meta::Setting<Demotion> kDemotion{meta::kDemotionName};
inline constexpr meta::Setting<Rejoin> kRejoin{meta::kRejoinName};
inline constexpr meta::Setting<std::string> kSuccessionDocument{"standby/succession"};

// Empty if the setting does not exist.
Task<Result<std::string>> fetch_setting_text(meta::Client* meta, std::string name,
                                             Instant deadline);

// The first standby that claims a demotion becomes its successor. Returns whether `standby` is.
Task<Result<bool>> claim_succession(meta::Client* meta, std::string demotion, std::string standby,
                                    Instant deadline);
// The standby has seen this request to undo the demotion, and was not being promoted afterwards.
Task<Result<void>> confirm_following(meta::Client* meta, std::string reopening, std::string standby,
                                     Instant deadline);
// Reason::setting_changed unless the document is `stored`. An empty text stands for none.
Task<Result<void>> replace_demotion(meta::Client* meta, std::string stored, std::string next,
                                    Instant deadline);

}  // namespace predastore::standby

#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "meta/client/client.h"

// Which parts of the metadata are secret, and what apply knows about their sealed form. See
// docs/internals/formats/keyring.md.
namespace predastore::meta {

// Sends the requests that can carry secrets in place of a Client. It seals the secrets in commands
// and unseals those in responses. Any loop.
class SecretFilter {
 public:
  virtual ~SecretFilter() = default;
  virtual Task<Result<pb::Answer>> execute(pb::Command command, WriteDeadline deadline) = 0;
  virtual Task<Result<void>> query(pb::Query request, Instant deadline,
                                   pb::QueryAnswer* answer) = 0;
};

inline constexpr std::string_view kSealedMark{"\0sealed1", 8};

// By settings::kSecretPrefixes.
bool is_secret_setting(std::string_view name);
bool can_carry_secrets(const pb::Command& command);
bool can_carry_secrets(const pb::Query& query);

// The limit of a setting before it is sealed.
inline constexpr std::size_t kSettingMaxBytes = std::size_t{64} << 10;
bool fits_into_setting(std::string_view value, FeatureLevel level);

// Stands for `stored` in a compare-and-set, which would otherwise copy a plaintext into the log.
std::string expectation_of(std::string_view stored);
bool meets_expectation(std::string_view stored, std::string_view expected, FeatureLevel level);

}  // namespace predastore::meta

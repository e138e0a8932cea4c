#pragma once

#include <string>
#include <utility>

#include "kms/sealing/sealing_keys.h"
#include "meta/secret_filter.h"

namespace predastore::kms {

// The only way of secrets into and out of the metadata. A secret that cannot be sealed is not
// stored. One that cannot be unsealed fails its query, so no caller sees a ciphertext.
class Sealer final : public meta::SecretFilter {
 public:
  // `meta` and `keys` belong to the loop `home`, and outlive this.
  Sealer(Executor home, meta::Client& meta, SealingKeys& keys)
      : home_(std::move(home)), meta_(meta), keys_(keys) {}

  Task<Result<meta::pb::Answer>> execute(meta::pb::Command command,
                                         meta::WriteDeadline deadline) override;
  Task<Result<void>> query(meta::pb::Query request, Instant deadline,
                           meta::pb::QueryAnswer* answer) override;

 private:
  Task<Result<meta::pb::Answer>> execute_here(meta::pb::Command command,
                                              meta::WriteDeadline deadline);
  Task<Result<void>> seal_rows(meta::pb::Command* command, Instant deadline);
  Task<Result<void>> seal_settings(meta::pb::Command* command, Instant deadline);
  // Returns whether the command expects secrets, and the metadata has them all.
  Task<Result<bool>> replace_expectations(meta::pb::Command* command, Instant deadline);
  Task<Result<void>> query_here(meta::pb::Query request, Instant deadline,
                                meta::pb::QueryAnswer* answer);
  Task<Result<void>> unseal_setting(std::string name, std::string* value, Instant deadline);
  Task<Result<void>> unseal_row(std::string* value, Instant deadline);

  Executor home_;
  meta::Client& meta_;
  SealingKeys& keys_;
};

}  // namespace predastore::kms

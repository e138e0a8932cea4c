#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "kms/sealing/sealing_keys.h"

namespace predastore::meta::pb {
class Pair;
}

namespace predastore::kms {

// Seals every stored secret that is in plaintext, or under an earlier key, with the current key.
// It changes nothing until all members have stored that key and read it back. Every write is a
// compare-and-set, so a pass can be interrupted and repeated. Used once, on the home loop.
class ResealPass {
 public:
  enum class Unreadable : std::uint8_t {
    fail,
    // Token keys are deleted, other records get random secrets, and settings keep their remainder.
    discard,
  };
  // All outlive this.
  ResealPass(Clock& clock, meta::Client& meta, SealingKeys& keys, Unreadable unreadable)
      : clock_(clock), meta_(meta), keys_(keys), unreadable_(unreadable) {}

  Task<Result<void>> run();

  bool has_found_work() const { return has_found_work_; }
  const std::vector<std::string>& discarded() const { return discarded_; }  // record names

 private:
  Instant deadline() const { return clock_.now() + 10s; }
  // An empty prefix selects the access records.
  Task<Result<void>> reseal_family(std::string prefix);
  // These return the `after` of the next page, which is empty after the last one.
  Task<Result<std::string>> reseal_access_page(std::string after);
  Task<Result<std::string>> reseal_setting_page(std::string prefix, std::string after);
  Task<Result<void>> reseal_setting(const meta::pb::Pair* row);
  // Returns whether the value must be sealed again, and meets the conditions for that.
  Task<Result<bool>> prepare(std::string stored);

  Clock& clock_;
  meta::Client& meta_;
  SealingKeys& keys_;
  Unreadable unreadable_;
  std::string current_id_;  // read for each page, so that a pass follows a rotation
  KeyringEntry key_;        // all members have it
  bool has_found_work_ = false;
  bool has_noted_plaintext_ = false;
  std::vector<std::string> discarded_;
};

}  // namespace predastore::kms

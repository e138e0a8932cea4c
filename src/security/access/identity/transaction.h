#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "access/identity/record.h"
#include "env/clock.h"
#include "env/random.h"

namespace predastore::access {

// A private copy of the access state that records its changes. The functions in access/rules
// validate them; AccessStore commits them. Pointers to records stay valid until it is destroyed.
class Transaction {
 public:
  struct Change {
    std::string name;
    const Record* before;  // null: created
    const Record* after;   // null: deleted
  };

  Transaction(AccessStatePtr base, WallTime now, Random& generator);

  const AccessState& state() const { return state_; }  // includes the changes so far
  std::int64_t now_ms() const { return now_ms_; }
  Random& generator() const { return generator_; }

  // Fails if a policy in the record does not compile, or a new one has a Deny that can never match.
  Result<const Record*> put(pb::AccessRecord stored);
  // For policies that are already in force elsewhere, such as imported ones.
  void accept_ineffective_denials() { checks_denials_ = false; }
  // The origin of every key that gets a new secret from now on.
  void set_key_origin(pb::KeyOrigin origin) { key_origin_ = std::move(origin); }
  const std::optional<pb::KeyOrigin>& key_origin() const { return key_origin_; }
  // The changes come from an apply file or the environment. A later declaration may undo them.
  void mark_as_declaration() { is_declaration_ = true; }
  bool is_declaration() const { return is_declaration_; }
  void erase(const Record& record);
  // Omits records that were rewritten with the same content.
  std::vector<Change> changes() const;

 private:
  Result<void> check_denials(const Record& record) const;

  AccessStatePtr base_;
  AccessState state_;
  std::int64_t now_ms_;
  Random& generator_;
  std::set<std::string> touched_;
  std::vector<RecordPtr> written_;
  bool checks_denials_ = true;
  std::optional<pb::KeyOrigin> key_origin_;
  bool is_declaration_ = false;
};

}  // namespace predastore::access

#pragma once

#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <vector>

#include "copy/records.h"

namespace predastore::copy {

// What a pass has found and done in a range of keys.
struct Tally {
  // The range ends with the last version of this key. Absent if it ends within a key.
  std::optional<std::string> through_key{};
  PassCounts counts{};
  Amount removed{};
  std::vector<Difference> differences{};

  void append(Tally later);
};

// Orders end in any sequence, but a cursor may pass only the keys whose orders have all ended.
// Adjacent ranges that have ended are merged, so one slow order costs no memory.
class PassLedger {
  struct Range {
    Tally tally;
    bool has_ended = false;
  };

 public:
  using Ticket = std::list<Range>::iterator;

  // Appends a range. The ticket is valid until end().
  Ticket begin();
  void end(Ticket ticket, Tally tally);
  // Removes the ended ranges at the front, if they end with a key.
  std::optional<Tally> take_complete();
  std::size_t difference_count() const { return difference_count_; }

 private:
  std::list<Range> ranges_;
  std::size_t difference_count_ = 0;
};

}  // namespace predastore::copy

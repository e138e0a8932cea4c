#include "copy/pass/pass_ledger.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace predastore::copy {

void Tally::append(Tally later) {
  through_key = std::move(later.through_key);
  counts += later.counts;
  removed += later.removed;
  std::ranges::move(later.differences, std::back_inserter(differences));
}

PassLedger::Ticket PassLedger::begin() { return ranges_.emplace(ranges_.end()); }

void PassLedger::end(Ticket ticket, Tally tally) {
  difference_count_ += tally.differences.size();
  *ticket = {std::move(tally), true};
  if (const auto after = std::next(ticket); after != ranges_.end() && after->has_ended) {
    ticket->tally.append(std::move(after->tally));
    ranges_.erase(after);
  }
  if (ticket != ranges_.begin() && std::prev(ticket)->has_ended) {
    std::prev(ticket)->tally.append(std::move(ticket->tally));
    ranges_.erase(ticket);
  }
}

std::optional<Tally> PassLedger::take_complete() {
  if (ranges_.empty() || !ranges_.front().has_ended || !ranges_.front().tally.through_key)
    return std::nullopt;
  Tally complete = std::move(ranges_.front().tally);
  ranges_.pop_front();
  difference_count_ -= complete.differences.size();
  return complete;
}

}  // namespace predastore::copy

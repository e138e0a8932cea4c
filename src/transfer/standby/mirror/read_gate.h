#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "standby/mirror/mirror.h"

// Grants and objects arrive independently, so a grant could expose a version that never existed
// together with it at the source. See docs/internals/standby_mirror.md.
namespace predastore::standby {

// A rewind into this period can combine a grant with a version that it never covered.
struct UnorderedPeriod {
  std::int64_t from_ms = 0;
  std::int64_t until_ms = 0;
};
BOOST_DESCRIBE_STRUCT(UnorderedPeriod, (), (from_ms, until_ms))

struct WithheldReads {
  std::string revision{};                         // changes whenever a bucket is withheld
  std::map<std::string, std::int64_t> buckets{};  // with the time of their first change of access
  std::vector<UnorderedPeriod> unordered_periods{};  // sorted and disjoint

  // The latest time up to `time_ms` at which grants and removals are in order.
  std::int64_t ordered_until(std::int64_t time_ms) const;
};

Task<Result<WithheldReads>> fetch_withheld_reads(meta::MetaService* meta, Instant deadline);
// Drops the periods that ended before `horizon_ms`. Above the limit, it merges the closest two.
inline constexpr std::size_t kUnorderedPeriodsMax = 500;
void add_period(std::vector<UnorderedPeriod>& periods, UnorderedPeriod added,
                std::int64_t horizon_ms);

// A rewind or its reversal changes versions, settings and identities one after another. Both wait
// until all nodes know.
Task<Result<void>> withhold_for_rewind(MirrorContext context);
Task<Result<void>> release_after_rewind(MirrorContext context, std::int64_t to_ms);

// Withholds the reads of a bucket from a change of its access until the source's earlier changes
// are applied. Used on the leader's home loop.
class ReadGate {
 public:
  explicit ReadGate(MirrorContext context);

  // The bucket has all changes that the source had made before this moment.
  void note_applied(const std::string& bucket, Instant moment);
  // A version of the bucket may have got a later time of removal than it had at the source.
  void note_late_removal(const std::string& bucket);
  // The source is a standby itself, and lacked such changes at this moment.
  void note_withheld_at_source(const std::string& bucket, Instant moment);
  bool is_behind(const std::string& bucket, Instant moment) const;

  // Call these before the change is recorded or installed.
  Task<Result<void>> withhold(std::vector<std::string> buckets, MirrorTimes change);
  // The change may have revoked access at any time since it was last known to be absent.
  Task<Result<void>> note_revocation(MirrorTimes change);
  // Also releases the buckets that an earlier follower has withheld.
  Task<Result<void>> release_applied(std::int64_t horizon_ms);

 private:
  struct Bucket {
    Instant applied_at = Instant::min();
    Instant changed_at = Instant::min();
    Instant withheld_at_source = Instant::min();
    std::int64_t late_removal_ms = 0;
    bool is_withheld_here = false;  // so `late_removal_ms` covers the whole period
  };

  bool can_release(const std::string& bucket) const;

  MirrorContext context_;
  Instant created_at_;
  std::map<std::string, Bucket> buckets_;
  Semaphore periods_turn_{context_.env.clock, 1};
};

}  // namespace predastore::standby

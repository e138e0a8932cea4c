#include "standby/control/handover.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "base/text.h"
#include "standby/follow/rollback.h"
#include "standby/mirror/cluster_settings.h"

namespace predastore::standby {
namespace {

// Together they stay below the 25 s for which the CLI waits.
constexpr Duration kHandoverCallTimeout = 4s;
constexpr Duration kDetourTimeout = 6s;  // includes a probe of this node's route
constexpr Duration kDrainTimeout = 8s;
constexpr Duration kQuietPeriod = 2s;
constexpr Duration kDrainPollInterval = 100ms;
constexpr copy::SourceOptions kHandoverOptions{.connections_max = 1, .retry_timeout = 1s};

Error handover_conflict(std::string detail) {
  return make_error(ErrorCode::Conflict, std::move(detail));
}

bool has_same_buckets(const Overview& before, const Overview& after) {
  return std::ranges::equal(before.buckets, after.buckets, [](const auto& left, const auto& right) {
    return left.settings_digest == right.settings_digest && left.end == right.end;
  });
}

// `snapshot` has a spec, and was read before the overview.
bool has_diverged(const Snapshot& snapshot, const Overview& overview) {
  const auto is_ahead = [&](const auto& bucket) {
    return is_feed_rolled_back(*snapshot.spec, bucket.first, bucket.second, overview);
  };
  return snapshot.spec->is_paused_by_rollback() || is_rolled_back(snapshot.state, overview) ||
         std::ranges::any_of(snapshot.buckets, is_ahead);
}

// Sends each request from the first other node that reaches the source.
class Detour final : public copy::Relay {
 public:
  explicit Detour(const ControlContext& context)
      : context_(context), sender_(context.mirror.env, context.workers) {}

  // Returns whether another node is up.
  Task<bool> open() {
    const Result<void> refreshed = co_await sender_.refresh();
    const auto up = co_await context_.workers.nodes.up(context_.mirror.env.clock.now() + 1s);
    other_count_ = up.size() - up.count(context_.workers.self);
    co_return refreshed&& other_count_ > 0;
  }
  bool is_needed(const copy::SourceSpec& /*source*/) override { return true; }
  Task<Result<std::string>> send(const Call& call) override {
    for (std::size_t attempt = 1;; ++attempt) {
      Result<std::string> response = co_await sender_.relay()->send(call);
      if (response || attempt >= other_count_) co_return response;
    }
  }

 private:
  const ControlContext& context_;
  copy::OrderSender sender_;
  std::size_t other_count_ = 0;
};

// One request for a promotion.
class Handover {
 public:
  Handover(const ControlContext& context, request::Promote wanted)
      : context_(context.mirror),
        clock_(context_.env.clock),
        wanted_(std::move(wanted)),
        detour_(context) {}

  Task<Result<SourceRole>> run(bool is_preview) {
    PREDA_CO_CHECK(co_await refresh());
    if (snapshot_.spec && snapshot_.state.has_feed && !is_promoting()) {
      PREDA_CO_CHECK(co_await examine_source());
    }
    if (is_preview && role_ == SourceRole::draining && is_following()) co_return role_;
    if (is_preview || snapshot_.spec) {
      PREDA_CO_CHECK(decide_request(snapshot_, wanted_));
    }
    if (!wanted_.accepts_incomplete && !returns_to_past()) {
      PREDA_CO_CHECK(check_nothing_is_lost());
    }
    if (is_preview) co_return role_;
    if (role_ == SourceRole::diverged) wanted_.is_diverged = true;
    if (!demotion_.empty()) {
      const Result<void> claimed = co_await claim();
      if (!claimed && !wanted_.accepts_incomplete) co_return claimed.error();
      if (claimed && role_ == SourceRole::demoted && skipped_count() == 0 && !returns_to_past())
        wanted_.demotion = demotion_;
    }
    const ControlRequest request = wanted_;
    PREDA_CO_CHECK(co_await submit_request(&context_.meta, &clock_, request, context_.deadline()));
    co_return role_;
  }

 private:
  bool is_promoting() const {
    const std::optional<Operation>& pending = snapshot_.spec->operation;
    return pending && pending->kind == OperationKind::promote;
  }
  bool is_following() const {
    return snapshot_.spec && !snapshot_.spec->operation && snapshot_.pause_reason().empty() &&
           !awaits_source_upgrade_;
  }
  // The operator has then chosen to give up the later writes.
  bool returns_to_past() const {
    return wanted_.to_ms || (snapshot_.spec && snapshot_.spec->rewound_to_ms != 0);
  }
  std::uint64_t skipped_count() const {
    std::uint64_t count = 0;
    for (const auto& [name, progress] : snapshot_.buckets) count += progress.skipped.count();
    return count;
  }

  Task<Result<void>> refresh() {
    PREDA_CO_TRY(snapshot_, co_await fetch_snapshot(&context_.meta, &clock_, context_.deadline()));
    co_return Result<void>{};
  }

  template <class T>
  Task<Result<T>> call_source(Task<Result<T>> call, Duration timeout = kHandoverCallTimeout) {
    const Clock::TimerId timer =
        clock_.call_at(clock_.now() + timeout, [this] { origin_->stop(); });
    Result<T> response = co_await std::move(call);
    clock_.cancel(timer);
    co_return response;
  }

  Task<std::optional<Overview>> fetch_overview(Duration timeout = kHandoverCallTimeout) {
    auto fetched = co_await call_source(origin_->fetch_overview(snapshot_.spec->buckets), timeout);
    std::optional<Overview> overview;
    if (fetched) overview = *std::move(fetched);
    if (overview && overview->cluster.id != snapshot_.state.source_cluster) overview.reset();
    co_return overview;
  }

  Task<std::optional<Overview>> connect(copy::Relay* relay, Duration timeout) {
    copy::SourceOptions options = kHandoverOptions;
    options.relay = relay;
    auto origin = make_origin(context_.env, snapshot_.spec->source, options);
    if (!origin) co_return std::nullopt;
    origin_ = *std::move(origin);
    origin_->set_known_position(snapshot_.state.source_position);
    co_return co_await fetch_overview(timeout);
  }

  Task<Result<void>> examine_source() {
    std::optional<Overview> first = co_await connect(nullptr, kHandoverCallTimeout);
    if (!first) {
      const bool has_detour = co_await detour_.open();
      if (has_detour) first = co_await connect(&detour_, kDetourTimeout);
    }
    if (!first) co_return co_await check_source_is_lost();
    awaits_source_upgrade_ = first->is_below_required_level();
    demotion_ = first->cluster.demotion.value_or("");
    accepts_writes_ = demotion_.empty() && first->cluster.chain.empty();
    if (has_diverged(snapshot_, *first)) {
      role_ = SourceRole::diverged;
    } else if (returns_to_past()) {
      role_ = demotion_.empty() ? SourceRole::open : SourceRole::demoted;
    } else if (demotion_.empty()) {
      PREDA_CO_CHECK(co_await watch_for_writes(&*first));
    } else {
      PREDA_CO_CHECK(co_await drain(&*first));
    }
    if (!returns_to_past() && is_caught_up(role_)) wanted_.keeps_latest = true;
    co_return Result<void>{};
  }

  // The detour may have missed the only route. The follower then keeps storing later times.
  Task<Result<void>> check_source_is_lost() {
    if (!is_following() || wanted_.accepts_incomplete) co_return Result<void>{};
    const std::int64_t failed_ms = context_.now_ms();
    co_await sleep_for(clock_, kQuietPeriod);
    PREDA_CO_CHECK(co_await refresh());
    if (snapshot_.state.idle_until_ms <= failed_ms) co_return Result<void>{};
    co_return handover_conflict(
        "the source did not respond to this request, but the standby still copies from it. Repeat "
        "the command, if necessary on another node, or pass --force");
  }

  Task<Result<void>> watch_for_writes(const Overview* first) {
    co_await sleep_for(clock_, kQuietPeriod);
    const std::optional<Overview> second = co_await fetch_overview();
    PREDA_CO_CHECK(co_await refresh());
    if (!second && wanted_.accepts_incomplete) co_return Result<void>{};
    if (!second)
      co_return handover_conflict(
          "the source stopped responding during the check. Repeat the command");
    const bool is_idle = has_same_buckets(*first, *second) && has_copied_all(snapshot_, *second);
    role_ = is_idle ? SourceRole::idle : SourceRole::writing;
    co_return Result<void>{};
  }

  // The positions cover the objects regardless of any clock. The time covers settings and
  // identities.
  Task<Result<void>> drain(const Overview* last) {
    role_ = SourceRole::draining;
    const Instant until = clock_.now() + kDrainTimeout;
    while (!has_copied_all(snapshot_, *last) || snapshot_.complete_until_ms() < last->time_ms) {
      if (!is_following() || clock_.now() >= until) co_return Result<void>{};
      co_await sleep_for(clock_, kDrainPollInterval);
      PREDA_CO_CHECK(co_await refresh());
    }
    role_ = SourceRole::demoted;
    co_return Result<void>{};
  }

  Result<void> check_nothing_is_lost() const {
    if (role_ == SourceRole::diverged && !wanted_.is_diverged)
      return handover_conflict(
          fmt::format("the two sites have different histories: {}", kRollbackPause));
    if (role_ == SourceRole::diverged && accepts_writes_)
      return handover_conflict(
          "the source still accepts writes. Run `predastore standby demote` there, and repeat this "
          "command");
    if (wanted_.is_diverged && role_ != SourceRole::diverged && role_ != SourceRole::unknown)
      return handover_conflict(
          "this standby follows the source's present history, so omit --diverged. If it was "
          "resumed "
          "after a rollback, first bring the newer data back with `predastore standby rewind`");
    if (awaits_source_upgrade_ && (role_ == SourceRole::writing || role_ == SourceRole::draining))
      return handover_conflict(
          fmt::format("the standby cannot catch up: {}. To leave the source's later changes "
                      "behind, pass --force",
                      kSourceLevelError));
    if (role_ == SourceRole::writing)
      return handover_conflict(
          "the source has uncopied or continuing writes. Run `predastore standby demote` there, "
          "and repeat this command. To leave those writes behind, pass --force");
    if (role_ == SourceRole::draining)
      return handover_conflict(fmt::format(
          "the source is demoted, but this standby has not caught up. Run `predastore standby {}`, "
          "and repeat this command. To leave the last writes behind, pass --force",
          is_following() ? "status --wait" : "resume"));
    if (role_ == SourceRole::demoted && skipped_count() > 0)
      return handover_conflict(
          fmt::format("{} of the source's versions cannot be copied; see `predastore standby "
                      "problems`. To leave them at the source, pass --force",
                      skipped_count()));
    return {};
  }

  // Before the promotion, so that the source cannot open again, and no other standby takes over.
  Task<Result<void>> claim() {
    PREDA_CO_TRY(const auto own, co_await context_.meta.cluster_state(context_.deadline()));
    const Result<bool> is_granted =
        co_await call_source(origin_->claim_succession(demotion_, to_hex(own.cluster_id.bytes)));
    if (!is_granted)
      co_return handover_conflict(fmt::format(
          "failed to announce the promotion to the source: {}. Repeat the command, or pass --force",
          is_granted.error().detail));
    if (*is_granted) co_return Result<void>{};
    co_return handover_conflict(
        "another standby has taken over, or the source accepts writes again. Run `predastore "
        "standby status` there. If that site is lost, pass --force");
  }

  const MirrorContext& context_;
  Clock& clock_;
  request::Promote wanted_;
  Detour detour_;
  Snapshot snapshot_;
  std::unique_ptr<Origin> origin_;
  SourceRole role_ = SourceRole::unknown;
  std::string demotion_;  // its id
  bool accepts_writes_ = false;
  bool awaits_source_upgrade_ = false;
};

}  // namespace

bool has_copied_all(const Snapshot& snapshot, const Overview& overview) {
  const auto is_copied = [&snapshot](const OriginBucket& source) {
    const auto found = snapshot.buckets.find(source.name);
    if (found == snapshot.buckets.end()) return false;
    const BucketProgress& here = found->second;
    // The position of an earlier generation can belong to another history.
    if (!snapshot.spec || here.generation < snapshot.spec->accepting_generation) return false;
    return here.era != 0 && here.era == source.end.era && here.sequence >= source.end.sequence &&
           here.source_incarnation == source.incarnation && !here.pass && here.failed.count() == 0;
  };
  const auto exists = [](const auto& each) { return !each.second.is_deleted; };
  return std::ranges::all_of(overview.buckets, is_copied) &&
         std::ranges::count_if(snapshot.buckets, exists) == std::ssize(overview.buckets);
}

Task<Result<SourceRole>> request_promotion(const ControlContext* context, request::Promote wanted,
                                           bool is_preview) {
  Handover handover{*context, std::move(wanted)};
  co_return co_await handover.run(is_preview);
}

Task<Result<MirrorNotes>> preview_dropped_settings(MirrorContext context,
                                                   std::optional<std::int64_t> to_ms) {
  PREDA_CO_TRY(Snapshot snapshot,
               co_await fetch_snapshot(&context.meta, &context.env.clock, context.deadline()));
  if (!snapshot.spec) co_return MirrorNotes{};
  const std::int64_t time_ms = to_ms.value_or(snapshot.spec->rewound_to_ms);
  snapshot.spec->rewound_to_ms = time_ms;
  PREDA_CO_TRY(MirrorNotes notes, co_await preview_cluster_settings(context, time_ms));
  PREDA_CO_TRY(const auto buckets, co_await context.meta.list_buckets(context.deadline()));
  for (const BucketRecord& bucket : buckets) {
    const auto found = snapshot.buckets.find(bucket.name);
    if (!bucket.is_standby || found == snapshot.buckets.end() || notes.size() >= kListedNotesMax)
      continue;
    if (found->second.is_deleted && time_ms == 0) continue;
    // A history can change while it is read.
    const auto added =
        co_await preview_settings(context, bucket, time_ms, found->second.has_ever_skipped,
                                  snapshot.has_unknown_tags(bucket.name));
    if (!added && added.error().code != ErrorCode::Corruption) co_return added.error();
    if (added)
      notes.insert(notes.end(), added->begin(), added->end());
    else
      notes.push_back({bucket.name, "settings", "not checked: " + added.error().detail});
  }
  for (MirrorNote& note : notes) note.detail.insert(0, "after a promotion: ");
  co_return notes;
}

}  // namespace predastore::standby

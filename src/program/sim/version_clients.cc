#include "sim/version_clients.h"

#include <fmt/format.h>

#include <memory>
#include <utility>

#include "base/reason.h"
#include "lifecycle/rules.h"
#include "object/testing/bodies.h"

namespace predastore::sim {
namespace {

constexpr const char* kVersionedBucket = "versions";
constexpr const char* kKeyPrefix = "key-";
constexpr const char* kExpiringKey = "expiring";
constexpr Duration kRequestTimeout = 30s;
constexpr std::uint32_t kDefaultRetentionDays = 1;
// A leader that cannot compare clocks falls back on the safe time, which omits outages.
constexpr auto kBackdatingMax = 5min;

std::int64_t epoch_ms(WallTime time) { return time.time_since_epoch().count(); }

// The response of a killed node never reaches its client.
Result<void> check_alive(const Door& at) {
  if (at->is_dead) return make_error(ErrorCode::TimedOut, "the node was killed");
  return {};
}

// Only a wrong clock makes the first rule due. The second is due already, and shows that the job
// runs.
meta::LifecycleRulesChange expiry_rules(std::uint32_t days) {
  const lifecycle::Step later{.days = days};
  lifecycle::Configuration configuration;
  configuration.rules.push_back({.id = "later",
                                 .filter = {.prefix = kKeyPrefix},
                                 .expiration = later,
                                 .noncurrent_expiration = later});
  configuration.rules.push_back({.id = "due",
                                 .filter = {.prefix = kExpiringKey},
                                 .expiration = lifecycle::Step{.date_ms = meta::kDayMs}});
  return lifecycle::rules_change(kVersionedBucket, configuration);
}

}  // namespace

std::string VersionClients::Counts::to_string() const {
  return fmt::format("{} versions, {} markers, {} read, {} deleted, {} locked, {} lists", puts,
                     markers, reads, deletes, locked, lists);
}

VersionClients::VersionClients(Cluster& cluster, Clock& clock, std::uint64_t seed)
    : cluster_(cluster),
      clock_(clock),
      random_(SimRandom::derive(seed, "version clients")),
      ledger_(clock) {}

Task<Result<void>> VersionClients::create_bucket(Instant deadline) {
  return retry(std::bind_front(&VersionClients::configure_bucket, this), deadline);
}

Task<void> VersionClients::work() {
  while (!is_stopping_) {
    const Door at = Door::draw(cluster_, random_);
    if (at != nullptr) start_call(at.calls(), draw_operation(at));
    const Duration pause = random_.between(Duration{1ms}, Duration{200ms});
    co_await sleep_for(clock_, pause);
  }
}

Task<Result<void>> VersionClients::draw_operation(const Door& at) {
  const std::vector<std::string>& ids = ledger_.ids();
  const std::uint64_t choice = random_.below(20);
  if (choice < 6 || ids.empty()) return put(at);
  if (choice < 8) return add_marker(at);
  if (choice < 9) return random_.below(3) == 0 ? set_rules(at) : list(at);
  const std::string& id = ids[random_.below(ids.size())];
  if (choice < 13) return read(id, at);
  return remove(id, at);
}

Task<Result<void>> VersionClients::verify_all(Instant deadline) {
  Operation listing = std::bind_front(&VersionClients::list, this);
  PREDA_CO_CHECK(co_await retry(std::move(listing), deadline));
  const std::vector<std::string> ids = ledger_.ids();
  for (const std::string& id : ids) {
    if (ledger_.entry(id).gone_since) continue;
    Operation reading = std::bind_front(&VersionClients::read, this, id);
    PREDA_CO_CHECK(co_await retry(std::move(reading), deadline));
  }
  Operation expiry = &VersionClients::check_expired;
  co_return co_await retry(std::move(expiry), deadline);
}

Task<Result<void>> VersionClients::retry(Operation operation, Instant deadline) {
  Result<void> last = make_error(ErrorCode::TimedOut, "no node responded");
  while (clock_.now() < deadline) {
    const Door at{Door::draw(cluster_, random_).life};
    if (at != nullptr) {
      const auto outcome = start_call(at.calls(), operation(at));
      while (!outcome->has_value() && clock_.now() < deadline) co_await sleep_for(clock_, 10ms);
      if (outcome->has_value()) last = **outcome;
      if (last) break;
    }
    co_await sleep_for(clock_, 100ms);
  }
  co_return last;
}

Task<Result<void>> VersionClients::configure_bucket(Door at) {
  meta::MetaService& meta = at.node().meta();
  const Instant deadline = clock_.now() + kRequestTimeout;
  BucketRecord bucket;
  bucket.name = kVersionedBucket;
  bucket.has_object_lock = true;
  const auto created = co_await meta.create_bucket(std::move(bucket), deadline);
  if (!created && created.error().code != ErrorCode::AlreadyExists) co_return created.error();
  const DefaultRetention retention{RetentionMode::governance, kDefaultRetentionDays, 0};
  PREDA_CO_CHECK(co_await meta.set_bucket_lock(kVersionedBucket, retention, deadline));
  object::testing::TextBody body{"due"};
  object::PutRequest request;
  request.bucket = kVersionedBucket;
  request.key = kExpiringKey;
  request.body = &body;
  PREDA_CO_CHECK(co_await at.objects().put(std::move(request)));
  co_return co_await set_rules(at);
}

// Each change of the rules makes the job evaluate every key.
Task<Result<void>> VersionClients::set_rules(Door at) {
  meta::LifecycleRulesChange change =
      expiry_rules(static_cast<std::uint32_t>(1 + random_.below(100)));
  meta::LifecycleClient client{at.objects().metadata()};
  const Instant deadline = clock_.now() + kRequestTimeout;
  co_return co_await client.set_rules(std::move(change), deadline);
}

Task<Result<void>> VersionClients::check_expired(Door at) {
  const auto found = co_await at.objects().head(kVersionedBucket, kExpiringKey);
  if (found) co_return make_error(ErrorCode::TimedOut, "an object that is due has not expired");
  if (!meta::delete_marker_in(found.error())) co_return found.error();
  co_return Result<void>{};
}

std::string VersionClients::draw_key() { return kKeyPrefix + std::to_string(random_.below(3)); }

// Short retention periods end during the run. Long ones would end by a clock that is far ahead.
ObjectLock VersionClients::draw_lock() {
  ObjectLock lock;
  if (random_.below(10) == 0) lock.legal_hold = LegalHold::on;
  if (random_.below(4) == 0) return lock;
  lock.retention.mode =
      random_.below(3) == 0 ? RetentionMode::governance : RetentionMode::compliance;
  const std::chrono::seconds period =
      random_.below(4) == 0 ? 2400h : std::chrono::seconds{1 + random_.below(15)};
  lock.retention.until_ms = epoch_ms(clock_.wall_now() + period);
  return lock;
}

Task<Result<void>> VersionClients::put(Door at) {
  // At least 16 bytes, so that the ETag identifies the write.
  const std::uint64_t size_bytes = 16 + random_.below(random_.below(3) == 0 ? 200'000 : 2'000);
  const Version& version = contents_.make_version(draw_key(), {size_bytes}, false);
  object::testing::TextBody body{version.content()};
  const ObjectLock lock = draw_lock();
  object::PutRequest request;
  request.bucket = kVersionedBucket;
  request.key = version.key;
  request.user_metadata["version"] = std::to_string(version.number);
  request.lock = lock;
  request.body = &body;
  const WallTime begun = clock_.wall_now();
  PREDA_CO_TRY(ObjectRecord stored, co_await at.objects().put(std::move(request)));
  PREDA_CO_CHECK(check_alive(at));
  ++counts_.puts;
  check_new_version(stored, lock, begun);
  stored.user_metadata["version"] = std::to_string(version.number);
  ledger_.acknowledge(version.key, std::move(stored), begun);
  co_return Result<void>{};
}

void VersionClients::check_new_version(const ObjectRecord& stored, const ObjectLock& requested,
                                       WallTime begun) {
  const std::string name = "version " + stored.version_id;
  const WallTime earliest = begun - kBackdatingMax;
  if (stored.last_modified_ms < epoch_ms(earliest)) ledger_.violate(name + " was backdated");
  ObjectLock expected = requested;
  if (requested.retention.mode == RetentionMode::none) {
    expected.retention = {RetentionMode::governance, stored.lock.retention.until_ms};
    if (expected.retention.until_ms < epoch_ms(earliest + std::chrono::days{kDefaultRetentionDays}))
      ledger_.violate("the default retention of " + name + " is too short");
  }
  if (stored.lock != expected) ledger_.violate(name + " did not get the requested lock");
}

Task<Result<void>> VersionClients::add_marker(Door at) {
  const std::string key = draw_key();
  std::vector<meta::VersionToDelete> entries{{.key = key}};
  const WallTime begun = clock_.wall_now();
  const Instant deadline = clock_.now() + kRequestTimeout;
  ledger_.begin_marker();
  PREDA_CO_TRY(const auto results, co_await at.objects().metadata().delete_versions(
                                       kVersionedBucket, std::move(entries), deadline));
  PREDA_CO_CHECK(check_alive(at));
  if (results.at(0).error) co_return *results.at(0).error;
  ++counts_.markers;
  ObjectRecord marker;
  marker.version_id = results.at(0).version_id;
  marker.is_delete_marker = true;
  ledger_.acknowledge(key, std::move(marker), begun);
  co_return Result<void>{};
}

Task<Result<void>> VersionClients::remove(std::string id, Door at) {
  const bool bypasses = random_.below(3) == 0;
  std::vector<meta::VersionToDelete> entries{
      {.key = ledger_.entry(id).key, .version_id = id, .bypasses_governance = bypasses}};
  const Instant deadline = clock_.now() + kRequestTimeout;
  ledger_.begin_delete(id, bypasses);
  PREDA_CO_TRY(const auto results, co_await at.objects().metadata().delete_versions(
                                       kVersionedBucket, std::move(entries), deadline));
  PREDA_CO_CHECK(check_alive(at));
  const std::optional<Error>& error = results.at(0).error;
  if (!error) {
    ++counts_.deletes;
    ledger_.see_absent(id);
  } else if (reason_of(*error) == Reason::protected_by_lock) {
    ++counts_.locked;
    ledger_.reject_delete(id, bypasses);
  }
  co_return Result<void>{};
}

Task<Result<void>> VersionClients::read(std::string id, Door at) {
  const VersionLedger::Entry& known = ledger_.entry(id);
  if (known.record.is_delete_marker) co_return Result<void>{};
  const WallTime begun = clock_.wall_now();
  object::ObjectName name{kVersionedBucket, known.key, id};
  const object::ReadScope everything;
  const auto reader = co_await at.objects().open(std::move(name), everything);
  PREDA_CO_CHECK(check_alive(at));
  if (reason_of(reader) == Reason::no_version) {
    ledger_.see_absent(id);
    co_return Result<void>{};
  }
  if (!reader) co_return reader.error();
  if ((*reader)->record().version_id != id)
    ledger_.violate("a read of version " + id + " returned another version");
  ledger_.see_present(known.key, (*reader)->record(), begun);
  const std::uint64_t number = std::stoull(known.record.user_metadata.at("version"));
  const std::string content = contents_.find(number)->content();
  object::testing::TextSink sink;
  const ByteRange range{0, content.size() - 1};
  PREDA_CO_CHECK(co_await (*reader)->send(range, sink));
  PREDA_CO_CHECK(check_alive(at));
  ++counts_.reads;
  if (sink.text != content) ledger_.violate("the bytes of version " + id + " were altered");
  co_return Result<void>{};
}

Task<Result<void>> VersionClients::list(Door at) {
  const WallTime begun = clock_.wall_now();
  meta::VersionQuery query{.bucket = kVersionedBucket, .prefix = kKeyPrefix};
  query.max_entries = static_cast<std::uint32_t>(5 + random_.below(100));
  std::vector<VersionLedger::Listed> versions;
  for (bool is_truncated = true; is_truncated;) {
    const Instant deadline = clock_.now() + kRequestTimeout;
    PREDA_CO_TRY(auto page, co_await at.objects().metadata().list_versions(query, deadline));
    for (meta::ListedVersion& each : page.versions)
      versions.push_back({std::move(each.key), std::move(each.record)});
    query.key_marker = page.next_key_marker;
    query.version_id_marker = page.next_version_id_marker;
    is_truncated = page.is_truncated;
  }
  PREDA_CO_CHECK(check_alive(at));
  ++counts_.lists;
  ledger_.see_listing(versions, begun);
  co_return Result<void>{};
}

}  // namespace predastore::sim

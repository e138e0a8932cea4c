// The cost of a long version history, on RocksDB and without Raft.
//
//   bench_meta_versions DIRECTORY [KEYS [VERSIONS [--keep]]]
//
// The default is 10,000 keys with 1,000 versions each. --keep omits the deletes, and the next run
// in DIRECTORY reuses the versions.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <span>
#include <string>
#include <vector>

#include "meta/queries/queries.h"
#include "meta/state/versions.h"
#include "meta/testing/test_objects.h"

namespace predastore::meta {
namespace {

using BenchClock = std::chrono::steady_clock;

double milliseconds_since(BenchClock::time_point start) {
  return std::chrono::duration<double, std::milli>(BenchClock::now() - start).count();
}

double median(std::span<const double> samples) {
  std::vector<double> sorted(samples.begin(), samples.end());
  std::ranges::sort(sorted);
  return sorted[sorted.size() / 2];
}

class History {
 public:
  explicit History(const std::string& directory) {
    kv::RocksOptions options;
    options.path = directory;
    options.families = family_names();
    options.large_values = kInline;
    options.cache_bytes = std::size_t{256} << 20;  // as on a server with 8 GiB
    store_ = kv::open_rocks(std::move(options)).value();
  }

  bool has_bucket(const std::string& name) {
    StateView view{*store_};
    return State{view, cache_}.find_bucket(name).has_value();
  }

  // Returns the bytes of keys and values written for each version.
  double fill(const std::string& name, std::uint64_t number, int keys, int versions) {
    BucketRecord bucket;
    bucket.name = name;
    bucket.incarnation = Incarnation{2 * number};
    bucket.history = Incarnation{2 * number + 1};
    bucket.versioning = Versioning::enabled;
    apply([&](Transaction& txn) { txn.state.put_bucket(bucket); });
    for (int round = 0; round < versions; ++round) {
      apply([&](Transaction& txn) {
        for (int key = 0; key < keys; ++key)
          Versions{txn, bucket}.add(fmt::format("logs/{:010}", key), record(bucket), {}).value();
      });
    }
    store_->flush().value();
    std::size_t bytes = 0;
    const auto rows = store_->iterate(kObjects);
    for (rows->seek(keys::be64(bucket.incarnation.value())); rows->valid(); rows->next())
      bytes += rows->key().size() + rows->value().size();
    return static_cast<double>(bytes) / keys / versions;
  }

  double list_objects_ms(const std::string& bucket) {
    const auto start = BenchClock::now();
    pb::Query query;
    query.mutable_list_objects()->set_bucket(bucket);
    query.mutable_list_objects()->set_max_entries(1000);
    for (;;) {
      const pb::QueryAnswer answer = run(query);
      if (!answer.object_page().is_truncated()) return milliseconds_since(start);
      query.mutable_list_objects()->set_start_after(answer.object_page().next_start_after());
    }
  }

  // Lists a page and deletes it, as a client empties a bucket. Returns the time of each delete.
  std::vector<double> delete_all_ms(const std::string& bucket) {
    std::vector<double> samples;
    pb::Query query;
    pb::ListVersions& list = *query.mutable_list_versions();
    list.set_bucket(bucket);
    list.set_max_entries(kDeleteEntriesMax);
    for (;;) {
      const pb::VersionPage page = run(query).version_page();
      pb::DeleteVersions command;
      command.set_bucket(bucket);
      for (const pb::ListedVersion& version : page.versions()) {
        pb::VersionToDelete& entry = *command.add_entries();
        entry.set_key(version.key());
        entry.set_version_id(version_id_of(version.object()));
      }
      const auto start = BenchClock::now();
      apply([&](Transaction& txn) { apply_delete_versions(txn, command).value(); });
      samples.push_back(milliseconds_since(start));
      if (!page.is_truncated()) return samples;
      list.set_key_marker(page.next_key_marker());
      list.set_version_id_marker(page.next_version_id_marker());
    }
  }

 private:
  template <class Change>
  void apply(Change change) {
    StateView view{*store_};
    State state{view, cache_};
    Transaction txn{state};
    txn.time_ms = ++time_ms_;
    change(txn);
    state.put_system(txn.system);
    store_->write(view.take_changes()).value();
    cache_.buckets.end_change();
  }

  pb::QueryAnswer run(pb::Query query) {
    query.set_version(kQueryVersion);
    const std::string bytes = answer_query(*store_, cache_, query.SerializeAsString()).value();
    pb::QueryAnswer answer;
    PREDA_ASSERT(answer.ParseFromString(bytes) && answer.code() == 0);
    return answer;
  }

  // An inline object of 4 KiB, without its bytes.
  ObjectRecord record(const BucketRecord& bucket) {
    ObjectRecord made;
    made.parts.push_back(objects_.part(4096));
    made.etag = to_hex(as_bytes(made.parts[0].etag_md5));
    made.size_bytes = made.parts[0].size_bytes;
    made.incarnation = bucket.incarnation;
    made.headers = {{"content-type", "application/octet-stream"}};
    return made;
  }

  std::unique_ptr<kv::KeyValueStore> store_;
  StateCache cache_;
  TestObjects objects_{0};
  std::int64_t time_ms_ = 1'800'000'000'000;
};

// Both buckets are versioned, have the same keys and records, and share the store. The ratio
// changes over time, because listings trigger compactions.
void compare_listings(History& history, int versions) {
  constexpr int kDurationMs = 32'000;
  const auto start = BenchClock::now();
  for (int until_ms = 250; until_ms <= kDurationMs; until_ms *= 2) {
    std::vector<double> ratios;
    std::vector<double> times_ms;
    do {
      times_ms.push_back(history.list_objects_ms("short"));
      ratios.push_back(times_ms.back() / history.list_objects_ms("long"));
    } while (milliseconds_since(start) < until_ms);
    fmt::print(
        "until {:5.2f} s: listing rate, {} versions per key / one: {:.2f} (one: {:.1f} ms)\n",
        until_ms / 1000.0, versions, median(ratios), median(times_ms));
  }
}

void measure(const std::string& directory, int keys, int versions, bool keeps_versions) {
  History history{directory};
  if (!history.has_bucket("long")) {
    history.fill("short", 1, keys, 1);
    fmt::print("bytes per version: {:.0f}\n", history.fill("long", 2, keys, versions));
  }
  compare_listings(history, versions);
  if (keeps_versions) return;

  const std::vector<double> deletes = history.delete_all_ms("long");
  const std::size_t tenth = std::max<std::size_t>(deletes.size() / 10, 1);
  fmt::print("median ms per {} deleted versions: first tenth {:.1f}, last tenth {:.1f}\n",
             kDeleteEntriesMax, median(std::span{deletes}.first(tenth)),
             median(std::span{deletes}.last(tenth)));
}

}  // namespace
}  // namespace predastore::meta

int main(int argc, char** argv) {
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  if (arguments.empty()) {
    fmt::print(stderr, "usage: bench_meta_versions DIRECTORY [KEYS [VERSIONS [--keep]]]\n");
    return 2;
  }
  predastore::meta::measure(arguments[0], arguments.size() > 1 ? std::stoi(arguments[1]) : 10'000,
                            arguments.size() > 2 ? std::stoi(arguments[2]) : 1'000,
                            arguments.size() > 3 && arguments[3] == "--keep");
}

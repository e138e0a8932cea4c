// Fills an empty bucket in the metadata of a stopped single node, for scripts/bench large.
//
//   bench_meta_fill STATE_DIRECTORY BUCKET OBJECTS
//
// Object N has the key "made/N", with ten digits, and 32 inline bytes, so that the state is
// complete without shards. The result is that of PUTs in random key order: every level is full and
// spans all keys, and the newest objects are on top.
#include <fmt/format.h>

#include <array>
#include <cstdint>
#include <exception>
#include <stdexcept>
#include <string>
#include <vector>

#include "base/text.h"
#include "digest/hash.h"
#include "kv/testing/bulk_load.h"
#include "meta/state/state.h"
#include "model/object_id.h"

namespace predastore::meta {
namespace {

using kv::testing::BulkLoad;

constexpr std::uint64_t kBodyBytes = 32;
constexpr std::uint64_t kStoredRowBytes = 100;   // an object record after compression
constexpr std::uint64_t kPrime = 2'654'435'761;  // above any count, so that it permutes them
constexpr std::uint64_t kObjectsMin = 1'000;
constexpr std::uint64_t kObjectsMax = 2'000'000'000;

// Objects are numbered in key order, and have a sequence number in write order.
class Objects {
 public:
  Objects(const BucketRecord& bucket, std::uint64_t count) : bucket_(bucket), count_(count) {}

  void load_records(const kv::RocksOptions& store) const {
    BulkLoad load{store, kObjects};
    pb::Object object = prototype();
    for (std::uint64_t number = 0; number < count_; ++number) {
      const std::uint64_t sequence = number * kPrime % count_;
      const ObjectId id = id_of(sequence);
      pb::Part& part = *object.mutable_parts(0);
      part.set_object_id(id.span().data(), id.span().size());
      part.set_etag_md5(digest::md5(id.span()));
      object.set_etag(to_hex(as_bytes(part.etag_md5())));
      object.set_last_modified_ms(static_cast<std::int64_t>(time_ms_of(sequence)));
      load.add(level_of(load, count_ - 1 - sequence),
               keys::object(bucket_.incarnation, fmt::format("made/{:010}", number)),
               object.SerializeAsString());
    }
    load.finish();
    fmt::print("object records:\n{}", load.shape());
  }

  // The body of an object is its id. Ids ascend with time, so their tables never overlap.
  void load_bodies(const kv::RocksOptions& store) const {
    BulkLoad load{store, kInline};
    const std::size_t level = deepest_level(load, count_ * (sizeof(ObjectId) + kBodyBytes));
    for (std::uint64_t sequence = 0; sequence < count_; ++sequence) {
      const ObjectId id = id_of(sequence);
      load.add(level, as_text(id.span()), as_text(id.span()));
    }
    load.finish();
  }

 private:
  static std::size_t deepest_level(const BulkLoad& load, std::uint64_t bytes) {
    std::size_t level = 1;
    for (; bytes >= load.level_bytes(level); ++level) bytes -= load.level_bytes(level);
    return level;
  }
  static std::size_t level_of(const BulkLoad& load, std::uint64_t newer_count) {
    return deepest_level(load, newer_count * kStoredRowBytes);
  }

  pb::Object prototype() const {
    ObjectRecord record;
    record.parts.emplace_back().size_bytes = kBodyBytes;
    record.size_bytes = kBodyBytes;
    record.incarnation = bucket_.incarnation;
    record.headers = {{"content-type", "application/octet-stream"}};
    pb::Object object = to_message(record);
    object.set_version(kRecordVersion);
    return object;
  }

  std::uint64_t time_ms_of(std::uint64_t sequence) const {
    return static_cast<std::uint64_t>(bucket_.created_ms) - count_ + sequence;
  }

  ObjectId id_of(std::uint64_t sequence) const {
    std::array<std::byte, 18> noise{};
    std::uint64_t state = sequence;
    for (std::byte& byte : noise) {
      state = (state ^ (state >> 29)) * 0x9E37'79B9'7F4A'7C15U + 1;
      byte = static_cast<std::byte>(state >> 56);
    }
    return make_ordered_id(bucket_.incarnation, time_ms_of(sequence), noise);
  }

  BucketRecord bucket_;
  std::uint64_t count_;
};

// Adds the objects to the counters of the cluster and the bucket.
BucketRecord count_objects(const kv::RocksOptions& options, const std::string& name,
                           std::uint64_t count) {
  const auto store = kv::open_rocks(options).value();
  StateCache cache;
  StateView view{*store};
  State state{view, cache};
  const auto bucket = state.find_bucket(name);
  pb::System system = state.system();
  if (!bucket || system.object_count() != 0)
    throw std::runtime_error("the metadata must have the bucket " + name + " and no objects");
  system.set_object_count(count);
  state.put_system(system);
  pb::BucketUse use;
  use.set_objects(count);
  use.set_object_bytes(count * kBodyBytes);
  state.put_use(bucket->incarnation, use);
  store->write(view.take_changes()).value();
  store->flush().value();
  return *bucket;
}

void fill_bucket(const std::string& directory, const std::string& name, std::uint64_t count) {
  if (count < kObjectsMin || count > kObjectsMax)
    throw std::runtime_error(fmt::format("OBJECTS must be {} to {}", kObjectsMin, kObjectsMax));
  kv::RocksOptions store;
  store.path = directory;
  store.families = family_names();
  store.large_values = kInline;
  const Objects objects{count_objects(store, name, count), count};
  objects.load_records(store);
  objects.load_bodies(store);
}

}  // namespace
}  // namespace predastore::meta

int main(int argc, char** argv) {
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  if (arguments.size() != 3) {
    fmt::print(stderr, "usage: bench_meta_fill STATE_DIRECTORY BUCKET OBJECTS\n");
    return 2;
  }
  try {
    predastore::meta::fill_bucket(arguments[0], arguments[1], std::stoull(arguments[2]));
  } catch (const std::exception& error) {
    fmt::print(stderr, "bench_meta_fill: {}\n", error.what());
    return 1;
  }
}

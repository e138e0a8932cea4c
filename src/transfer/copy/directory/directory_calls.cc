#include "copy/directory/directory_calls.h"

#include <fmt/format.h>

#include <utility>

#include "base/text.h"
#include "copy/directory/stored_versions.h"
#include "volume/system_files.h"

namespace predastore::copy {
namespace {

constexpr std::size_t kDirectoryPageBytes = 200'000;  // `import plan` reports a page at once
constexpr std::size_t kDirectoryEntryBytes = 150;     // without its texts
constexpr Duration kDirectoryPageTime = 2s;
constexpr int kEntriesPerClockCheck = 32;

// An unmounted drive must not look like an emptied bucket.
Result<volume::VolumePtr> open_with_bucket(DirectoryAccess& access, const DirectorySpec& spec,
                                           const std::string& bucket) {
  PREDA_TRY(volume::VolumePtr drives, access.open(spec));
  if (drives->has_bucket(bucket)) return drives;
  return make_error(ErrorCode::NotFound, fmt::format("the source has no bucket {:?}", bucket));
}

// Fills one page in several steps, each of which blocks.
struct DirectoryPage {
  DirectoryAccess& access;
  const DirectorySpec& spec;
  DirectoryCall position;
  std::optional<OpenListing> listing = access.take(position.token);
  DirectoryReply reply{};
  std::size_t bytes = 0;
  bool has_ended = false;

  bool has_room() const { return !has_ended && bytes < kDirectoryPageBytes; }

  void enqueue(const volume::Key& key) {
    for (const volume::Version& stored : key.versions)
      listing->pending.push_back(listed_version(position.bucket, key.name, stored));
  }

  Result<void> seek() {
    const std::string& bucket = position.bucket.name;
    const std::string key = from_hex(position.key_hex).value_or("");
    PREDA_TRY(const volume::VolumePtr drives, open_with_bucket(access, spec, bucket));
    listing = OpenListing{volume::KeyWalk{drives, bucket, {.after = key}}};
    if (position.version_id.empty() && !position.is_single_key) return {};
    enqueue(drives->load_key(bucket, key, {}));
    auto& pending = listing->pending;
    const auto last = std::ranges::find(pending, position.version_id, &SourceVersion::version_id);
    if (last != pending.end()) pending.erase(pending.begin(), std::next(last));
    return {};
  }

  Result<void> load_next_key() {
    std::optional<volume::Key> key;
    if (!position.is_single_key) {
      PREDA_TRY(key, listing->walk.next());
    }
    has_ended = !key;
    if (has_ended) return {};
    position.key_hex = to_hex(as_bytes(key->name));
    position.version_id.clear();
    reply.leftovers += key->leftovers;
    enqueue(*key);
    return {};
  }

  Result<void> step() {
    if (!listing) {
      PREDA_CHECK(seek());
    }
    for (int i = 0; i < kEntriesPerClockCheck && has_room(); ++i) {
      if (listing->pending.empty()) {
        PREDA_CHECK(load_next_key());
      }
      if (listing->pending.empty()) continue;
      SourceVersion& version = listing->pending.front();
      bytes += kDirectoryEntryBytes + version.key.size() + version.obstacle.size() +
               version.losses.size();
      position.version_id = version.version_id;
      version.key.clear();
      reply.entries.push_back({position.key_hex, version, version.obstacle, version.losses});
      listing->pending.pop_front();
    }
    return {};
  }
};

Task<Result<DirectoryReply>> list_directories(Environment env, DirectoryAccess* access,
                                              const DirectorySpec* spec, DirectoryCall call) {
  DirectoryPage page{*access, *spec, std::move(call)};
  const Instant until = env.clock.now() + kDirectoryPageTime;
  const auto step = [&page] { return page.step(); };
  do {
    PREDA_CO_CHECK(co_await run_blocking(access->threads(), step));
  } while (page.has_room() && env.clock.now() < until);
  if (!page.has_ended) {
    page.position.token = page.listing->token = std::to_string(env.random.next_u64());
    page.reply.next = page.position;
    access->keep(*std::move(page.listing));
  }
  co_return std::move(page.reply);
}

Result<DirectoryReply> look_up_in_directories(DirectoryAccess& access, const DirectorySpec& spec,
                                              const DirectoryCall& call) {
  const std::string& bucket = call.bucket.name;
  if (call.query == DirectoryQuery::unknown)
    return make_error(ErrorCode::Unsupported, "unknown request. Run the same release on all nodes");
  if (call.query == DirectoryQuery::exists) {
    PREDA_TRY(const auto drives, open_with_bucket(access, spec, bucket));
    const auto key = drives->load_key(bucket, from_hex(call.key_hex).value_or(""), call.version_id);
    return DirectoryReply{.is_absent = key.versions.empty()};
  }
  PREDA_TRY(const auto drives, access.open(spec));
  if (call.query == DirectoryQuery::overview) {
    PREDA_TRY(const volume::Overview all, drives->load_overview());
    return DirectoryReply{.deployment = drives->deployment(),
                          .buckets = all.buckets,
                          .notes = all.notes,
                          .omitted = all.omitted};
  }
  PREDA_TRY(const auto files, call.query == DirectoryQuery::identities
                                  ? volume::load_identities(drives)
                                  : volume::load_bucket_settings(*drives, bucket));
  DirectoryReply reply{.deployment = drives->deployment()};
  reply.documents.assign(files.begin(), files.end());
  return reply;
}

}  // namespace

Task<DirectoryReply> answer_directory_call(Environment env, DirectoryAccess* access,
                                           const DirectorySpec* spec, DirectoryCall call) {
  const auto look_up = [&] { return look_up_in_directories(*access, *spec, call); };
  Result<DirectoryReply> reply = DirectoryReply{};
  if (call.query == DirectoryQuery::list)
    reply = co_await list_directories(env, access, spec, call);
  else
    reply = co_await run_blocking(access->threads(), look_up);
  if (reply) co_return *std::move(reply);
  DirectoryReply failure{fmt::format("on node {}: {}", spec->node, reply.error().detail)};
  co_return failure;
}

Task<Result<DirectoryReply>> call_directories(Source* source, DirectoryCall call) {
  PREDA_CO_TRY(const std::string response, co_await source->forward(encode_json(call)));
  DirectoryReply reply;
  PREDA_CO_CHECK(decode_json(response, reply));
  if (reply.error) co_return make_error(ErrorCode::NotFound, *reply.error);
  co_return reply;
}

}  // namespace predastore::copy

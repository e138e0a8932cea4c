#include "repair/restore/key_restorer.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/codec.h"
#include "base/text.h"
#include "chunk/new_object_id.h"
#include "digest/hash.h"
#include "meta/client/requests.h"
#include "meta/state/records.h"
#include "model/storage_class.h"
#include "repair/jobs/part_mover.h"

namespace predastore::repair {
namespace {

constexpr Duration kRestoreKeyTimeout = 10s;
constexpr std::uint32_t kStagedPartsPage = 1000;
constexpr std::size_t kUploadIdBytes = 24;

}  // namespace

Instant KeyRestorer::call_deadline() const { return env_.clock.now() + kRestoreKeyTimeout; }

meta::pb::RestoreKey KeyRestorer::new_command() const {
  meta::pb::RestoreKey command;
  command.set_bucket(spec_.bucket);
  command.set_incarnation(spec_.incarnation.value());
  command.set_key(change_.key);
  command.set_current_position(change_.current.position);
  command.set_version_id(change_.wanted.version_id);
  command.set_version_position(change_.wanted.position);
  for (const std::string& id : change_.marker_ids) command.add_marker_ids(id);
  return command;
}

Task<Result<void>> KeyRestorer::run() {
  if (change_.action != RestoreAction::copy)
    co_return co_await meta_.submit(new_command(), call_deadline());
  const auto source = co_await meta_.get_object(spec_.bucket, change_.key, 0,
                                                std::numeric_limits<std::uint64_t>::max(),
                                                call_deadline(), change_.wanted.version_id);
  if (!source) co_return source.error();
  const std::vector<ObjectPart>& parts = source->record.parts;
  if (parts.empty() || parts.front().part_number == PartNumber{0})
    co_return co_await copy_single_part(&*source);
  has_staged_parts_ = true;
  co_return co_await copy_multipart(&*source);
}

Task<void> KeyRestorer::give_up() {
  const bool is_resumed = co_await will_resume();
  if (!is_resumed) co_await discard_staged_parts();
}

Task<Result<void>> KeyRestorer::copy_single_part(const meta::ObjectAndLayouts* source) {
  // An imported empty object may have no part.
  const ObjectPart part =
      source->record.parts.empty() ? ObjectPart{} : source->record.parts.front();
  PREDA_CO_TRY(const CopiedPart copied, co_await copy_part(source, part));
  meta::pb::RestoreKey command = new_command();
  if (!source->record.parts.empty()) *command.add_parts() = meta::to_message(copied.part);
  for (const ChunkLayout& layout : copied.layouts)
    *command.add_layouts() = meta::to_message(layout);
  command.set_inline_bytes(copied.inline_bytes);
  command.set_write_epoch(copied.write_epoch.value());
  const Result<void> done = co_await meta_.submit(std::move(command), call_deadline());
  if (!done) discard_if_rejected(chunks_, done.error(), copied.layouts);
  co_return done;
}

Task<Result<void>> KeyRestorer::copy_multipart(const meta::ObjectAndLayouts* source) {
  PREDA_CO_TRY(const std::uint32_t last_staged, co_await open_upload(&source->record));
  for (const ObjectPart& part : source->record.parts) {
    if (part.part_number.value() <= last_staged) continue;
    PREDA_CO_TRY(const CopiedPart copied, co_await copy_part(source, part));
    meta::PutPart put{spec_.bucket, change_.key,    upload_id(),       spec_.incarnation,
                      copied.part,  copied.layouts, copied.write_epoch};
    const auto stored = co_await meta_.put_part(std::move(put), call_deadline());
    if (stored) continue;
    discard_if_rejected(chunks_, stored.error(), copied.layouts);
    co_return stored.error();
  }
  meta::pb::RestoreKey command = new_command();
  command.set_upload_id(upload_id());
  co_return co_await meta_.submit(std::move(command), call_deadline());
}

// Returns the number of the last staged part. Parts are staged in order.
Task<Result<std::uint32_t>> KeyRestorer::open_upload(const ObjectRecord* source) {
  meta::UploadRecord upload;
  upload.bucket = spec_.bucket;
  upload.key = change_.key;
  upload.upload_id = upload_id();
  upload.incarnation = spec_.incarnation;
  upload.headers = source->headers;
  upload.encryption = source->encryption;
  meta::pb::CreateUpload create;
  *create.mutable_upload() = meta::to_message(upload);
  create.set_stages_restore(true);
  const auto created = co_await meta_.submit(std::move(create), call_deadline());
  std::uint32_t last_staged = 0;
  if (created) co_return last_staged;
  if (created.error().code != ErrorCode::AlreadyExists) co_return created.error();
  for (bool has_more = true; has_more;) {
    PREDA_CO_TRY(const meta::ListPartsPage page,
                 co_await meta_.list_parts(upload.bucket, upload.key, upload.upload_id, last_staged,
                                           kStagedPartsPage, call_deadline()));
    if (!page.parts.empty()) last_staged = page.parts.back().part.part_number.value();
    has_more = page.is_truncated && !page.parts.empty();
  }
  co_return last_staged;
}

// Versions never share chunks, so the copy has a new ObjectID.
Task<Result<KeyRestorer::CopiedPart>> KeyRestorer::copy_part(const meta::ObjectAndLayouts* source,
                                                             ObjectPart part) {
  PREDA_CO_TRY(meta::WriteContext context,
               co_await meta_.write_context(spec_.bucket, call_deadline()));
  context = meta::in_storage_class(std::move(context), storage_class_of(source->record.headers));
  CopiedPart copied{part, {}, {}, context.write_epoch};
  copied.part.object_id = chunk::new_object_id(env_, context.bucket);
  if (part.is_inline() && part.stored_size_bytes() <= context.inline_max_bytes) {
    copied.inline_bytes = source->inline_bytes;
    PREDA_CO_CHECK(co_await control_.step(part.size_bytes));
    co_return copied;
  }
  PartTarget target{spec_.bucket, change_.key, std::move(context), copied.part.object_id};
  PartCopy copy{env_, PartCopyOptions{}, meta_, chunks_, control_, std::move(target)};
  if (part.is_inline()) {
    copied.part.chunk_size_bytes = static_cast<std::uint32_t>(kChunkSizeBytes);
    Buffer bytes = Buffer::take(std::string{source->inline_bytes});
    PREDA_CO_TRY(copied.layouts, co_await copy.run_inline(std::move(part), std::move(bytes)));
    co_return copied;
  }
  PREDA_CO_TRY(std::vector<ChunkLayout> layouts,
               co_await fetch_part_layouts(&meta_, part, &source->layouts, call_deadline()));
  PREDA_CO_TRY(copied.layouts, co_await copy.run(std::move(part), std::move(layouts)));
  co_return copied;
}

// Whether this worker was stopped by a pause or a failover.
Task<bool> KeyRestorer::will_resume() {
  const Result<void> is_running = co_await control_.step(0);
  if (is_running) co_return false;
  const auto jobs = co_await meta_.jobs(call_deadline());
  if (!jobs) co_return true;
  const auto job = std::ranges::find(*jobs, control_.job().id, &JobRecord::id);
  co_return job != jobs->end() && is_active(job->state);
}

Task<void> KeyRestorer::discard_staged_parts() {
  if (change_.action != RestoreAction::copy) co_return;
  const auto upload =
      co_await meta_.get_upload(spec_.bucket, change_.key, upload_id(), call_deadline());
  if (upload)
    (void)co_await meta_.abort_upload(spec_.bucket, change_.key, upload_id(), call_deadline());
}

std::string KeyRestorer::upload_id() const {
  Encoder seed;
  seed.be(control_.job().id.value()).string(change_.key).string(change_.wanted.position);
  const std::string hash = digest::sha256(seed.str());
  return to_hex(as_bytes(hash).first(kUploadIdBytes));
}

}  // namespace predastore::repair

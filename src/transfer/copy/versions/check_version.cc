#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "copy/versions/version_data.h"
#include "copy/versions/version_tasks.h"

namespace predastore::importer {
namespace {

// Compares the bytes of a local download with those of the source.
class ComparingSink final : public object::BodySink {
 public:
  ComparingSink(OrderScope& scope, SourceBody& body) : scope_(scope), body_(body) {}

  Task<Result<void>> write(Buffer bytes) override {
    for (std::string_view local = bytes.text(); !local.empty();) {
      PREDA_CO_TRY(const Buffer piece, co_await scope_.read(body_, local.size()));
      const std::string_view remote = piece.text();
      if (remote.empty() || !local.starts_with(remote)) {
        const auto equal_end = std::ranges::mismatch(remote, local).in1;
        first_difference_ = offset_ + static_cast<std::uint64_t>(equal_end - remote.begin());
        co_return make_error(ErrorCode::Corruption, "the bytes differ");
      }
      offset_ += remote.size();
      local.remove_prefix(remote.size());
    }
    co_return Result<void>{};
  }

  const std::optional<std::uint64_t>& first_difference() const { return first_difference_; }

 private:
  OrderScope& scope_;
  SourceBody& body_;
  std::uint64_t offset_ = 0;
  std::optional<std::uint64_t> first_difference_;
};

std::string take_tagging(std::map<std::string, std::string>& headers) {
  auto node = headers.extract(kTaggingHeader);
  return node ? std::move(node.mapped()) : std::string{};
}

}  // namespace

Task<Result<std::optional<std::uint64_t>>> compare_bytes(OrderScope& scope, object::ObjectName name,
                                                         SourceBody& body) {
  ComparingSink sink{scope, body};
  const Result<std::uint64_t> sent = co_await read_local_data(scope, std::move(name), sink);
  if (sent && *sent == 0) co_return std::optional<std::uint64_t>{0};
  if (!sent && !sink.first_difference()) co_return sent.error();
  co_return sink.first_difference();
}

// Tags and locks change without a trace in the listing, so no earlier pass has followed them.
Task<Result<bool>> update_tags_and_lock(OrderScope& scope, object::ObjectName name,
                                        VersionDetails details) {
  meta::MetaService& meta = scope.local().meta;
  PREDA_CO_TRY(ObjectRecord local,
               co_await scope.local().objects.find(name, object::PartList::omitted));
  const std::string tagging = take_tagging(details.headers);
  if (take_tagging(local.headers) != tagging) {
    PREDA_CO_CHECK(co_await meta.set_tagging(name.bucket, name.key, tagging, scope.write_deadline(),
                                             name.version_id));
  }
  if (local.lock != details.lock) {
    meta::ObjectLockChange change{
        name.bucket, name.key, name.version_id, details.lock.retention, details.lock.legal_hold,
        true};
    PREDA_CO_CHECK(co_await meta.set_object_lock(std::move(change), scope.write_deadline()));
  }
  co_return local.headers == details.headers&& local.user_metadata == details.user_metadata;
}

Task<Result<TaskResult>> check_version(OrderScope& scope, const VersionTask& task) {
  const OrderContext& context = scope.context();
  const SourceVersion& version = task.version;
  const object::ObjectName name{context.bucket, version.key, version.version_id};
  const bool reads_bytes = context.verifies_bytes && version.size_bytes > 0;
  const std::uint64_t read_bytes = reads_bytes ? version.size_bytes : 0;
  PREDA_CO_TRY(SemaphoreHold slot, co_await scope.admit(read_bytes));
  OpenedVersion remote;
  if (reads_bytes) {
    PREDA_CO_TRY(remote, from_source(co_await scope.source().open(context.source_bucket, version)));
    PREDA_CO_TRY(const auto offset, co_await compare_bytes(scope, name, *remote.body));
    if (offset)
      co_return TaskResult{kContent, fmt::format("the data differs from byte {} on", *offset)};
    remote.body.reset();
  } else {
    PREDA_CO_TRY(remote.details,
                 from_source(co_await scope.source().describe(context.source_bucket, version)));
  }
  PREDA_CO_TRY(const bool is_equal, co_await update_tags_and_lock(scope, name, remote.details));
  slot.release();
  if (!is_equal) {
    PREDA_CO_CHECK(co_await copy_version(scope, task));
    co_return TaskResult{kContent,
                         "the metadata had changed at the source; the version was copied again"};
  }
  if (remote.details.losses.empty()) co_return TaskResult{kDone};
  co_return TaskResult{kContent, fmt::format("{}", fmt::join(remote.details.losses, "; "))};
}

}  // namespace predastore::importer

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "copy/directory/directory_calls.h"
#include "copy/directory/stored_versions.h"
#include "copy/source/relay.h"

namespace predastore::copy {
namespace {

constexpr Duration kDirectoryCallTimeout = 10min;  // a directory can have millions of entries

Error no_directory_access() {
  return make_error(ErrorCode::InvalidArgument,
                    "only an import can read directories, on the node that has them");
}

class StoredBody final : public SourceBody {
 public:
  StoredBody(Blocking& threads, std::shared_ptr<const volume::Content> content, SourcePart range)
      : threads_(threads), content_(std::move(content)), rest_(range) {}

  Task<Result<Buffer>> read(std::size_t max_bytes) override {
    if (block_.empty() && rest_.size_bytes > 0) {
      const auto load = [this] { return content_->read(rest_.first_byte); };
      PREDA_CO_TRY(block_, co_await run_blocking(threads_, load));
    }
    const std::size_t count = std::min(std::min(max_bytes, block_.size()), rest_.size_bytes);
    Buffer piece = block_.slice(0, count);
    block_ = block_.slice(count);
    rest_.first_byte += count;
    rest_.size_bytes -= count;
    co_return piece;
  }

 private:
  Blocking& threads_;
  std::shared_ptr<const volume::Content> content_;
  SourcePart rest_;
  Buffer block_;
};

class DirectorySource final : public Source {
 public:
  DirectorySource(Environment env, SourceSpec spec, SourceOptions options)
      : env_(env), spec_(std::move(spec)), access_(options.directories), relay_(options.relay) {}

  Task<Result<std::vector<std::string>>> list_buckets() override {
    const DirectoryCall call{DirectoryQuery::overview};
    PREDA_CO_TRY(DirectoryReply reply, co_await call_directories(this, call));
    co_return std::move(reply.buckets);
  }

  Task<Result<std::optional<std::string>>> fetch_setting(std::string bucket,
                                                         std::string subresource) override {
    const DirectoryCall call{DirectoryQuery::settings, {std::move(bucket)}};
    PREDA_CO_TRY(const DirectoryReply reply, co_await call_directories(this, call));
    is_minio_ = !reply.deployment.empty();
    if (subresource == kMinioQuotaSetting) subresource = "quota";
    std::optional<std::string> found;
    for (const auto& [name, document] : reply.documents) {
      if (name == subresource) found = document;
    }
    co_return found;
  }

  // The engine uses a prefix only to list one key.
  Task<Result<SourcePage>> list(SourceBucket bucket, ListMarker after) override {
    const bool is_single_key = !after.prefix.empty();
    if (is_single_key) after.key = after.prefix;
    const DirectoryCall call{DirectoryQuery::list, std::move(bucket), to_hex(as_bytes(after.key)),
                             after.version_id,     after.token,       is_single_key};
    PREDA_CO_TRY(DirectoryReply reply, co_await call_directories(this, call));
    SourcePage page{{}, {}, reply.leftovers};
    for (DirectoryEntry& entry : reply.entries) {
      SourceVersion& version = page.versions.emplace_back(std::move(entry.version));
      version.key = from_hex(entry.key_hex).value_or("");
      version.obstacle = std::move(entry.obstacle);
      version.losses = std::move(entry.losses);
    }
    if (const auto& next = reply.next)
      page.next = ListMarker{from_hex(next->key_hex).value_or(""), next->version_id, next->token};
    co_return page;
  }

  // The listing omits no key.
  Task<Result<std::optional<SourceVersion>>> find_current(SourceBucket /*bucket*/,
                                                          std::string /*key*/) override {
    co_return std::optional<SourceVersion>{};
  }

  Task<Result<bool>> exists(SourceBucket bucket, std::string key, std::string version_id) override {
    const DirectoryCall call{DirectoryQuery::exists, std::move(bucket), to_hex(as_bytes(key)),
                             std::move(version_id)};
    PREDA_CO_TRY(const DirectoryReply reply, co_await call_directories(this, call));
    co_return !reply.is_absent;
  }

  // Only a standby calls it.
  Task<Result<std::optional<PresentVersion>>> fetch_present(SourceBucket /*bucket*/,
                                                            SourceVersion /*expected*/,
                                                            bool /*needs_body*/) override {
    co_return no_directory_access();
  }

  Task<Result<VersionDetails>> describe(SourceBucket bucket, SourceVersion version) override {
    PREDA_CO_TRY(const volume::Version stored, co_await load(bucket, version));
    co_return stored_details(bucket, stored);
  }

  Task<Result<OpenedVersion>> open(SourceBucket bucket, SourceVersion version) override {
    PREDA_CO_TRY(const volume::Version stored, co_await load(bucket, version));
    OpenedVersion opened;
    PREDA_CO_TRY(opened.details, stored_details(bucket, stored));
    opened.body = body_of(stored, {PartNumber{}, 0, stored.size_bytes});
    co_return opened;
  }

  Task<Result<std::unique_ptr<SourceBody>>> open_range(SourceBucket bucket, SourceVersion version,
                                                       SourcePart range) override {
    if (range.first_byte > version.size_bytes ||
        range.size_bytes > version.size_bytes - range.first_byte)
      co_return make_error(ErrorCode::InvalidArgument, "the range exceeds the source's version");
    PREDA_CO_TRY(const volume::Version stored, co_await load(bucket, version));
    co_return body_of(stored, range);
  }

  Task<Result<std::vector<SourcePart>>> fetch_parts(SourceBucket bucket, SourceVersion version,
                                                    std::uint32_t count) override {
    PREDA_CO_TRY(const volume::Version stored, co_await load(bucket, version));
    std::vector<SourcePart> parts;
    if (stored.parts.size() != count) co_return parts;
    std::uint64_t first_byte = 0;
    for (const volume::Part& part : stored.parts) {
      parts.push_back(
          {PartNumber{static_cast<std::uint16_t>(part.number)}, first_byte, part.size_bytes});
      first_byte += part.size_bytes;
    }
    co_return parts;
  }

  Task<Result<std::string>> forward(std::string request) override {
    if (is_stopped_) co_return make_error(ErrorCode::Cancelled);
    if (access_ == nullptr) {
      const Relay::Call relayed{spec_, std::move(request), env_.clock.now() + kDirectoryCallTimeout,
                                &is_stopped_};
      co_return co_await relay_->send(relayed);
    }
    DirectoryCall call;
    PREDA_CO_CHECK(decode_json(request, call));
    const DirectoryReply reply =
        co_await answer_directory_call(env_, access_, &*spec_.directories, std::move(call));
    co_return encode_json(reply);
  }

  bool is_minio() const override { return is_minio_; }
  bool is_directory() const override { return true; }
  void stop() override { is_stopped_ = true; }

 private:
  Task<Result<volume::Version>> load(const SourceBucket& bucket, const SourceVersion& version) {
    if (is_stopped_) co_return make_error(ErrorCode::Cancelled);
    if (access_ == nullptr) co_return no_directory_access();
    const auto find = [&]() -> Result<volume::Version> {
      PREDA_TRY(const auto drives, access_->reuse(*spec_.directories));
      return versions_.load(drives, bucket.name, version);
    };
    co_return co_await run_blocking(access_->threads(), find);
  }

  std::unique_ptr<SourceBody> body_of(const volume::Version& stored, SourcePart range) {
    return std::make_unique<StoredBody>(access_->threads(), stored.content, range);
  }

  Environment env_;
  SourceSpec spec_;
  DirectoryAccess* access_;
  Relay* relay_;
  VersionLoader versions_;
  bool is_minio_ = false;
  bool is_stopped_ = false;
};

}  // namespace

Result<std::unique_ptr<Source>> make_directory_source(Environment env, SourceSpec spec,
                                                      SourceOptions options) {
  if (options.directories != nullptr &&
      options.directories->self() != NodeId{spec.directories->node_id})
    options.directories = nullptr;
  if (options.directories == nullptr && options.relay == nullptr) return no_directory_access();
  return std::unique_ptr<Source>{std::make_unique<DirectorySource>(env, std::move(spec), options)};
}

}  // namespace predastore::copy

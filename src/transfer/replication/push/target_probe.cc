#include "replication/push/target_probe.h"

#include <fmt/format.h>

#include <utility>

#include "base/text.h"
#include "digest/hash.h"
#include "model/bucket_name.h"
#include "model/storage_class.h"
#include "replication/push/delivery.h"
#include "replication/push/destination.h"

namespace predastore::push {
namespace {

constexpr std::string_view kProbeText = "Written by `predastore target test`.\n";

class ProbeBody final : public outbound::Body {
 public:
  Task<Result<Buffer>> read(std::size_t max_bytes) override {
    const std::string_view piece = unread_.substr(0, max_bytes);
    unread_.remove_prefix(piece.size());
    co_return Buffer::copy_of(piece);
  }

 private:
  std::string_view unread_ = kProbeText;
};

// Has one part.
struct ProbeContent final : Content {
  const ObjectRecord& record() const override { return version; }
  std::unique_ptr<outbound::Body> open(copy::SourcePart /*range*/) override {
    return std::make_unique<ProbeBody>();
  }
  Task<Result<std::string>> compute_md5(copy::SourcePart /*range*/) override {
    co_return digest::md5(kProbeText);
  }

  ObjectRecord version;
};

class TargetProbe {
 public:
  TargetProbe(Environment env, const RemoteBucket& remote, const TargetService& service,
              std::vector<std::string>& warnings)
      : remote_(remote),
        place_{env, remote, {}, [] { return Result<void>{}; }},
        destination_{.accepts_plaintext = service.accepts_plaintext},
        warnings_(warnings) {}

  // Like a worker, it starts with a HEAD on a new connection.
  Task<Result<void>> run() {
    ObjectRecord& version = content_.version;
    version.size_bytes = kProbeText.size();
    version.parts.emplace_back().size_bytes = kProbeText.size();
    version.etag = to_hex(as_bytes(digest::md5(kProbeText)));
    PREDA_CO_CHECK(co_await copy_and_remove());
    PREDA_CO_CHECK(co_await remote_.ping());

    version.etag += "-1";  // a multipart upload
    version.headers.emplace(kTaggingHeader, "predastore=probe");
    version.headers.emplace(kStorageClassHeader, "STANDARD_IA");
    const Result<void> copied = co_await copy_and_remove();
    version.headers.clear();
    if (!copied) {
      PREDA_CO_CHECK(co_await copy_and_remove());
      warn("failed to copy an object with tags and a storage class: " + copied.error().detail);
    }
    if ((report_.omissions & bit_of(meta::Omission::tags)) != 0)
      warn("the destination does not store tags. Replicas will have none");
    if ((report_.omissions & bit_of(meta::Omission::storage_class)) != 0)
      warn("the destination lacks the storage class STANDARD_IA. Replicas will have its default");
    co_await check_encryption();
    const Result<void> versioned = co_await check_versioning(remote_);
    if (!versioned)
      warn("the destination does not report versioning, which a versioned source bucket needs");
    co_return Result<void>{};
  }

 private:
  Task<Result<void>> copy_and_remove() {
    const meta::ReplicaOrigins origins(1, place_.env.random.next_u64());
    place_.key = fmt::format("{}{:016x}", kProbeKeyPrefix, origins.front());
    const ReplicaLabels labels{origins, place_.key};
    const ReplicaOptions options{labels.label_of(content_.version)};
    PREDA_CO_TRY(const RemoteObject seen, co_await remote_.head(place_.key));
    if (seen.exists)
      co_return make_error(
          ErrorCode::InvalidArgument,
          "the destination reports an object under a random key. Check that it is an S3 service");
    const auto response = co_await delivery_.upload(content_, options, seen);
    const Result<std::string> created = co_await find_version_id(response, labels);
    if (!created && report_.may_arrive_late)
      warn(fmt::format("the test object {} may remain at the destination", place_.key));
    if (!created) co_return created.error();
    const std::string& version_id = *created;
    const Result<void> checked = co_await delivery_.check_upload(content_.version, version_id);
    const Result<RemoteObject> stored = co_await remote_.head(place_.key);
    co_await remove(version_id);
    if (!stored) co_return stored.error();
    if (labels.is_replica_of(*stored, content_.version)) co_return checked;
    co_return make_error(
        ErrorCode::InvalidArgument,
        "the destination accepted an object, but does not return it with its size and metadata");
  }

  // An upload whose response was lost conflicts with its own object.
  Task<Result<std::string>> find_version_id(const Result<s3client::Response>& response,
                                            const ReplicaLabels& labels) {
    if (response) co_return version_id_in(*response);
    if (response.error().code != ErrorCode::Conflict) co_return response.error();
    PREDA_CO_TRY(const RemoteObject found, co_await remote_.head(place_.key));
    if (!labels.is_own(found)) co_return response.error();
    warn("the destination stored a test object, but its confirmation was late or lost");
    co_return found.version_id;
  }

  // A version that cannot be deleted gets a delete marker. R2 reports ids, but has no versions.
  Task<void> remove(std::string version_id) {
    Request request = remote_.request("DELETE", place_.key, version_id);
    Result<s3client::Response> removed = co_await remote_.call(request);
    if (!removed && !version_id.empty()) {
      request.query.clear();
      Result<s3client::Response> hidden = co_await remote_.call(request);
      if (removed.error().code == ErrorCode::Unsupported) removed = std::move(hidden);
    }
    if (!removed) warn("a test object remains at the destination: " + removed.error().detail);
  }

  Task<void> check_encryption() {
    if (!remote_.service().client->options().endpoint.is_https) {
      warn("encrypted objects will be skipped, because the target does not use TLS");
      co_return;
    }
    content_.version.encryption.mode = EncryptionMode::sse_s3;
    const ReplicaOptions options;
    const Result<bool> is_confirmed =
        co_await delivery_.confirms_encryption(content_.version, options);
    if (!is_confirmed)
      warn("failed to start an encrypted upload: " + is_confirmed.error().detail);
    else if (!*is_confirmed && destination_.accepts_plaintext)
      warn("the destination does not confirm encryption. Replicas may be stored in plaintext");
    else if (!*is_confirmed)
      warn(fmt::format("encrypted objects will be skipped: {}", kUnconfirmedEncryption));
  }

  void warn(std::string text) { warnings_.push_back(std::move(text)); }

  const RemoteBucket& remote_;
  RemoteKey place_;
  DestinationArgument destination_;
  std::vector<std::string>& warnings_;
  ProbeContent content_;
  ItemReport report_;
  Delivery delivery_{place_, destination_, report_};
};

}  // namespace

Task<Result<void>> probe_target(Environment env, events::Target target, std::string bucket,
                                std::vector<std::string>* warnings) {
  PREDA_CO_TRY(const events::S3Address address, events::parse_s3_address(target.url));
  if (bucket.empty() && !address.is_prefix) bucket = address.bucket;
  if (!bucket.empty() && !(is_bucket_name(bucket) && address.covers(bucket)))
    co_return make_error(ErrorCode::InvalidArgument, "the target's URL does not cover this bucket");
  const TargetService service = service_of(target, address);
  ServicePool services{env, kOperatorIdleTimeout};
  PREDA_CO_TRY(const RemoteBucket remote, services.open(service.spec, bucket));
  if (bucket.empty()) {
    warnings->emplace_back("only the keys were tested. To test a copy, pass --bucket");
    co_return co_await remote.check_keys();
  }
  TargetProbe probe{env, remote, service, *warnings};
  co_return co_await probe.run();
}

}  // namespace predastore::push

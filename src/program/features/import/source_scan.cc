// The scan of `import plan`. It changes nothing, and keeps its state in the caller's token.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <utility>

#include "base/text.h"
#include "copy/settings/bucket_settings.h"
#include "copy/source/source_lease.h"
#include "env/sync.h"
#include "features/import/routes.h"
#include "importer/control/space.h"

namespace predastore::features {

// The token is this struct as JSON, in base64. Its strings are hexadecimal, because the source
// may list keys that are not valid UTF-8.
struct ScanPosition {
  bool was_versioned = false;
  bool has_object_lock = false;
  std::string marker_key{};
  std::string marker_version_id{};
  std::string marker_token{};
  std::uint64_t examined = 0;  // entries of the page that follows the marker
  std::string last_key{};
  std::uint64_t last_key_versions = 0;
};
BOOST_DESCRIBE_STRUCT(ScanPosition, (),
                      (was_versioned, has_object_lock, marker_key, marker_version_id, marker_token,
                       examined, last_key, last_key_versions))

namespace {

// A kind of finding: the version is imported without some attribute.
constexpr const char* kSkippedFinding = "skipped";
constexpr const char* kFailedFinding = "failed";
constexpr const char* kLoss = "loss";
constexpr int kScanConcurrency = 16;
constexpr Duration kScanPageDuration = 6s;  // leaves the last requests time for their retries
constexpr std::size_t kScanFindingsMaxBytes = 256 * 1024;

std::vector<std::string*> scan_position_strings(ScanPosition& position) {
  return {&position.marker_key, &position.marker_version_id, &position.marker_token,
          &position.last_key};
}

std::string encode_scan_token(ScanPosition position) {
  for (std::string* text : scan_position_strings(position)) *text = to_hex(as_bytes(*text));
  return to_base64(as_bytes(encode_json(position)));
}

Result<ScanPosition> decode_scan_token(std::string_view token) {
  Error invalid = make_error(ErrorCode::InvalidArgument, "\"token\" is not valid");
  ScanPosition position;
  const auto json = from_base64(token);
  if (!json || !decode_json(*json, position, {.is_strict = true})) return invalid;
  for (std::string* text : scan_position_strings(position)) {
    auto bytes = from_hex(*text);
    if (!bytes) return invalid;
    *text = *std::move(bytes);
  }
  return position;
}

class PageScan {
 public:
  PageScan(copy::ControlContext context, copy::SourceLease& lease,
           const api::ImportScanRequest& request)
      : context_(context),
        lease_(lease),
        request_(request),
        until_(context.env.clock.now() + kScanPageDuration) {}

  Task<Result<api::ImportScanPage>> run() {
    PREDA_CO_CHECK(co_await load_space_model());
    PREDA_CO_CHECK(co_await load_position());
    bucket_ = {request_.source_bucket, position_.was_versioned, position_.has_object_lock};
    copy::ListMarker marker{position_.marker_key, position_.marker_version_id,
                            position_.marker_token};
    auto listed = co_await lease_.source().list(bucket_, std::move(marker));
    if (!listed) co_return lease_.failure(std::move(listed).error());
    listing_ = *std::move(listed);
    first_ = std::min<std::size_t>(position_.examined, listing_.versions.size());
    next_ = first_;
    findings_.resize(listing_.versions.size());
    TaskGroup workers{context_.env.executor, context_.env.clock};
    for (int i = 0; i < kScanConcurrency; ++i) workers.spawn(examine_versions());
    PREDA_CO_CHECK(co_await workers.join());
    co_return summarize();
  }

 private:
  api::ImportDifference scan_finding(const char* kind, const copy::SourceVersion& version,
                                     std::string detail) const {
    return {request_.bucket, kind, version.key, version.version_id, std::move(detail)};
  }

  Task<Result<void>> load_space_model() {
    PREDA_CO_TRY(const auto cluster, co_await context_.meta.cluster_state(context_.deadline()));
    const auto bucket = co_await context_.meta.get_bucket(request_.bucket, context_.deadline());
    if (!bucket && bucket.error().code != ErrorCode::NotFound) co_return bucket.error();
    space_ = importer::SpaceModel::of(cluster, bucket ? bucket->rs : context_.new_bucket_rs);
    co_return Result<void>{};
  }

  Task<Result<void>> load_position() {
    if (!request_.token.empty()) {
      PREDA_CO_TRY(position_, decode_scan_token(request_.token));
      co_return Result<void>{};
    }
    const copy::SettingsTarget target = context_.settings_target();
    const auto settings = co_await copy::fetch_settings(&lease_.source(), request_.source_bucket,
                                                        target, request_.bucket);
    if (!settings) co_return lease_.failure(settings.error());
    position_.was_versioned = settings->bucket.was_versioned;
    position_.has_object_lock = settings->bucket.has_object_lock;
    co_return Result<void>{};
  }

  // Even a late page examines one version, so that the scan advances.
  Task<Result<void>> examine_versions() {
    while (next_ < listing_.versions.size() &&
           (next_ == first_ || request_.quick || context_.env.clock.now() < until_)) {
      const std::size_t index = next_++;
      PREDA_CO_TRY(findings_[index], co_await examine(&listing_.versions[index]));
    }
    co_return Result<void>{};
  }

  Task<Result<std::optional<api::ImportDifference>>> examine(const copy::SourceVersion* version) {
    std::optional<api::ImportDifference> finding;
    if (const Result<void> importable = copy::check_importable(*version); !importable)
      finding = scan_finding(kSkippedFinding, *version, importable.error().detail);
    if (!finding && !version->losses.empty())
      finding = scan_finding(kLoss, *version, version->losses);
    if (finding || version->is_delete_marker || request_.quick) co_return finding;
    auto details = co_await lease_.source().describe(bucket_, *version);
    if (!details) {
      const Error& error = details.error();
      if (error.code == ErrorCode::Cancelled) co_return lease_.failure(error);
      const char* kind = error.code == ErrorCode::Unsupported ? kSkippedFinding : kFailedFinding;
      if (error.code != ErrorCode::Conflict) finding = scan_finding(kind, *version, error.detail);
      co_return finding;
    }
    if (details->encryption != EncryptionMode::none) {
      const Result<void> has_key = co_await check_master_key(&*details);
      if (!has_key) finding = scan_finding(kFailedFinding, *version, has_key.error().detail);
    }
    if (!finding && !details->losses.empty())
      finding = scan_finding(kLoss, *version, fmt::format("{}", fmt::join(details->losses, "; ")));
    co_return finding;
  }

  // Adds a loss if the default master key must replace that of the source.
  Task<Result<void>> check_master_key(copy::VersionDetails* details) {
    const Result<void> named = co_await find_master_key(details->kms_key_id);
    if (named) co_return named;
    std::string default_name;
    const Result<void> fallback = co_await find_master_key(std::move(default_name));
    if (!fallback)
      co_return make_error(fallback.error().code,
                           "the version is encrypted, but " + fallback.error().detail);
    details->losses.push_back(fmt::format(
        "master key {} does not exist here, so the default key is used", details->kms_key_id));
    co_return Result<void>{};
  }

  Task<Result<void>> find_master_key(std::string name) {
    if (!master_keys_.contains(name)) {
      Result<void> found = co_await context_.keys->check_key(name, context_.deadline());
      master_keys_.emplace(name, std::move(found));
    }
    co_return master_keys_.at(name);
  }

  api::ImportScanPage summarize() {
    api::ImportScanPage page;
    if (listing_.leftovers > 0) page.leftovers = listing_.leftovers;
    std::size_t index = first_;
    for (std::size_t bytes = 0; index < next_ && bytes < kScanFindingsMaxBytes; ++index) {
      const std::size_t known = page.findings.size();
      count(listing_.versions[index], std::move(findings_[index]), page);
      if (page.findings.size() > known)
        bytes += page.findings.back().key.size() + page.findings.back().detail.size();
    }
    position_.examined = index;
    if (index == listing_.versions.size()) {
      if (!listing_.next) return page;
      position_.examined = 0;
      position_.marker_key = listing_.next->key;
      position_.marker_version_id = listing_.next->version_id;
      position_.marker_token = listing_.next->token;
    }
    page.next_token = encode_scan_token(position_);
    return page;
  }

  void count(const copy::SourceVersion& version, std::optional<api::ImportDifference> finding,
             api::ImportScanPage& page) {
    api::ImportCounts& counts = page.counts;
    if (version.key != position_.last_key) {
      position_.last_key = version.key;
      position_.last_key_versions = 0;
      if (!version.is_delete_marker) ++counts.objects;
    }
    ++(version.is_delete_marker ? counts.delete_markers : counts.versions);
    counts.bytes += version.size_bytes;
    if (++position_.last_key_versions > copy::kKeyVersionsMax) {
      ++counts.skipped;
      if (position_.last_key_versions > copy::kKeyVersionsMax + 1) return;
      counts.skipped += copy::kKeyVersionsMax;
      page.findings.push_back(
          {request_.bucket, kSkippedFinding, version.key, "",
           fmt::format("the key has more than {} versions. Delete old versions at the source",
                       copy::kKeyVersionsMax)});
      return;
    }
    const std::string kind = finding ? finding->kind : "";
    if (kind == kSkippedFinding) ++counts.skipped;
    if (kind == kFailedFinding) ++counts.failed;
    if (kind == kLoss) ++counts.losses;
    if (kind != kSkippedFinding)
      counts.stored_bytes += space_.stored_bytes(version.key, version.size_bytes);
    if (finding) page.findings.push_back(*std::move(finding));
  }

  copy::ControlContext context_;
  copy::SourceLease& lease_;
  const api::ImportScanRequest& request_;
  Instant until_;
  importer::SpaceModel space_;
  ScanPosition position_;
  copy::SourceBucket bucket_;
  copy::SourcePage listing_;
  std::size_t first_ = 0;  // the entries from first_ to next_ are examined by this request
  std::size_t next_ = 0;
  std::vector<std::optional<api::ImportDifference>> findings_;  // by entry
  std::map<std::string, Result<void>> master_keys_;
};

}  // namespace

Task<Result<api::ImportScanPage>> scan_source(copy::ControlContext context,
                                              api::ImportScanRequest request) {
  copy::SourceSpec spec = import_source_spec(request.source);
  if (spec.directories) {
    PREDA_CO_CHECK(co_await copy::validate_source(context, &spec));
  }
  PREDA_CO_TRY(const auto lease, context.sources->acquire(std::move(spec)));
  request.quick = request.quick || lease->source().is_directory();
  PageScan scan{context, *lease, request};
  co_return co_await scan.run();
}

}  // namespace predastore::features

#include "importer/control/import_start.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "access/bucket/bucket_access.h"
#include "copy/source/source_lease.h"
#include "importer/control/import_control.h"
#include "model/bucket_name.h"
#include "model/limits.h"

namespace predastore::importer {
namespace {

// The metadata stores 64 KiB. The rest is reserved for the FinishRequest.
constexpr std::size_t kStartSpecMaxBytes = 63 * 1024;
constexpr int kProbedVersionsMax = 3;

Result<void> check_spec_limits(const ImportSpec& spec) {
  const auto invalid = [&](std::string_view reason) {
    return make_error(ErrorCode::InvalidArgument,
                      fmt::format("cannot import bucket {:.255}: {}", spec.source_bucket, reason));
  };
  if (spec.source_bucket.empty() || spec.source_bucket.find('/') != std::string::npos)
    return invalid("the name of the source bucket is empty or contains a slash");
  for (const std::string& key : spec.unlisted_keys) {
    if (key.empty() || key.size() > kKeyMaxBytes)
      return invalid("each key of --keys must have 1 to 1024 bytes");
  }
  if (encode_json(spec).size() > kStartSpecMaxBytes)
    return invalid(
        "its --keys and --source-ca exceed 63 KiB. Pass only the CA that signed the source's "
        "certificate, and fewer keys");
  return {};
}

// Other drives could otherwise make all imported versions look deleted.
bool has_same_drives(const copy::SourceSpec& left, const copy::SourceSpec& right) {
  return !left.directories || !right.directories ||
         left.directories->deployment == right.directories->deployment;
}

Task<Result<StartCheck>> check_destination(copy::ControlContext context, std::string name,
                                           const ImportSpec* spec) {
  StartCheck check;
  const std::string rename =
      fmt::format("Choose another local name, as {}=NAME", spec->source_bucket);
  if (!is_bucket_name(name)) {
    check.errors.push_back(
        fmt::format("\"{:.255}\" is not a valid bucket name (3 to 63 lowercase letters, digits, "
                    "dots and hyphens). {}",
                    name, rename));
    co_return check;
  }
  const auto bucket = co_await context.meta.get_bucket(name, context.deadline());
  if (!bucket) {
    if (bucket.error().code != ErrorCode::NotFound) co_return bucket.error();
    check.destination = Destination::missing;
    co_return check;
  }
  check.quota_bytes = bucket->quota_bytes;
  ImportStore store{context.meta};
  PREDA_CO_TRY(const auto import, co_await store.find(name, context.deadline()));
  const bool has_same_source = import && import->progress.endpoint == spec->source.endpoint &&
                               import->progress.source_bucket == spec->source_bucket;
  if (import && import->spec && has_same_source &&
      has_same_drives(import->spec->source, spec->source)) {
    check.destination = Destination::importing;
    check.imported_bytes = import->progress.last_pass.value_or(import->progress.pass).bytes;
    co_return check;
  }
  if (import && import->spec) {
    check.errors.push_back(fmt::format("bucket {} is being imported from {}/{}. {}", name,
                                       import->progress.endpoint, import->progress.source_bucket,
                                       rename));
    co_return check;
  }
  PREDA_CO_TRY(std::string contents, co_await copy::describe_contents(context, *bucket));
  if (contents.empty()) {
    check.destination = Destination::empty;
    co_return check;
  }
  if (has_same_source)
    contents += fmt::format(" (its import is {})", phase_name(import->progress.phase));
  check.errors.push_back(
      fmt::format("bucket {} {}, and an import needs an empty bucket. {}", name, contents, rename));
  co_return check;
}

// Lists the bucket, and reads one version. One damaged version must not prevent the import.
Task<Result<void>> probe_source_bucket(copy::Source* source, copy::SourceBucket bucket) {
  if (source->is_directory()) co_return Result<void>{};
  copy::ListMarker start;
  PREDA_CO_TRY(const copy::SourcePage page, co_await source->list(bucket, std::move(start)));
  Result<void> outcome;
  int attempts = 0;
  for (const copy::SourceVersion& version : page.versions) {
    if (version.is_delete_marker || !copy::check_importable(version)) continue;
    const auto opened = co_await source->open(bucket, version);
    if (opened) co_return Result<void>{};
    const ErrorCode code = opened.error().code;
    if (code != ErrorCode::Unsupported && code != ErrorCode::Conflict) outcome = opened.error();
    if (++attempts == kProbedVersionsMax) break;
  }
  co_return outcome;
}

Task<Result<void>> read_source_bucket(copy::ControlContext context, copy::Source* source,
                                      std::string bucket, const ImportSpec* spec,
                                      StartCheck* check) {
  const copy::SettingsTarget target = context.settings_target();
  PREDA_CO_TRY(
      copy::SourceSettings settings,
      co_await copy::fetch_settings(source, spec->source_bucket, target, std::move(bucket)));
  check->notes = std::move(settings.notes);
  check->source_quota_bytes = settings.quota_bytes;
  co_return co_await probe_source_bucket(source, settings.bucket);
}

Task<Result<StartCheck>> run_start_checks(copy::ControlContext context, std::string bucket,
                                          ImportSpec* spec) {
  if (spec->source.directories) {
    PREDA_CO_TRY(const auto found, co_await query_directories(context, &spec->source,
                                                              copy::DirectoryQuery::overview));
    spec->source.directories->deployment = found.deployment;
  } else {
    PREDA_CO_CHECK(co_await copy::validate_source(context, &spec->source));
  }
  PREDA_CO_CHECK(check_spec_limits(*spec));
  PREDA_CO_TRY(StartCheck check, co_await check_destination(context, bucket, spec));
  PREDA_CO_TRY(const auto lease, context.sources->acquire(spec->source));
  const Result<void> read =
      co_await read_source_bucket(context, &lease->source(), std::move(bucket), spec, &check);
  check.is_minio = lease->source().is_minio();
  check.is_source_readable = read.has_value();
  if (read) co_return check;
  const Error& error = read.error();
  if (error.code != ErrorCode::NotFound && error.code != ErrorCode::Unauthorized)
    co_return lease->failure(error);
  check.errors.push_back(error.detail);
  co_return check;
}

Task<Result<BucketRecord>> ensure_destination(copy::ControlContext context, std::string name,
                                              std::string region) {
  PREDA_CO_TRY(const auto identities, co_await context.identities->latest(context.deadline()));
  BucketRecord bucket;
  bucket.name = name;
  bucket.incarnation = Incarnation{context.env.random.next_u64() | 1U};  // never zero
  bucket.created_ms = context.env.clock.wall_now().time_since_epoch().count();
  bucket.owner = access::bucket_owner_name(*identities, identities->first_account().id);
  bucket.rs = context.new_bucket_rs;
  bucket.region = std::move(region);
  meta::BucketDocuments documents = access::new_bucket_documents(*identities);
  const meta::WriteDeadline until{context.deadline()};
  auto created =
      co_await context.meta.create_bucket_with(std::move(bucket), std::move(documents), until);
  if (created || created.error().code != ErrorCode::AlreadyExists) co_return created;
  co_return co_await context.meta.get_bucket(std::move(name), context.deadline());
}

Task<Result<void>> continue_import(copy::ControlContext context, std::string bucket,
                                   ImportSpec spec) {
  PREDA_CO_TRY(const BucketImport import, co_await require_import(context, bucket));
  if (!import.spec || import.spec->source.endpoint != spec.source.endpoint ||
      import.spec->source_bucket != spec.source_bucket)
    co_return make_error(ErrorCode::Conflict,
                         fmt::format("the import of bucket {} has just ended", bucket));
  spec.finish = import.spec->finish;
  spec.removal = import.spec->removal;
  spec.wants_all_buckets = spec.wants_all_buckets || import.spec->wants_all_buckets;
  if (spec != *import.spec) {
    ImportStore store{context.meta};
    PREDA_CO_CHECK(
        co_await store.replace_spec(bucket, *import.spec, std::move(spec), context.deadline()));
  }
  co_return co_await run_import_job_unless_paused(context);
}

}  // namespace

Task<Result<StartCheck>> check_start(copy::ControlContext context, std::string bucket,
                                     ImportSpec spec) {
  co_return co_await run_start_checks(context, std::move(bucket), &spec);
}

Task<Result<BucketImport>> start_import(copy::ControlContext context, std::string bucket,
                                        ImportSpec spec, std::string region) {
  PREDA_CO_TRY(const StartCheck check, co_await run_start_checks(context, bucket, &spec));
  if (!check.errors.empty())
    co_return make_error(ErrorCode::Conflict, fmt::format("{}", fmt::join(check.errors, "; ")));
  if (check.destination == Destination::importing) {
    PREDA_CO_CHECK(co_await continue_import(context, bucket, std::move(spec)));
    co_return co_await require_import(context, std::move(bucket));
  }
  PREDA_CO_TRY(BucketRecord record,
               co_await ensure_destination(context, bucket, std::move(region)));
  ImportProgress progress{.endpoint = spec.source.endpoint, .source_bucket = spec.source_bucket};
  progress.started_ms = context.env.clock.wall_now().time_since_epoch().count();
  progress.updated_ms = progress.started_ms;
  ImportStore store{context.meta};
  PREDA_CO_CHECK(co_await store.begin(std::move(record), spec, progress, context.deadline()));
  co_return BucketImport{std::move(bucket), std::move(spec), std::move(progress)};
}

Task<Result<std::vector<std::string>>> list_source_buckets(copy::ControlContext context,
                                                           copy::SourceSpec spec) {
  PREDA_CO_CHECK(co_await copy::validate_source(context, &spec));
  PREDA_CO_TRY(const auto lease, context.sources->acquire(std::move(spec)));
  auto buckets = co_await lease->source().list_buckets();
  if (!buckets) co_return lease->failure(std::move(buckets).error());
  std::ranges::sort(*buckets);
  co_return buckets;
}

Task<Result<copy::DirectoryReply>> query_directories(copy::ControlContext context,
                                                     copy::SourceSpec* spec,
                                                     copy::DirectoryQuery query) {
  PREDA_CO_CHECK(co_await copy::validate_source(context, spec));
  PREDA_CO_TRY(const auto lease, context.sources->acquire(*spec));
  const copy::DirectoryCall call{query};
  auto reply = co_await copy::call_directories(&lease->source(), call);
  if (!reply) co_return lease->failure(std::move(reply).error());
  co_return reply;
}

}  // namespace predastore::importer

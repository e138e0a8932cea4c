#include "admin/api/options.h"

#include <algorithm>

#include "access/bucket/renamed_policy.h"
#include "access/rules/accounts.h"
#include "admin/access/apply.h"
#include "admin/access/public_access.h"
#include "admin/access/requests.h"
#include "admin/buckets/bucket_update.h"
#include "admin/buckets/trash_period.h"
#include "admin/handlers/feed_options.h"
#include "admin/handlers/options.h"
#include "admin/handlers/upgrade_option.h"
#include "base/text.h"
#include "cluster/topology/pool_choice.h"
#include "cluster/upgrades/level_gate.h"
#include "kms/key_service.h"
#include "meta/administration.h"
#include "meta/settings.h"
#include "model/bulk_transport.h"
#include "model/compression.h"
#include "model/degraded_writes.h"
#include "model/limits.h"
#include "model/rs_scheme.h"
#include "repair/healing/repair_settings.h"
#include "repair/maintenance/audit.h"
#include "telemetry/log.h"

namespace predastore::admin {
namespace {

using meta::settings::kAdministeredBy;
using meta::settings::kBulkTransport;
using meta::settings::kDegradedWrites;
using meta::settings::kEncryptsByDefault;
using meta::settings::kKeepDeletedMs;
using meta::settings::kUploadExpiry;

Error invalid_option(std::string why) {
  return make_error(ErrorCode::InvalidArgument, std::move(why));
}

Result<std::optional<Compression>> compression_option(const std::optional<std::string>& text) {
  if (!text) return std::optional<Compression>{};
  if (const auto compression = parse_compression(*text)) return compression;
  return invalid_option(
      "\"compression\" must be none, lz4, snappy, zstd, or (for a bucket) default");
}

std::optional<api::DefaultRetention> retention_body(const DefaultRetention& retention) {
  if (retention.mode == RetentionMode::none) return std::nullopt;
  const char* mode = retention.mode == RetentionMode::compliance ? "COMPLIANCE" : "GOVERNANCE";
  return api::DefaultRetention{mode, retention.days, retention.years};
}

// `uses` is sorted by bucket name.
api::Bucket bucket_body(const BucketRecord& bucket, std::span<const meta::BucketUse> uses) {
  api::Bucket body{.name = bucket.name,
                   .created_ms = bucket.created_ms,
                   .region = bucket.region,
                   .rs = to_text(bucket.rs),
                   .compression = std::string{name_of(bucket.compression)},
                   .quota_bytes = bucket.quota_bytes,
                   .versioning = versioning_state_name(bucket.versioning),
                   .object_lock = bucket.has_object_lock,
                   .default_retention = retention_body(bucket.default_retention),
                   .keep_deleted_seconds = bucket.keep_deleted_ms / 1000};
  if (bucket.is_lifecycle_paused) body.lifecycle_paused = true;
  const auto use = std::ranges::lower_bound(uses, bucket.name, {}, &meta::BucketUse::bucket);
  if (use == uses.end() || use->bucket != bucket.name || use->is_counting) return body;
  body.objects = use->objects;
  body.object_bytes = use->object_bytes;
  body.part_bytes = use->part_bytes;
  body.noncurrent_versions = use->noncurrent_versions;
  body.noncurrent_bytes = use->noncurrent_bytes;
  body.delete_markers = use->delete_markers;
  body.trash_versions = use->trash_versions;
  body.trash_bytes = use->trash_bytes;
  return body;
}

void add_owner(api::Bucket& body, const BucketRecord& bucket, const access::AccessState& state) {
  body.account_id = access::owning_account(state, bucket.owner);
  if (const access::Account* owner = state.find_account(*body.account_id))
    body.account = owner->name;
}

void add_policy_state(api::Bucket& body, const access::BucketAccess& bucket,
                      const api::PublicAccess& open) {
  body.has_policy = !bucket.policy_text.empty();
  if (bucket.is_policy_public && open.is_policy_blocked) body.public_policy_blocked = true;
  if (open.is_public && !open.folders.empty() &&
      std::ranges::count(open.folders, kWholeBucket) == 0 && !bucket.has_acls() &&
      !has_other_public_grant(bucket.policy_text))
    body.public_folders = open.folders;
  if (!open.notes.empty()) body.public_notes = open.notes;
  if (bucket.bucket_policy != nullptr &&
      std::ranges::count(bucket.bucket_policy->statements, access::kRootOnlySid,
                         &access::policy::Statement::sid) > 0)
    body.root_only = true;
}

Task<Result<api::Bucket>> bucket_details(const Call& call, BucketRecord bucket) {
  const auto uses = co_await call.meta.bucket_uses(0, call.deadline());
  api::Bucket body = uses ? bucket_body(bucket, *uses) : bucket_body(bucket, {});
  const auto topology = co_await call.meta.topology(call.deadline());
  if (topology && topology->has_pools()) body.pool = bucket.pool.name();
  const auto encrypts = co_await kEncryptsByDefault.get(call.meta, call.deadline());
  const EncryptionMode mode = bucket.encryption.mode;
  if (mode == EncryptionMode::sse_s3 || (encrypts && *encrypts == 1)) body.encryption = "SSE-S3";
  if (mode == EncryptionMode::sse_kms) body.encryption = "SSE-KMS";
  if (!bucket.encryption.kms_key_id.empty()) body.kms_key = bucket.encryption.kms_key_id;
  const auto feed = co_await fetch_feed_settings(call.meta, bucket.incarnation, call.deadline());
  if (feed) {
    body.keep_changes_seconds = feed->keep_ms.value_or(0) / 1000;
    body.backlog_limit_bytes = feed->bytes_max;
    body.when_full = feed->refuses_when_full.value_or(false) ? "refuse" : "drop";
  }
  const auto state = co_await call.identities.state(call.deadline());
  if (!state) co_return body;
  add_owner(body, bucket, **state);
  const auto settings =
      co_await access::load_bucket_access(call.meta, bucket.name, call.deadline(), nullptr);
  if (!settings) co_return body;
  const api::PublicAccess open = describe_public_access(**state, **settings, bucket.encryption);
  body.is_public = open.is_public;
  if (call.caller.identity == nullptr) add_policy_state(body, **settings, open);
  body.leading_slashes = (*settings)->strips_leading_slashes ? "strip" : "keep";
  co_return body;
}

Task<Result<api::BucketList>> show_buckets(const Call& call) {
  PREDA_CO_TRY(const auto buckets, co_await call.meta.list_buckets(call.deadline()));
  PREDA_CO_TRY(const auto uses, co_await call.meta.bucket_uses(0, call.deadline()));
  const auto state = co_await call.identities.state(call.deadline());
  PREDA_CO_TRY(const auto topology, co_await call.meta.topology(call.deadline()));
  api::BucketList list;
  for (const BucketRecord& bucket : buckets) {
    list.buckets.push_back(bucket_body(bucket, uses));
    if (topology.has_pools()) list.buckets.back().pool = bucket.pool.name();
    if (state) add_owner(list.buckets.back(), bucket, **state);
  }
  co_return list;
}

Task<Result<api::Bucket>> show_bucket(const Call& call) {
  PREDA_CO_TRY(auto bucket, co_await call.meta.get_bucket(call.parameters[0], call.deadline()));
  PREDA_CO_TRY(api::Bucket body, co_await bucket_details(call, std::move(bucket)));
  // A session needs the permission of the S3 operation for each kind of rule.
  if (call.caller.identity != nullptr) co_return body;
  PREDA_CO_TRY(const BucketUpdate stored,
               co_await BucketUpdate::fetch(&call.meta, body.name, call.deadline()));
  body.rules = stored.rules();
  co_return body;
}

// Marks an explicit scheme as chosen before setting it, so that automatic growth cannot replace it.
Task<Result<BucketRecord>> store_bucket_options(const Call& call, meta::BucketOptions options,
                                                Incarnation bucket) {
  const auto until = [&call, bucket] { return meta::WriteDeadline{call.deadline(), bucket}; };
  if (!options.rs) co_return co_await call.meta.set_bucket_options(options, until());
  PREDA_CO_TRY(
      const meta::BucketDocument before,
      co_await call.meta.get_bucket_document(options.bucket, meta::kChosenRs, call.deadline()));
  meta::BucketDocumentChange choice;
  choice.bucket = options.bucket;
  choice.name = meta::kChosenRs;
  choice.value = to_text(*options.rs);
  PREDA_CO_CHECK(co_await call.meta.set_bucket_document(choice, until()));
  auto changed = co_await call.meta.set_bucket_options(options, until());
  if (changed || changed.error().code != ErrorCode::Conflict) co_return changed;
  choice.value = before.value;
  PREDA_CO_CHECK(co_await call.meta.set_bucket_document(choice, until()));
  co_return changed;
}

// Requests for an existing "/key" would read, overwrite and delete "key" instead.
Task<Result<void>> check_no_leading_slashes(const Call& call, BucketRecord bucket) {
  if (bucket.is_standby) co_return meta::closed_bucket_error(bucket);
  if (bucket.is_importing())
    co_return make_error(ErrorCode::Conflict,
                         "bucket " + bucket.name + " is being imported; finish the import first");
  const meta::VersionQuery stored{.bucket = bucket.name, .prefix = "/", .max_entries = 1};
  PREDA_CO_TRY(const auto versions, co_await call.meta.list_versions(stored, call.deadline()));
  meta::ListUploadsQuery open;
  open.bucket = bucket.name;
  open.prefix = "/";
  open.max_entries = 1;
  PREDA_CO_TRY(const auto uploads, co_await call.meta.list_uploads(open, call.deadline()));
  if (versions.versions.empty() && uploads.uploads.empty()) co_return Result<void>{};
  co_return make_error(ErrorCode::Conflict,
                       "bucket " + bucket.name +
                           " has versions or uploads whose keys start with a slash, which would "
                           "become unreachable; move or delete them first");
}

Task<Result<void>> set_leading_slashes(const Call& call, std::string mode) {
  if (mode != "keep" && mode != "strip")
    co_return invalid_option("\"leading_slashes\" must be keep or strip");
  PREDA_CO_TRY(const auto bucket,
               co_await call.meta.get_bucket(call.parameters[0], call.deadline()));
  meta::BucketDocumentChange change;
  change.bucket = bucket.name;
  change.name = access::kStripSlashesDocument;
  if (mode == "strip") {
    PREDA_CO_CHECK(co_await check_no_leading_slashes(call, bucket));
    change.value.emplace();
  }
  meta::WriteDeadline until{call.deadline()};
  until.incarnation = bucket.incarnation;
  Result<void> changed = co_await call.meta.set_bucket_document(change, until);
  call.invalidate_buckets();
  if (!changed || mode == "keep") co_return changed;
  // Gateways accept such keys until their cached settings expire.
  co_await sleep_for(call.env.clock, 1500ms);
  Result<void> rechecked = co_await check_no_leading_slashes(call, bucket);
  if (rechecked || rechecked.error().code != ErrorCode::Conflict) co_return rechecked;
  change.value.reset();
  until.at = call.deadline();
  PREDA_CO_CHECK(co_await call.meta.set_bucket_document(change, until));
  call.invalidate_buckets();
  co_return rechecked;
}

Task<Result<api::Bucket>> change_bucket(const Call& call, api::SetBucket request) {
  if (api::has_no_fields(request))
    co_return invalid_option("the request specifies no setting to change");
  const api::BucketSettings sharing{.is_public = request.is_public,
                                    .public_folders = request.public_folders,
                                    .cors = request.cors};
  // It would bypass the policies that govern the S3 operations.
  if (!api::has_no_fields(sharing) && call.caller.identity != nullptr)
    co_return make_error(ErrorCode::Unauthorized,
                         "a change of public access or CORS requires a certificate; use "
                         "PutBucketPolicy, PutPublicAccessBlock or PutBucketCors");
  PREDA_CO_CHECK(check_public_folders(sharing.public_folders.value_or(std::vector<std::string>{})));
  PREDA_CO_CHECK(encode_cors_rules(sharing.cors.value_or(std::vector<api::CorsRule>{})));
  meta::BucketOptions options;
  options.bucket = call.parameters[0];
  PREDA_CO_TRY(options.compression, compression_option(request.compression));
  if (request.rs) {
    PREDA_CO_TRY(options.rs, parse_rs(*request.rs));
  }
  if (request.quota) {
    options.quota_bytes = parse_size(*request.quota).value_or(0);
    if (*options.quota_bytes == 0 && *request.quota != "none")
      co_return invalid_option("\"quota\" must be a size such as 10GiB, or none");
  }
  if (request.keep_deleted && call.caller.identity != nullptr)
    co_return trash_period_needs_certificate();
  PREDA_CO_TRY(options.keep_deleted_ms,
               co_await check_trash_period(&call.meta, request.keep_deleted, call.deadline()));
  PREDA_CO_TRY(const FeedSettings feed, parse_feed_settings(request));
  if (request.pool) {
    PREDA_CO_TRY(options.pool, Pool::parse(*request.pool));
  }
  // An operator can move the data of a deleted bucket, so that it does not hold up a smaller ring.
  const bool may_be_deleted = call.caller.identity == nullptr && api::has_no_fields(sharing);
  auto lookup = may_be_deleted ? call.meta.get_stored_bucket(options.bucket, call.deadline())
                               : call.meta.get_bucket(options.bucket, call.deadline());
  PREDA_CO_TRY(const BucketRecord found, co_await std::move(lookup));
  const cluster::PoolChooser chooser{call.env, call.view, request.force == true};
  PREDA_CO_CHECK(co_await cluster::check_bucket_choice(chooser, options));
  if (request.leading_slashes) {
    PREDA_CO_CHECK(co_await set_leading_slashes(call, *request.leading_slashes));
  }
  const meta::WriteDeadline until{call.deadline(), found.incarnation};
  PREDA_CO_CHECK(co_await store_feed_settings(call.meta, options.bucket, feed, until));
  if (options.keep_deleted_ms)
    log_trash_period(options.bucket, *options.keep_deleted_ms, call.caller.name());
  PREDA_CO_TRY(auto bucket, co_await store_bucket_options(call, options, found.incarnation));
  if (!api::has_no_fields(sharing)) {
    const ApplyTarget target{call.env, call.meta, call.identities};
    Result<void> changed = co_await set_bucket_access(target, bucket.name, sharing);
    call.invalidate_buckets();
    PREDA_CO_CHECK(with_admin_error(std::move(changed)));
  }
  telemetry::log_info("changed bucket settings",
                      {{"bucket", bucket.name}, {"compression", name_of(bucket.compression)}});
  if (request.cors) co_return co_await show_bucket(call);
  co_return co_await bucket_details(call, std::move(bucket));
}

// Object Lock is permanent, so it is validated first and stored last.
Task<Result<api::Bucket>> set_bucket(const Call& call, api::SetBucket request) {
  const api::BucketSettings settings{.versioning = request.versioning,
                                     .object_lock = request.object_lock,
                                     .default_retention = request.default_retention};
  if (!has_data_settings(settings)) co_return co_await change_bucket(call, std::move(request));
  if (call.caller.identity != nullptr) co_return data_settings_need_certificate();
  PREDA_CO_TRY(BucketUpdate update,
               co_await BucketUpdate::fetch(&call.meta, call.parameters[0], call.deadline()));
  PREDA_CO_CHECK(update.declare(settings));
  PREDA_CO_TRY(const api::Bucket bucket, co_await change_bucket(call, std::move(request)));
  const std::string account = bucket.account_id.value_or("");
  Result<void> stored = co_await update.store(&call.meta, account, call.deadline());
  call.invalidate_buckets();
  PREDA_CO_CHECK(std::move(stored));
  co_return co_await show_bucket(call);
}

// `state` is the caller's, which waits for this.
Task<Result<api::Cluster>> fetch_settings(const Call& call, const meta::ClusterState& state) {
  PREDA_CO_TRY(const auto admins, co_await kAdministeredBy.get(call.meta, call.deadline()));
  PREDA_CO_TRY(const auto identities, co_await call.identities.latest(call.deadline()));
  api::Cluster body{.admin = admins.value_or(meta::kByNodes),
                    .compression = std::string{name_of(state.compression)},
                    .sweep = !state.is_sweep_off,
                    .inline_max_bytes = state.inline_max_bytes,
                    .write_epoch = state.write_epoch.value(),
                    .commit_epochs = state.write_epochs,
                    .garbage_epochs = state.garbage_epochs,
                    .feature_level = static_cast<std::uint32_t>(state.feature_level),
                    .new_buckets = identities->options().are_new_buckets_open ? "open" : "private",
                    .minio_clients = identities->options().has_minio_clients,
                    .list_own_buckets = identities->lists_own_buckets()};
  PREDA_CO_TRY(body.name, co_await meta::settings::kClusterName.get(call.meta, call.deadline()));
  body.minio_profile = identities->options().has_minio_profile;
  PREDA_CO_TRY(const auto repairs,
               co_await repair::fetch_repair_settings(&call.meta, call.deadline()));
  body.drive_bytes_per_second = repairs.drive_bytes_per_second;
  body.rebuild_after_seconds = repairs.rebuild_after_seconds;
  PREDA_CO_TRY(const auto transport, co_await kBulkTransport.get(call.meta, call.deadline()));
  const cluster::LaneStatus own = call.local_numbers().node.lane;
  const std::string_view over_tcp = own.is_unencrypted ? kBulkOverUnencryptedTcp : kBulkOverTcp;
  body.bulk_transport =
      transport.value_or(std::string{own.is_tcp_enabled ? over_tcp : kBulkOverQuic});
  PREDA_CO_TRY(const auto encrypts, co_await kEncryptsByDefault.get(call.meta, call.deadline()));
  body.encryption = encrypts == 1;
  PREDA_CO_TRY(const auto policy, co_await kDegradedWrites.get(call.meta, call.deadline()));
  body.degraded_writes = policy.value_or(std::string{name_of(DegradedWrites::protect)});
  PREDA_CO_TRY(const auto balancing,
               co_await meta::settings::kBalancing.get(call.meta, call.deadline()));
  body.balancing = balancing == 1;
  body.strict_zones = state.has_strict_zones;
  PREDA_CO_TRY(const auto expiry, co_await kUploadExpiry.get(call.meta, call.deadline()));
  body.expire_uploads_seconds = expiry.value_or(0);
  PREDA_CO_TRY(const auto kept_ms, co_await kKeepDeletedMs.get(call.meta, call.deadline()));
  body.keep_deleted_seconds = static_cast<std::uint64_t>(kept_ms.value_or(0) / 1000);
  co_return body;
}

// The other settings are not available until the level has risen.
struct UnservedCluster {
  std::uint32_t feature_level = 0;
  std::string upgrade{};
};
BOOST_DESCRIBE_STRUCT(UnservedCluster, (), (feature_level, upgrade))

// `now` ends with the rise that it has requested.
const char* upgrade_in_effect(const meta::UpgradeRecord& record, FeatureLevel level) {
  if (record.wish == meta::UpgradeWish::hold) return "hold";
  return record.wish == meta::UpgradeWish::now && record.wished_at == level ? "now" : "auto";
}

Task<Result<Response>> show_cluster(const Call& call) {
  PREDA_CO_TRY(const auto state, co_await call.meta.cluster_state(call.deadline()));
  PREDA_CO_TRY(const auto record, co_await meta::load_upgrade(&call.meta, call.deadline()));
  const std::string upgrade = upgrade_in_effect(record, state.feature_level);
  if (state.feature_level < kLowestServedLevel)
    co_return to_response<UnservedCluster>(
        UnservedCluster{static_cast<std::uint32_t>(state.feature_level), upgrade});
  Result<api::Cluster> settings = co_await fetch_settings(call, state);
  if (settings) settings->upgrade = upgrade;
  co_return to_response(std::move(settings));
}

// Only an operator may exclude the nodes, which proves that an administrator remains.
Task<Result<void>> set_administrators(const Call& call, std::string admins) {
  if (admins != meta::kByOperators && admins != meta::kByNodes)
    co_return invalid_option("\"admin\" must be operators or nodes");
  if (admins == meta::kByOperators && call.caller.holder.role != crypto::Role::operating)
    co_return make_error(ErrorCode::Conflict,
                         "this change requires an operator certificate, to prevent a lockout; "
                         "create one with `predastore cert operator NAME`");
  co_return co_await kAdministeredBy.put(call.meta, admins, call.deadline());
}

Task<Result<void>> set_access_options(const Call& call, const api::SetCluster& request) {
  return edit_identities(call, [request](access::Transaction& transaction) -> Result<void> {
    if (request.new_buckets && request.new_buckets != "open" && request.new_buckets != "private")
      return invalid_option("\"new_buckets\" must be private or open");
    access::AccessOptions options = transaction.state().options();
    if (request.new_buckets) options.are_new_buckets_open = request.new_buckets == "open";
    options.has_minio_clients = request.minio_clients.value_or(options.has_minio_clients);
    options.has_minio_profile = request.minio_profile.value_or(options.has_minio_profile);
    if (request.list_own_buckets.has_value()) {
      PREDA_CHECK(access::set_lists_own_buckets(transaction, *request.list_own_buckets));
    }
    return access::set_options(transaction, options);
  });
}

Task<Result<void>> set_repair_options(const Call& call, const api::SetCluster& request) {
  constexpr std::uint64_t kDriveSpeedMin = repair::kDriveBytesPerSecondMin;
  if (request.drive_bytes_per_second.value_or(kDriveSpeedMin) < kDriveSpeedMin)
    co_return invalid_option("the drive speed must be at least 1 MiB per second");
  if (const auto seconds = request.rebuild_after_seconds) {
    PREDA_CO_CHECK(
        co_await meta::settings::kRebuildAfter.put(call.meta, *seconds, call.deadline()));
  }
  if (const auto speed = request.drive_bytes_per_second) {
    PREDA_CO_CHECK(co_await meta::settings::kDriveSpeed.put(call.meta, *speed, call.deadline()));
  }
  co_return Result<void>{};
}

Task<Result<void>> set_balancing(const Call& call, std::optional<bool> is_on) {
  if (!is_on.has_value()) co_return Result<void>{};
  const int value = *is_on ? 1 : 0;
  co_return co_await meta::settings::kBalancing.put(call.meta, value, call.deadline());
}

Task<Result<void>> set_strict_zones(const Call& call, std::optional<bool> is_on) {
  if (!is_on.has_value()) co_return Result<void>{};
  const int value = *is_on ? 1 : 0;
  co_return co_await meta::settings::kStrictZones.put(call.meta, value, call.deadline());
}

Task<Result<void>> set_upload_expiry(const Call& call, std::optional<std::uint32_t> seconds) {
  if (!seconds) co_return Result<void>{};
  if (*seconds != 0) {
    PREDA_CO_CHECK(with_admin_error(co_await call.meta.require_level(
        feature::kIdleUploads, "the expiry of uploads", call.deadline())));
  }
  co_return co_await kUploadExpiry.put(call.meta, *seconds, call.deadline());
}

Task<Result<void>> set_cluster_name(const Call& call, const api::SetCluster& request) {
  constexpr std::size_t kClusterNameMaxBytes = 40;
  constexpr std::string_view kAllowed =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789 ._-";
  if (!request.name) co_return Result<void>{};
  const std::string& name = *request.name;
  if (name.size() > kClusterNameMaxBytes || name.find_first_not_of(kAllowed) != std::string::npos)
    co_return invalid_option("a cluster name has up to 40 letters, digits, spaces and . _ -");
  co_return co_await meta::settings::kClusterName.put(call.meta, name, call.deadline());
}

// Without a master key, every write would fail.
Task<Result<void>> set_encryption(const Call& call, bool is_on) {
  if (is_on) {
    const std::string name = kms::kDefaultKeyName;
    const auto key = co_await call.key_service.check_key(name, call.deadline());
    if (!key && key.error().code == ErrorCode::Unsupported)
      co_return make_error(ErrorCode::Conflict, key.error().detail);
    if (!key) co_return key.error();
  }
  co_return co_await call.meta.set_default_encryption(is_on, call.deadline());
}

Task<Result<void>> set_default_trash_period(const Call& call,
                                            std::optional<std::int64_t> period_ms) {
  if (!period_ms) co_return Result<void>{};
  log_trash_period("", *period_ms, call.caller.name());
  co_return co_await kKeepDeletedMs.put(call.meta, *period_ms, call.deadline());
}

Result<void> check_session_settings(const api::SetCluster& request) {
  if (request.admin)
    return make_error(ErrorCode::Unauthorized,
                      "the setting \"admin\" requires a certificate; use `predastore cluster "
                      "set --admin`");
  // It would abort uploads that the session's policies protect, also those of other accounts.
  if (request.expire_uploads_seconds)
    return make_error(ErrorCode::Unauthorized,
                      "the expiry of uploads requires a certificate; use `predastore cluster "
                      "set --expire-uploads`");
  if (request.keep_deleted) return trash_period_needs_certificate();
  return {};
}

Task<Result<void>> change_settings(const Call& call, api::SetCluster request) {
  if (call.caller.identity != nullptr) {
    PREDA_CO_CHECK(check_session_settings(request));
  }
  PREDA_CO_TRY(const auto kept_ms,
               co_await check_trash_period(&call.meta, request.keep_deleted, call.deadline()));
  meta::ClusterOptions options;
  PREDA_CO_TRY(options.compression, compression_option(request.compression));
  if (request.sweep) options.is_sweep_off = !*request.sweep;
  if (request.sweep == true && request.accept_loss != true) {
    PREDA_CO_CHECK(co_await call.check_sweep(call.deadline()));
  }
  if (const auto bytes = request.inline_max_bytes) {
    if (*bytes < 0 || std::cmp_greater(*bytes, kInlineMaxBytes))
      co_return invalid_option("\"inline_max_bytes\" must be a number from 0 to " +
                               std::to_string(kInlineMaxBytes));
    options.inline_max_bytes = static_cast<std::uint32_t>(*bytes);
  }
  const auto& transport = request.bulk_transport;
  if (transport && !is_bulk_transport(*transport))
    co_return invalid_option("\"bulk_transport\" must be quic, tcp or tcp-unencrypted");

  if (request.degraded_writes && !parse_degraded_writes(*request.degraded_writes))
    co_return invalid_option("\"degraded_writes\" must be protect, allow or reject");
  PREDA_CO_CHECK(co_await set_cluster_name(call, request));
  PREDA_CO_CHECK(co_await set_upload_expiry(call, request.expire_uploads_seconds));
  PREDA_CO_CHECK(co_await set_default_trash_period(call, kept_ms));
  if (request.encryption.has_value()) {
    PREDA_CO_CHECK(co_await set_encryption(call, *request.encryption));
  }
  if (transport) {
    // `quic` is stored too, so that a node's initial value cannot replace it.
    PREDA_CO_CHECK(co_await kBulkTransport.put(call.meta, *transport, call.deadline()));
  }
  PREDA_CO_CHECK(co_await set_repair_options(call, request));
  PREDA_CO_CHECK(co_await set_balancing(call, request.balancing));
  PREDA_CO_CHECK(co_await set_strict_zones(call, request.strict_zones));
  if (const auto& policy = request.degraded_writes) {
    PREDA_CO_CHECK(co_await kDegradedWrites.put(call.meta, *policy, call.deadline()));
  }
  if (request.new_buckets || request.minio_clients.has_value() ||
      request.list_own_buckets.has_value() || request.minio_profile.has_value()) {
    PREDA_CO_CHECK(co_await set_access_options(call, request));
  }
  if (request.admin) {
    PREDA_CO_CHECK(co_await set_administrators(call, *request.admin));
  }
  PREDA_CO_CHECK(co_await call.meta.set_cluster_options(options, call.deadline()));
  if (request.reconcile.value_or(false)) {
    PREDA_CO_CHECK(co_await repair::request_reconcile(call.meta, call.deadline()));
  }
  co_return Result<void>{};
}

Task<Result<Response>> change_cluster(const Call& call, api::SetCluster request) {
  if (api::has_no_fields(request))
    co_return invalid_option("the request specifies no setting to change");
  api::SetCluster others = request;
  others.upgrade.reset();
  others.upgrade_without.reset();
  const bool has_others = !api::has_no_fields(others);
  // Before any suspension, because a waiting cluster admits node certificates to this route.
  if (has_others && call.level_gate.is_probably_below()) co_return meta::upgrade_pending_error();
  PREDA_CO_TRY(const UpgradeOption upgrade, co_await UpgradeOption::resolve(call, request));
  if (has_others) {
    PREDA_CO_CHECK(co_await change_settings(call, std::move(others)));
  }
  PREDA_CO_CHECK(co_await upgrade.store(call));
  telemetry::log_info("changed cluster settings", {{"options", encode_json(request)}});
  co_return co_await show_cluster(call);
}

}  // namespace

const char* versioning_state_name(Versioning versioning) {
  switch (versioning) {
    case Versioning::never_enabled: return "off";
    case Versioning::enabled: return "enabled";
    case Versioning::suspended: return "suspended";
  }
  return "unknown";
}

std::span<const Route> option_routes() {
  static constexpr std::array kRoutes{
      route<show_buckets>(api::kListBuckets, Audience::operators, "predastore:ListBuckets",
                          "List the storage options and usage of all buckets."),
      route<show_bucket>(api::kGetBucket, Audience::operators, "predastore:GetBucket",
                         "Show the storage options and usage of a bucket."),
      route<set_bucket>(
          api::kSetBucket, Audience::operators, "predastore:SetBucket",
          "Change a bucket's storage options, protection or public access. All nodes apply "
          "the change within a second."),
      route<show_cluster>(api::kGetCluster, Audience::nodes, "predastore:GetCluster",
                          "Show the cluster settings. While the cluster waits for its upgrade, the "
                          "response has only `feature_level` and `upgrade`.",
                          {.is_for_upgrade = true}),
      route<change_cluster>(api::kSetCluster, Audience::operators, "predastore:SetCluster",
                            "Change the cluster settings.", {.is_for_upgrade = true}),
  };
  return kRoutes;
}

}  // namespace predastore::admin

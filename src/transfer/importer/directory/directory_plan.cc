#include "importer/directory/directory_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "access/bucket/bucket_access.h"
#include "access/identity/record.h"
#include "base/codec.h"
#include "base/text.h"
#include "copy/directory/stored_versions.h"
#include "copy/settings/translation.h"
#include "digest/hash.h"
#include "importer/iam/iam_import.h"
#include "model/bucket_name.h"
#include "volume/key_walk.h"
#include "volume/system_files.h"

namespace predastore::importer {
namespace {

constexpr std::size_t kPlanObstaclesMax = 100;

// Installations store the result, so what it covers must not change. A bucket without settings and
// versions adds nothing: setups create empty directories to declare buckets.
class VolumeFingerprint {
 public:
  void add(const std::string& bucket, const Result<volume::Documents>& documents) {
    if (!documents) return;
    for (const auto& [name, text] : *documents)
      hash_.update(Encoder{}.string(bucket).string(name).string(text).str());
  }
  void add(const std::string& bucket, const volume::Key& key) {
    for (const volume::Version& version : key.versions) {
      Encoder fields;
      fields.string(bucket).string(key.name).string(version.id).string(version.etag);
      fields.be(static_cast<std::uint64_t>(version.modified_ns)).be(version.size_bytes);
      for (const auto& [name, value] : version.headers) fields.string(name).string(value);
      hash_.update(fields.str());
    }
  }
  std::string finish() { return to_hex(as_bytes(hash_.finish())); }

 private:
  digest::Sha256 hash_;
};

Result<void> visit_keys(const volume::VolumePtr& drives, const std::string& bucket,
                        const std::function<bool(const volume::Key&)>& continues) {
  for (volume::KeyWalk walk{drives, bucket, {}};;) {
    PREDA_TRY(const std::optional<volume::Key> key, walk.next());
    if (!key || !continues(*key)) return {};
  }
}

access::AccessStatePtr new_profile_identities() {
  auto state = std::make_shared<access::AccessState>();
  state->set_version(kBuildFeatureLevel, 0);
  for (auto& stored : meta::access_records::initial_records("000000000000", {}, 0)) {
    if (stored.has_options()) stored.mutable_options()->set_has_minio_profile(true);
    state->put(access::compile_record(std::move(stored)));
  }
  return state;
}

class DirectoryPlanner {
 public:
  DirectoryPlanner(volume::VolumePtr drives, const DirectoryPlanOptions& options)
      : drives_(std::move(drives)), options_(options) {}

  Result<DirectoryPlan> run(Random& random) {
    PREDA_TRY(const volume::Overview overview, drives_->load_overview());
    plan_.notes = overview.notes;
    for (const std::string& detail : overview.omitted) report("the drives", detail);
    if (const auto planned = plan_identities(random); !planned && drives_->is_minio())
      report("users and policies", planned.error().detail);
    for (const std::string& bucket : overview.buckets) {
      if (const auto planned = plan_bucket(bucket))
        plan_.buckets.push_back(bucket);
      else
        report(fmt::format("bucket {:?}", bucket), planned.error().detail);
      if (!is_wanted()) return make_error(ErrorCode::Cancelled, "the plan was cancelled");
    }
    if (leftovers_ > 0)
      plan_.notes.push_back(fmt::format(
          "versions that count as deleted, because most drives lack them: {}", leftovers_));
    plan_.fingerprint = fingerprint_.finish();
    return std::move(plan_);
  }

 private:
  void report(std::string subject, std::string detail) {
    if (++plan_.obstacle_count <= kPlanObstaclesMax)
      plan_.obstacles.push_back({std::move(subject), std::move(detail)});
  }

  bool is_wanted() {
    is_cancelled_ = is_cancelled_ || (options_.on_progress && !options_.on_progress(plan_));
    return !is_cancelled_;
  }

  Result<void> plan_identities(Random& random) {
    const auto files = volume::load_identities(drives_);
    fingerprint_.add({}, files);
    if (!files) return files.error();
    PREDA_TRY(const IamExport all, parse_iam_export(*files));
    plan_.has_root_keys = std::ranges::any_of(all.service_accounts, [this](const auto& entry) {
      return entry.second.parent == options_.root_user;
    });
    const std::string root_user = plan_.has_root_keys ? options_.root_user : "";
    PREDA_TRY(const IamReport preview, preview_iam_import(all, root_user, identities_, random));
    for (const IamItem& item : preview.items) {
      std::string detail = item.reason;
      for (const copy::PolicyChange& change : item.changes) {
        if (item.is_incomplete) detail += (detail.empty() ? "" : "; ") + change.detail;
      }
      if (!detail.empty()) report(fmt::format("{} {:?}", item.kind, item.name), std::move(detail));
    }
    plan_.has_identities = true;
    return {};
  }

  Result<copy::SourceBucket> plan_settings(const std::string& name) {
    const auto documents = volume::load_bucket_settings(*drives_, name);
    fingerprint_.add(name, documents);
    if (!documents) return documents.error();
    if (!is_bucket_name(name))
      return make_error(ErrorCode::Unsupported,
                        "the name is not valid. Choose another one with `predastore import start "
                        "DIR BUCKET=NAME`");
    copy::SettingsTranslation translation{drives_->is_minio(),
                                          {documents->begin(), documents->end()},
                                          name,
                                          access::kFirstAccountOwner,
                                          identities_};
    translation.result.bucket.name = name;
    PREDA_CHECK(copy::translate_versioning(translation));
    copy::translate_settings(translation);
    copy::preview_notification_rules(translation, options_.targets);
    if (translation.result.encryption.mode != EncryptionMode::none && !options_.has_master_key)
      translation.lose(copy::kEncryptionSetting, "default encryption needs a master key");
    for (const copy::SettingNote& note : translation.result.notes) {
      if (note.is_lost) report(fmt::format("{} of bucket {}", note.setting, name), note.detail);
    }
    return translation.result.bucket;
  }

  Result<void> plan_bucket(const std::string& name) {
    const Result<copy::SourceBucket> bucket = plan_settings(name);
    const auto visit = [&](const volume::Key& key) {
      fingerprint_.add(name, key);
      if (bucket) plan_versions(*bucket, key);
      return is_wanted();
    };
    PREDA_CHECK(visit_keys(drives_, name, visit));
    if (!bucket) return bucket.error();
    return {};
  }

  void plan_versions(const copy::SourceBucket& bucket, const volume::Key& key) {
    leftovers_ += key.leftovers;
    const std::string subject = fmt::format("{:?}", bucket.name + "/" + key.name);
    if (key.versions.size() > copy::kKeyVersionsMax)
      return report(subject, fmt::format("the key has more than {} versions. Delete some in MinIO",
                                         copy::kKeyVersionsMax));
    for (const volume::Version& stored : key.versions) {
      const copy::SourceVersion listed = copy::listed_version(bucket, key.name, stored);
      Result<void> importable = copy::check_importable(listed);
      if (importable && options_.reads_data) importable = read_data(stored);
      const std::string& detail = importable ? listed.losses : importable.error().detail;
      if (!detail.empty())
        report(bucket.was_versioned ? subject + ", version " + stored.id : subject, detail);
      if (!importable) continue;
      plan_.versions += 1;
      plan_.bytes += stored.size_bytes;
      plan_.stored_bytes += options_.space.stored_bytes(key.name, stored.size_bytes);
    }
  }

  Result<void> read_data(const volume::Version& stored) {
    for (std::uint64_t offset = 0; offset < stored.size_bytes && is_wanted();) {
      PREDA_TRY(const Buffer block, stored.content->read(offset));
      offset += block.size();
    }
    return {};
  }

  volume::VolumePtr drives_;
  const DirectoryPlanOptions& options_;
  access::AccessStatePtr identities_ = new_profile_identities();
  DirectoryPlan plan_;
  VolumeFingerprint fingerprint_;
  std::uint64_t leftovers_ = 0;
  bool is_cancelled_ = false;
};

}  // namespace

// One that is not readable counts, so that nobody mistakes the drive for an empty one.
bool is_minio_drive(const std::string& path) {
  const auto tree = ReadOnlyTree::open(path, {});
  if (!tree) return false;
  const auto system = tree->open_directory(volume::kSystemBucket);
  return system || system.error().code != ErrorCode::NotFound;
}

Result<DirectoryPlan> plan_directories(const std::vector<std::string>& paths,
                                       const DirectoryPlanOptions& options, Random& random) {
  PREDA_TRY(volume::VolumePtr drives, volume::open_volume(paths));
  return DirectoryPlanner{std::move(drives), options}.run(random);
}

Result<std::string> fingerprint_directories(const std::vector<std::string>& paths) {
  PREDA_TRY(const volume::VolumePtr drives, volume::open_volume(paths));
  PREDA_TRY(const volume::Overview overview, drives->load_overview());
  VolumeFingerprint fingerprint;
  fingerprint.add({}, volume::load_identities(drives));
  for (const std::string& bucket : overview.buckets) {
    fingerprint.add(bucket, volume::load_bucket_settings(*drives, bucket));
    // As in the plan, a bucket that cannot be listed adds only the keys before the failure.
    (void)visit_keys(drives, bucket, [&](const volume::Key& key) {
      fingerprint.add(bucket, key);
      return true;
    });
  }
  return fingerprint.finish();
}

}  // namespace predastore::importer

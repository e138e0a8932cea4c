#include "drives/copies/metadata_copies.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>
#include <vector>

#include "cluster/members/member_replica.h"
#include "cluster/members/members_file.h"
#include "drives/copies/copy_plan.h"
#include "kv/file_check.h"
#include "meta/scrub/damage_record.h"
#include "meta/state/entry_summary.h"
#include "raft/copies/copy_choice.h"

namespace predastore::drives {
namespace {

using Drives = std::vector<std::shared_ptr<raft::CopyDrive>>;

enum class SearchMode : std::uint8_t { start, recovery, dry_run };

Drives open_drives(Environment env, const node::Config& config, const MakeDrive& make_drive) {
  Drives drives;
  for (const node::DriveEntry& entry : node::drives_of(config)) {
    auto access = make_drive ? make_drive(entry.directory) : nullptr;
    drives.push_back(std::make_shared<raft::CopyDrive>(env, entry.directory, std::move(access)));
  }
  return drives;
}

Task<Result<std::string>> load_recorded_damage(FileSystem* files, std::string data_dir) {
  PREDA_CO_TRY(const auto damage,
               co_await meta::load_state_damage(files, data_dir + "/meta/state"));
  if (!damage) co_return std::string{};
  co_return damage->detail;
}

// The warning about a damaged disk must outlast the failover. A failure loses only the warning.
Task<void> carry_disk_warning(Environment env, std::shared_ptr<raft::CopyDrive> home, Drives drives,
                              std::string active) {
  constexpr const char* kFaultFile = "/meta/state.fault";
  constexpr std::size_t kFaultMaxBytes = 64U << 10;
  std::int64_t newest_ms = 0;
  std::int64_t active_ms = 0;
  Buffer newest;
  drives.push_back(home);
  for (const auto& drive : drives) {
    const std::string directory = drive == home ? home->place() : drive->copy_directory();
    const auto bytes = co_await drive->in_time(
        read_file(drive->files(), directory + kFaultFile, kFaultMaxBytes), raft::kDriveTimeout);
    meta::MetadataDamage fault;
    if (!bytes || !decode_json(bytes->text(), fault)) continue;
    if (directory == active) active_ms = fault.found_ms;
    // A record that was carried here may blame a disk that has been replaced since.
    if (fault.found_ms <= newest_ms || fault.directory != directory + "/meta") continue;
    newest_ms = fault.found_ms;
    newest = *bytes;
  }
  if (newest_ms > active_ms)
    (void)co_await write_file_durably(env.files, active + kFaultFile, std::move(newest));
}

Task<std::uint64_t> load_failure_domain(std::shared_ptr<raft::CopyDrive> drive) {
  const auto space =
      co_await drive->in_time(drive->files().space(drive->place()), raft::kDriveTimeout);
  if (!space) co_return 0;
  co_return space->failure_domain();
}

// Prefers the drives in the pool of the configured data directory. The caller waits for this.
Task<void> prefer_metadata_pool(node::Config* config, raft::CopySearch* search) {
  const std::vector<node::DriveEntry> entries = node::drives_of(*config);
  const auto has_label = [](const node::DriveEntry& entry) { return entry.pool.has_value(); };
  if (std::ranges::none_of(entries, has_label)) co_return;
  CopyFacts facts;
  facts.data_dir = config->data_dir;
  facts.file_system = co_await load_failure_domain(search->home);
  config->configured_data_disk = facts.file_system;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    shard::DriveInfo& drive = facts.drives.emplace_back();
    drive.directory = entries[i].directory;
    drive.pool = entries[i].pool.value_or(Pool{});
    drive.is_leaving = entries[i].is_leaving;
    drive.status.disk = co_await load_failure_domain(search->drives[i]);
  }
  const raft::CopyPlan plan = plan_copies(facts);
  for (const raft::PlannedDrive& drive : plan.drives) {
    if (drive.is_preferred && !drive.is_leaving) search->preferred_places.push_back(drive.place);
  }
}

// The metadata returns to a data directory on a new disk. If all drives share that disk, only the
// directory was lost. The caller waits for this.
Task<void> detect_new_data_disk(const node::Config* config, raft::CopySearch* search) {
  raft::CopyDrive& home = *search->home;
  const std::uint64_t disk = co_await load_failure_domain(search->home);
  if (disk == 0) co_return;
  const FileMode reading;
  const auto list = co_await home.in_time(home.files().open(node::drive_list_of(*config), reading),
                                          raft::kDriveTimeout);
  if (list || list.error().code != ErrorCode::NotFound) co_return;
  for (const auto& drive : search->drives) {
    const std::uint64_t other = co_await load_failure_domain(drive);
    if (other == disk)
      search->places_on_home_disk.push_back(drive->place());
    else if (other != 0)
      search->is_home_replaced = true;
  }
  // Without another disk, these are the only passive copies, and must stay in sync.
  if (!search->is_home_replaced) search->places_on_home_disk.clear();
}

Task<Result<MetadataPlace>> find(Environment env, node::Config config, MakeDrive make_drive,
                                 raft::CopiesOptions options, SearchMode mode) {
  MetadataPlace place;
  place.config = config;
  raft::CopySearch search;
  search.cluster = config.cluster_id;
  search.node = config.node_id;
  auto access = make_drive ? make_drive({}) : nullptr;
  search.home = std::make_shared<raft::CopyDrive>(env, config.data_dir, std::move(access));
  search.drives = open_drives(env, config, make_drive);
  search.is_disabled = config.metadata.copies == 1;
  search.summarize = meta::summarize_entry;
  search.copies = std::move(options);
  search.copies.locate_log = cluster::raft_directory_of;
  search.copies.open_drive = [env, make_drive](const std::string& directory) {
    return std::make_shared<raft::CopyDrive>(env, directory,
                                             make_drive ? make_drive(directory) : nullptr);
  };
  search.copies.verify_file = kv::verify_checkpoint_file;
  search.copies.is_idle_command = meta::is_idle_entry;
  search.copies.drive_marker_file = "/drive.id";
  search.copies.scrub_period = std::chrono::hours{config.upkeep.scrub_period_hours};
  search.copies.files = {"/metadata_groups"};
  search.is_decided = mode == SearchMode::recovery;
  search.is_dry_run = mode == SearchMode::dry_run;
  search.load_damage = load_recorded_damage;
  if (mode == SearchMode::start && config.read_only_reason.empty()) {
    cluster::MembersFile members{env.files, config.cluster_id, config.path};
    const std::vector<cluster::NodeEntry> known = co_await members.load();
    search.has_peers = known.size() > 1 || config.nodes.size() > 1;
    co_await prefer_metadata_pool(&place.config, &search);
    co_await detect_new_data_disk(&config, &search);
  }
  const auto home = search.home;
  const Drives drives = search.drives;
  auto chosen = co_await raft::choose_copy(env, std::move(search));
  if (chosen && mode != SearchMode::dry_run && chosen->data_dir != config.data_dir)
    co_await carry_disk_warning(env, home, drives, chosen->data_dir);
  co_await home->close();
  if (!chosen || chosen->copies == nullptr) {
    for (const auto& drive : drives) co_await drive->close();
  }
  if (!chosen) co_return std::move(chosen).error();
  place.copies = std::move(chosen->copies);
  if (chosen->data_dir == config.data_dir) co_return std::move(place);
  // The drives stay where they are, wherever the metadata goes.
  place.config.drives = node::drives_of(config);
  place.config.data_dir = chosen->data_dir;
  co_return std::move(place);
}

// `records` are the caller's, which waits for this.
Task<Result<void>> refuse_newest(Environment env, std::string data_dir,
                                 const raft::CopyRecords* records) {
  const auto home = std::make_shared<raft::CopyDrive>(env, std::move(data_dir), nullptr);
  const raft::InspectedCopies found = co_await raft::find_copies(home, records);
  co_await home->close();
  std::string there;
  for (const raft::CopyName& name : records->agreed().whole) {
    const auto copy = raft::copy_named(found, name);
    if (copy != nullptr) there += (there.empty() ? "" : ", ") + copy->directory + "/meta";
  }
  if (there.empty()) co_return Result<void>{};
  co_return make_error(
      ErrorCode::AlreadyExists,
      fmt::format("this node still has its newest metadata and can start with it. If only the "
                  "quorum is lost, `meta recover` loses less data. To restore, stop "
                  "the node and move these directories aside first: {}",
                  there));
}

}  // namespace

Task<Result<MetadataPlace>> find_metadata(Environment env, node::Config config,
                                          MakeDrive make_drive, raft::CopiesOptions options) {
  co_return co_await find(env, std::move(config), std::move(make_drive), std::move(options),
                          SearchMode::start);
}

Task<Result<void>> check_metadata_exists(Environment env, node::Config config,
                                         MakeDrive make_drive) {
  const raft::CopiesOptions defaults;
  const auto found =
      co_await find(env, std::move(config), std::move(make_drive), defaults, SearchMode::dry_run);
  if (!found) co_return found.error();
  co_return Result<void>{};
}

Task<Result<MetadataPlace>> find_what_is_left(Environment env, node::Config config) {
  const raft::CopiesOptions defaults;
  co_return co_await find(env, std::move(config), nullptr, defaults, SearchMode::recovery);
}

Task<Result<void>> confirm_recovered(Environment env, std::string data_dir) {
  co_return co_await raft::store_has_copies(&env.files, std::move(data_dir), false);
}

Task<Result<raft::CopiesReport>> verify_metadata_copies(Environment env, node::Config config) {
  const auto home = std::make_shared<raft::CopyDrive>(env, config.data_dir, nullptr);
  raft::CopyRecords records{env, config.cluster_id, config.node_id, open_drives(env, config, {})};
  const raft::LogLocator locate_log = cluster::raft_directory_of;
  const Result<void> loaded = co_await records.load();
  raft::CopiesReport report;
  if (loaded) report = co_await raft::verify_copies(home, &records, locate_log);
  co_await home->close();
  co_await records.detach_all();
  PREDA_CO_CHECK(loaded);
  co_return report;
}

Task<Result<std::vector<std::string>>> find_metadata_directories(Environment env,
                                                                 node::Config config) {
  const auto home = std::make_shared<raft::CopyDrive>(env, config.data_dir, nullptr);
  raft::CopyRecords records{env, config.cluster_id, config.node_id, open_drives(env, config, {})};
  const Result<void> loaded = co_await records.load();
  const raft::InspectedCopies found = co_await raft::find_copies(home, &records);
  const std::vector<raft::CopyName> in_sync = records.agreed().whole;
  const bool has_other_nodes = records.agreed().has_other_nodes();
  co_await home->close();
  co_await records.detach_all();
  PREDA_CO_CHECK(loaded);
  std::vector<std::string> directories;
  if (in_sync.empty()) directories.push_back(config.data_dir);
  for (const raft::CopyName& name : in_sync) {
    if (const auto copy = raft::copy_named(found, name)) directories.push_back(copy->directory);
  }
  if (!directories.empty() || has_other_nodes) co_return directories;
  for (const auto& copy : found) directories.push_back(copy->directory);
  co_return directories;
}

Task<Result<std::vector<std::string>>> set_metadata_aside(Environment env, node::Config config) {
  std::vector<std::string> directories{config.data_dir};
  for (const auto& drive : open_drives(env, config, {}))
    directories.push_back(drive->copy_directory());
  std::vector<std::string> moved;
  for (const std::string& directory : directories) {
    const auto names = co_await env.files.list(directory + "/meta");
    if (!names || names->empty()) continue;
    const std::string aside =
        fmt::format("{}/meta.old-{}", directory, env.clock.wall_now().time_since_epoch().count());
    PREDA_CO_CHECK(co_await env.files.rename(directory + "/meta", aside));
    PREDA_CO_CHECK(co_await env.files.sync_directory(directory));
    moved.push_back(aside);
  }
  co_return moved;
}

Task<Result<std::unique_ptr<ReplacedCopies>>> ReplacedCopies::open(Environment env,
                                                                   node::Config config) {
  std::unique_ptr<ReplacedCopies> copies{new ReplacedCopies{env}};
  copies->records_ = std::make_unique<raft::CopyRecords>(env, config.cluster_id, config.node_id,
                                                         open_drives(env, config, {}));
  Result<void> opened = co_await copies->records_->load();
  const bool is_any = opened && !copies->records_->agreed().whole.empty();
  if (is_any) opened = co_await refuse_newest(env, config.data_dir, copies->records_.get());
  if (opened && is_any) opened = co_await copies->records_->claim(true);
  if (!opened || !is_any) co_await copies->close();
  if (!opened) co_return opened.error();
  co_return std::move(copies);
}

Task<Result<void>> ReplacedCopies::take_as_newest(std::string data_dir) {
  if (records_ == nullptr) co_return Result<void>{};
  co_return co_await raft::take_as_newest(env_, std::move(data_dir), records_.get());
}

Task<void> ReplacedCopies::close() {
  if (records_ == nullptr) co_return;
  co_await records_->detach_all();
  records_.reset();
}

}  // namespace predastore::drives

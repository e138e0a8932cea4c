// Which drive is in which place of a node at start.
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>

#include "base/text.h"
#include "shard/drives/drive_identity.h"
#include "shard/store/shard_file.h"
#include "telemetry/log.h"

namespace predastore::shard {
namespace {

constexpr std::size_t kFileMaxBytes = 1 << 20;
constexpr std::size_t kLostMax = 100;  // so that the list does not grow for ever
// The process before this one may still be ending.
constexpr Duration kLockedFor = 3s;
constexpr Duration kLockRetry = 100ms;

// What was found in one place.
struct Seen {
  DrivePlace at;
  std::shared_ptr<void> lock;
  std::optional<DriveIdentity> identity;
  bool is_first_version = false;  // of the identity: the id alone
  bool has_files = false;         // shard files, and nothing that says whose
  std::string problem;            // it cannot be read
};

std::string name_of(const DriveId& id) { return to_hex(id.span()); }

class Claim {
 public:
  Claim(Environment env, ClusterId cluster, NodeId node, std::string list_path,
        std::vector<KnownDrive> in_use, bool has_copies)
      : env_(env),
        cluster_(cluster),
        node_(node),
        list_path_(std::move(list_path)),
        in_use_(std::move(in_use)) {
    claim_.list.has_copies = has_copies;
  }

  Task<Result<DriveClaim>> run(std::vector<DrivePlace> places) {
    PREDA_CO_CHECK(co_await load_list());
    for (DrivePlace& place : places) {
      PREDA_CO_TRY(Seen seen, co_await look(std::move(place)));
      seen_.push_back(std::move(seen));
    }
    if (!has_list_) co_await recall_from_maps();
    PREDA_CO_CHECK(check_identities());
    for (const Seen& seen : seen_) {
      PREDA_CO_TRY(ClaimedDrive drive, co_await claim(seen));
      claim_.drives.push_back(std::move(drive));
    }
    note_loss();
    PREDA_CO_CHECK(co_await store_list());
    co_return std::move(claim_);
  }

 private:
  Error refusal(const Seen& seen, const std::string& why) const {
    return make_error(ErrorCode::InvalidArgument, fmt::format("drive {}: {}", seen.at.place, why));
  }

  Task<Result<void>> load_list() {
    const auto bytes = co_await read_file(env_.files, list_path_, kFileMaxBytes);
    if (!bytes && bytes.error().code == ErrorCode::NotFound) co_return Result<void>{};
    if (!bytes) co_return bytes.error();
    stored_ = bytes->text();
    auto list = decode_drive_list(stored_);
    if (!list && list.error().code == ErrorCode::Unsupported)
      co_return make_error(ErrorCode::Unsupported, list_path_ + ": " + list.error().detail);
    has_list_ = true;
    if (!list) {
      // The drives say themselves who they are; which are missing is not known any more, so all of
      // them are to be reconciled.
      telemetry::log_error("failed to read the drive list; rebuilding it",
                           {{"file", list_path_}, {"error", list.error().detail}});
      co_return Result<void>{};
    }
    if (list->cluster != cluster_ || list->node != node_)
      co_return make_error(ErrorCode::InvalidArgument,
                           list_path_ +
                               " belongs to another cluster or node; set storage.data_dir to the "
                               "directory of this node");
    known_ = std::move(*list);
    co_return Result<void>{};
  }

  // After a metadata failover the data directory has no list. The newest map on the drives then
  // tells which of them were in use.
  Task<void> recall_from_maps() {
    DriveMap newest;
    for (const Seen& seen : seen_) {
      if (!seen.identity) continue;
      const std::string path = seen.at.directory + "/" + kDriveMapFile;
      const auto bytes = co_await read_file(files_of(seen.at), path, kFileMaxBytes);
      if (!bytes) continue;
      const auto map = decode_drive_map(bytes->text());
      if (map && map->cluster == cluster_ && map->node == node_ &&
          map->generation > newest.generation)
        newest = *map;
    }
    for (const auto& [directory, id] : newest.drives) {
      if (id != DriveId{} && find_known(id) == nullptr)
        known_.drives.push_back({id, place_at(directory), false, newest.pool_of(id)});
    }
  }

  // The configured name of an absolute directory.
  std::string place_at(const std::string& directory) const {
    for (const Seen& seen : seen_) {
      std::error_code error;
      if (std::filesystem::absolute(seen.at.directory, error).lexically_normal() == directory)
        return seen.at.place;
    }
    return directory;
  }

  FileSystem& files_of(const DrivePlace& at) const {
    return at.files != nullptr ? *at.files : env_.files;
  }

  // Nothing is written to a drive that another process uses. What else goes wrong is met again.
  Task<Result<void>> lock(Seen* seen) {
    FileSystem& files = files_of(seen->at);
    const Instant until = env_.clock.now() + kLockedFor;
    for (;;) {
      auto locked = co_await files.lock(seen->at.directory);
      if (!locked && locked.error().code == ErrorCode::NotFound && !seen->at.needs_identity) {
        const auto made = co_await files.create_directories(seen->at.directory);
        if (!made) co_return Result<void>{};
        locked = co_await files.lock(seen->at.directory);
      }
      if (locked) seen->lock = std::move(*locked);
      if (locked || locked.error().code != ErrorCode::Conflict) co_return Result<void>{};
      if (env_.clock.now() >= until)
        co_return refusal(
            *seen,
            "another process uses it. Stop the other server, which may be in another container");
      co_await sleep_for(env_.clock, kLockRetry);
    }
  }

  Task<Result<Seen>> look(DrivePlace at) {
    Seen seen;
    seen.at = std::move(at);
    PREDA_CO_CHECK(co_await lock(&seen));
    const std::string path = seen.at.directory + "/drive.id";
    const auto bytes = co_await read_file(files_of(seen.at), path, kFileMaxBytes);
    if (bytes) {
      auto identity = decode_drive_identity(bytes->text());
      if (identity) {
        seen.is_first_version = identity->cluster == ClusterId{};
        seen.identity = std::move(*identity);
        co_return seen;
      }
      if (identity.error().code == ErrorCode::Unsupported)
        co_return make_error(ErrorCode::Unsupported, path + ": " + identity.error().detail);
      telemetry::log_error("failed to read a drive identity",
                           {{"file", path}, {"error", identity.error().detail}});
    } else if (bytes.error().code != ErrorCode::NotFound) {
      seen.problem = bytes.error().to_string();
      co_return seen;
    }
    const auto names = co_await files_of(seen.at).list(seen.at.directory + "/shards");
    if (names) {
      seen.has_files = std::ranges::any_of(
          *names, [](const std::string& name) { return parse_shard_file_name(name).has_value(); });
    } else if (names.error().code != ErrorCode::NotFound) {
      seen.problem = names.error().to_string();
    }
    co_return seen;
  }

  bool is_present(const DriveId& id) const {
    if (std::ranges::find(in_use_, id, &KnownDrive::id) != in_use_.end()) return true;
    return std::ranges::any_of(
        seen_, [&id](const Seen& seen) { return seen.identity && seen.identity->drive == id; });
  }
  const KnownDrive* find_known(const DriveId& id) const {
    for (const KnownDrive& drive : known_.drives) {
      if (drive.id == id) return &drive;
    }
    return nullptr;
  }
  // The drive that was last seen at this path, unless it was found at another one.
  const KnownDrive* find_known_at(const std::string& place) const {
    for (const KnownDrive& drive : known_.drives) {
      if (drive.place == place && !is_present(drive.id)) return &drive;
    }
    return nullptr;
  }

  // A drive without an identity inherits the pool of the drive that it replaces. If the drive of
  // its path is now at another path, it replaces the drive of that one.
  Pool pool_of(const Seen& seen) const {
    if (seen.identity) return seen.identity->pool;
    std::string place = seen.at.place;
    for (std::size_t step = 0; step < seen_.size(); ++step) {
      if (const KnownDrive* const missing = find_known_at(place)) return missing->pool;
      const auto moved = std::ranges::find_if(seen_, [&](const Seen& other) {
        const KnownDrive* const known =
            other.identity ? find_known(other.identity->drive) : nullptr;
        return known != nullptr && known->place == place;
      });
      if (moved == seen_.end()) break;
      place = moved->at.place;
    }
    return seen.at.pool.value_or(Pool{});
  }

  Result<void> check_identities() const {
    std::vector<DriveIdentity> found;
    for (const KnownDrive& drive : in_use_)
      found.push_back({cluster_, node_, drive.id, drive.place});
    for (const Seen& seen : seen_) {
      if (seen.at.needs_identity && !seen.identity)
        return refusal(seen, "drive.id is missing or unreadable");
      if (seen.has_files && find_known_at(seen.at.place) == nullptr)
        return refusal(seen,
                       "found shard files, but no drive.id. Restore that file (`predastore "
                       "inspect` of a shard file shows the ids), or empty the directory");
      if (!seen.identity) continue;
      found.push_back(*seen.identity);
      found.back().place = seen.at.place;
    }
    return check_drive_owners(cluster_, node_, found);
  }

  Task<Result<ClaimedDrive>> claim(const Seen& seen) {
    ClaimedDrive drive;
    drive.at = seen.at;
    drive.lock = seen.lock;
    drive.pool = pool_of(seen);
    if (const Pool configured = seen.at.pool.value_or(drive.pool); configured != drive.pool)
      telemetry::log_warn(
          "kept a drive in its pool. To change the pool, remove the drive and add it again",
          {{"place", seen.at.place},
           {"pool", drive.pool.name()},
           {"configured", configured.name()}});
    if (seen.identity) co_return co_await claim_existing(seen, std::move(drive));
    const KnownDrive* const known = find_known_at(seen.at.place);
    if (!seen.problem.empty()) {
      if (known != nullptr) drive.id = known->id;
      if (known != nullptr) drive.is_unreconciled = known->is_unreconciled;
      drive.problem = seen.problem;
      co_return drive;
    }
    if (seen.has_files && known != nullptr) {  // their headers must name it, or it fails to open
      drive.id = known->id;
      drive.is_unreconciled = known->is_unreconciled;
      PREDA_CO_CHECK(co_await store_identity(drive));
      co_return drive;
    }
    co_return co_await claim_new(std::move(drive), known);
  }

  Task<Result<ClaimedDrive>> claim_existing(const Seen& seen, ClaimedDrive drive) {
    drive.id = seen.identity->drive;
    const KnownDrive* const known = find_known(drive.id);
    if (known != nullptr) {
      drive.is_unreconciled = known->is_unreconciled;
    } else {
      // Given up before, or the list is lost. A drive of the first version had no list at all.
      drive.is_unreconciled = has_list_ || !seen.is_first_version;
      if (drive.is_unreconciled)
        telemetry::log_warn("adopted an unlisted drive",
                            {{"drive", name_of(drive.id)}, {"place", drive.at.place}});
    }
    if (seen.is_first_version) {
      const Result<void> stored = co_await store_identity(drive);
      if (!stored) drive.problem = stored.error().to_string();
    }
    co_return drive;
  }

  Task<Result<ClaimedDrive>> claim_new(ClaimedDrive drive, const KnownDrive* known) {
    const bool is_first_start = !has_list_ && std::ranges::none_of(seen_, [](const Seen& seen) {
      return seen.identity || seen.has_files;
    });
    env_.random.fill(drive.id.bytes);
    drive.is_unreconciled = !is_first_start;
    const Result<void> stored = co_await store_identity(drive);
    if (stored) {
      if (!is_first_start)
        telemetry::log_warn("initialized a new drive",
                            {{"drive", name_of(drive.id)}, {"place", drive.at.place}});
      co_return drive;
    }
    drive.id = known == nullptr ? DriveId{} : known->id;
    drive.is_unreconciled = known != nullptr && known->is_unreconciled;
    drive.problem = stored.error().to_string();
    co_return drive;
  }

  Task<Result<void>> store_identity(const ClaimedDrive& drive) {
    const std::string directory = drive.at.directory;
    FileSystem& files = files_of(drive.at);
    PREDA_CO_CHECK(co_await files.create_directories(directory));
    std::string text =
        encode_drive_identity({cluster_, node_, drive.id, drive.at.place, drive.pool});
    co_return co_await write_file_durably(files, directory + "/drive.id",
                                          Buffer::take(std::move(text)));
  }

  // Of a drive that is not configured any more, and has no other one in its place, the metadata may
  // still name shards. One drive that must be reconciled has the whole node compared.
  void note_loss() {
    const auto is_here = [this](const KnownDrive& known) {
      const auto is_it = [&known](const auto& drive) { return drive.id == known.id; };
      return std::ranges::any_of(claim_.drives, is_it) || std::ranges::any_of(in_use_, is_it);
    };
    const bool is_noted = std::ranges::any_of(
        claim_.drives, [](const ClaimedDrive& drive) { return drive.is_unreconciled; });
    if (is_noted || std::ranges::all_of(known_.drives, is_here)) return;
    for (ClaimedDrive& drive : claim_.drives) drive.is_unreconciled = true;
  }

  Task<Result<void>> store_list() {
    DriveList& list = claim_.list;
    list.cluster = cluster_;
    list.node = node_;
    const auto is_claimed = [&list](const DriveId& id) {
      return std::ranges::any_of(list.drives,
                                 [&id](const KnownDrive& drive) { return drive.id == id; });
    };
    list.drives = in_use_;
    for (const ClaimedDrive& drive : claim_.drives) {
      if (drive.id != DriveId{})
        list.drives.push_back({drive.id, drive.at.place, drive.is_unreconciled, drive.pool});
    }
    for (const KnownDrive& drive : known_.lost) {
      if (!is_claimed(drive.id)) list.lost.push_back(drive);
    }
    for (const KnownDrive& drive : known_.drives) {
      if (is_claimed(drive.id)) continue;
      telemetry::log_error("marked a missing drive as lost",
                           {{"drive", name_of(drive.id)}, {"place", drive.place}});
      list.lost.push_back({drive.id, drive.place, false});
    }
    if (list.lost.size() > kLostMax)
      list.lost.erase(list.lost.begin(), list.lost.end() - static_cast<std::ptrdiff_t>(kLostMax));
    std::string text = encode_drive_list(list);
    if (text == stored_) co_return Result<void>{};
    const std::size_t slash = list_path_.rfind('/');
    if (slash != std::string::npos) {
      PREDA_CO_CHECK(co_await env_.files.create_directories(list_path_.substr(0, slash)));
    }
    co_return co_await write_file_durably(env_.files, list_path_, Buffer::take(std::move(text)));
  }

  Environment env_;
  ClusterId cluster_;
  NodeId node_;
  std::string list_path_;
  std::vector<KnownDrive> in_use_;
  bool has_list_ = false;  // there is one, even if it cannot be understood
  std::string stored_;
  DriveList known_;
  std::vector<Seen> seen_;
  DriveClaim claim_;
};

}  // namespace

Result<void> check_drive_owners(ClusterId cluster, NodeId node,
                                const std::vector<DriveIdentity>& found) {
  std::map<DriveId, std::string> places;
  for (const DriveIdentity& identity : found) {
    const auto refusal = [&identity](const std::string& why) {
      return make_error(
          ErrorCode::InvalidArgument,
          fmt::format("drive {}: drive {} {}", identity.place, name_of(identity.drive), why));
    };
    const bool has_owner = identity.cluster != ClusterId{};
    if (has_owner && identity.cluster != cluster)
      return refusal(
          fmt::format("belongs to cluster {}, not to this cluster ({}). Move the disk back to "
                      "that cluster, which may need its data",
                      to_hex(identity.cluster.span()), to_hex(cluster.span())));
    if (has_owner && identity.node != node)
      return refusal(
          fmt::format("belongs to node {:016x}, this is node {:016x}. Move the disk back to "
                      "that node, which may need its data",
                      identity.node.value(), node.value()));
    const auto [other, is_first] = places.try_emplace(identity.drive, identity.place);
    if (!is_first)
      return refusal(
          fmt::format("is also at {}: one of the two is a copy. Remove the copy; an empty "
                      "directory becomes a new drive",
                      other->second));
  }
  return {};
}

Task<Result<DriveClaim>> claim_drives(Environment env, ClusterId cluster, NodeId node,
                                      std::string list_path, std::vector<DrivePlace> places,
                                      std::vector<KnownDrive> in_use, bool has_copies) {
  Claim claim{env, cluster, node, std::move(list_path), std::move(in_use), has_copies};
  co_return co_await claim.run(std::move(places));
}

}  // namespace predastore::shard

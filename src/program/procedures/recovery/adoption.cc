#include "procedures/recovery/adoption.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <pwd.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <utility>

#include "base/host_port.h"
#include "base/text.h"
#include "cluster/members/members_file.h"
#include "cluster/members/stored_members.h"
#include "drives/drive_edit.h"
#include "drives/new_drive.h"
#include "env/config_files.h"
#include "model/rs_scheme.h"
#include "node/listen_address.h"
#include "procedures/config_edit.h"
#include "procedures/host_check.h"
#include "procedures/node_files.h"
#include "procedures/package.h"
#include "procedures/ranges.h"
#include "procedures/recovery/adopt_certificates.h"
#include "procedures/recovery/adopt_drives.h"
#include "procedures/recovery/adopt_files.h"
#include "procedures/start/newer_files.h"
#include "procedures/start/node_directory.h"
#include "procedures/start/start_checks.h"

namespace predastore::procedures {
namespace {

namespace fs = std::filesystem;

// Root, if the file is missing.
FileOwner owner_of_file(const std::string& path) {
  struct stat status{};
  return ::stat(path.c_str(), &status) == 0 ? FileOwner{status.st_uid, status.st_gid} : FileOwner{};
}

class AdoptionPlanner {
 public:
  explicit AdoptionPlanner(const AdoptionOptions& options) : options_(options) {}

  Result<Adoption> run() {
    PREDA_CHECK(find_drives());
    PREDA_TRY(path_, choose_config_file());
    files_.home = fs::path{path_}.parent_path();
    is_lost_ = is_lost_file(path_);
    is_interrupted_ = survey_.at(files_.home).names.contains(kAdoptionMark);
    PREDA_CHECK(load_configuration());
    const std::string original = text_;
    PREDA_TRY(NewerFiles newer, undo_rollback());
    if ((is_lost_ && !found_.drives.empty()) || !options_.drives.empty()) {
      PREDA_TRY(text_, with_found_drives(survey_, found_, text_, config_, path_));
    }
    PREDA_CHECK(parse());
    PREDA_CHECK(set_host());
    load_members(config_.data_dir);
    PREDA_CHECK(check_drives());
    PREDA_TRY(kit_, open_adopted_kit(options_, config_));
    if (const Result<void> added = add_certificates(); !added) {
      // A server in another container can read keys that this process cannot.
      if (check_not_running(survey_, config_)) return added.error();
      return make_error(added.error().code,
                        fmt::format("the server of node {} is running. Stop it first.\n{}",
                                    config_.node_name, added.error().detail));
    }
    files_.contents.merge(newer.others);  // a newly issued certificate wins
    plan_.is_needed = is_lost_ || is_interrupted_ || text_ != original || !files_.contents.empty();
    if (plan_.is_needed) {
      PREDA_CHECK(check_writable_now());
      PREDA_CHECK(add_other_files());
      PREDA_CHECK(add_keyring());
      choose_owner();
    }
    return finish();
  }

 private:
  Result<std::vector<std::string>> default_directories() const {
    const std::string file = options_.config_file.empty()
                                 ? options_.default_config_file
                                 : drives::absolute_path(options_.config_file);
    if (!is_lost_file(file)) {
      PREDA_TRY(const auto stored, drives::ConfigFile::load(file));
      std::vector<std::string> directories;
      for (const node::DriveEntry& drive : node::drives_of(stored.config))
        directories.push_back(drive.directory);
      return directories;
    }
    PREDA_TRY(const AdoptionVariable variable, options_.default_drives);
    if (!variable.text.empty() && file == options_.default_config_file)
      return expand_ranges(variable.text, shard::kDrivesMax);
    return std::vector<std::string>{
        file == kInstalledConfig ? kInstalledData : fs::path{file}.parent_path().string()};
  }

  Result<void> find_drives() {
    std::vector<std::string> directories;
    for (const std::string& pattern : options_.drives) {
      PREDA_TRY(const auto expanded, expand_ranges(pattern, shard::kDrivesMax));
      directories.insert(directories.end(), expanded.begin(), expanded.end());
    }
    if (directories.empty()) {
      PREDA_TRY(directories, default_directories());
    }
    for (std::string& directory : directories) directory = node_directory_in(directory);
    PREDA_TRY(found_, find_node(survey_, directories));
    if (found_.saved) saved_ = drives::decrypted(*found_.saved).contents;
    if (!options_.drives.empty() && found_.drives.empty() && found_.home.empty()) return no_drive();
    for (const std::string& directory : found_.named) {
      const DirectoryContents& contents = survey_.at(directory);
      if (!options_.drives.empty() && !contents.exists && contents.problem.empty())
        plan_.lines.push_back(directory + " does not exist");
    }
    return {};
  }

  Error no_drive() {
    for (const std::string& directory : found_.named) {
      const DirectoryContents& contents = survey_.at(directory);
      if (!contents.problem.empty()) return make_error(ErrorCode::Io, contents.problem);
      if (!contents.names.contains("drive.id")) continue;
      if (const auto text = load_text(directory + "/drive.id"); !text) return text.error();
    }
    return make_error(ErrorCode::NotFound,
                      fmt::format("found no drive with a readable drive.id in {}. Mount the data "
                                  "disks, and specify the directory of each",
                                  fmt::join(found_.named, ", ")));
  }

  Result<std::string> choose_config_file() {
    const auto file_in = [](const std::string& home) {
      return home + "/" + drives::kHomeConfigFile;
    };
    if (!options_.config_file.empty()) return drives::absolute_path(options_.config_file);
    const std::string& usual = options_.default_config_file;
    if (options_.drives.empty()) return usual;
    if (!found_.home.empty()) return file_in(found_.home);
    const auto stored = drives::ConfigFile::load(usual);
    if (stored && stored->config.node_id == found_.node) return usual;
    if (found_.saved && found_.saved->home == kInstalledDirectory) return usual;
    for (const std::string& directory : found_.named) {
      if (directory + "/data" == found_.data_dir) return file_in(directory);
    }
    if (!found_.saved) return usual;
    const std::string& home = found_.saved->home;
    if (std::ranges::count(found_.named, home) > 0 && !survey_.at(home).identity)
      return file_in(home);
    PREDA_TRY(const node::Config before, parse_startup_files(*found_.saved));
    for (const std::string& directory : found_.named) {
      const DirectoryContents& contents = survey_.at(directory);
      const bool is_free = (contents.exists && drives::is_unused(directory)) ||
                           contents.names.contains(kAdoptionMark);
      if (is_free && drives::is_home_on_data_disk(before) && !survey_.at(home).home_files)
        return file_in(directory);
    }
    // A drive must not direct root to a directory that the drive's owner cannot write.
    const uid_t user = owner_of_file(found_.saved_directory).user;
    if (!survey_.at(home).identity && (::geteuid() != 0 || owner_of_file(home).user == user))
      return file_in(home);
    return make_error(
        ErrorCode::InvalidArgument,
        fmt::format("the configuration was {}. Pass --config with that path or a new one",
                    file_in(home)));
  }

  Result<void> load_configuration() {
    if (!is_lost_) {
      PREDA_TRY(text_, load_text(path_));
      PREDA_CHECK(parse());
      if (found_.drives.empty() ||
          (config_.cluster_id == found_.cluster && config_.node_id == found_.node))
        return {};
      return make_error(
          ErrorCode::Conflict,
          fmt::format("{} belongs to another {} than {}. Check that the right disks are mounted. "
                      "If that configuration is unused, move its directory aside",
                      found_.drives.front(),
                      config_.cluster_id == found_.cluster ? "node" : "cluster", path_));
    }
    if (options_.backup) {
      PREDA_CHECK(use_backup(*options_.backup));
    } else if (found_.drives.empty()) {
      return no_drive();
    }
    if (!found_.saved) return generate_configuration();
    plan_.lines.push_back(
        fmt::format("{} is missing; {} has a copy", path_, found_.saved_directory));
    text_ = saved_.at(drives::kHomeConfigFile);
    PREDA_TRY(config_, parse_startup_files(*found_.saved));
    return {};
  }

  // Without drives, the machine becomes the member that had its address, or else the first voter.
  Result<void> use_backup(const BackedUpCluster& backup) {
    if (!found_.drives.empty()) {
      if (found_.cluster == backup.id) return {};
      return make_error(ErrorCode::InvalidArgument,
                        "the backup belongs to another cluster than " + found_.drives.front());
    }
    members_ = backup.members;
    std::ranges::sort(members_, {}, &node::NodeEntry::name);
    auto own = std::ranges::find_if(members_, [this](const node::NodeEntry& each) {
      return each.cluster_address.starts_with(url_host(options_.host) + ":");
    });
    if (own == members_.end()) own = std::ranges::find(members_, true, &node::NodeEntry::has_meta);
    if (own == members_.end()) return make_error(ErrorCode::Corruption, "the backup has no voter");
    own->has_meta = true;
    found_.cluster = backup.id;
    found_.node = own->id;
    plan_.lines.emplace_back("found no drive, and a backup has only the data of inline objects");
    return {};
  }

  Result<NewerFiles> undo_rollback() {
    if (is_lost_) return NewerFiles{};
    PREDA_TRY(NewerFiles newer, find_newer_files(survey_, text_, config_));
    if (newer.config_text != text_ || !newer.others.empty())
      plan_.lines.push_back(files_.home + " was rolled back; it is updated from the drives");
    text_ = newer.config_text;
    PREDA_CHECK(parse());
    return newer;
  }

  Result<void> generate_configuration() {
    NodeFiles files;
    if (path_ == kInstalledConfig) files.data_dir = kInstalledData;
    const std::string data_dir = found_.data_dir.empty()
                                     ? (fs::path{files_.home} / files.data_dir).string()
                                     : found_.data_dir;
    config_.cluster_id = files.cluster = found_.cluster;
    load_members(data_dir);
    PREDA_TRY(files.node, own_entry());
    files.others = members_;
    files.is_rs_automatic = true;
    files.region = "us-east-1";
    files.ca_pem = "";
    files.root_key = "";
    std::vector<std::string> paths = found_.drives;
    if (const shard::DriveMap* const map = survey_.newest_map(found_.node);
        map != nullptr && map->drives.size() > 1) {
      paths.clear();
      for (const auto& [path, id] : map->drives) paths.push_back(path);
    }
    if (paths != std::vector{data_dir + "/drives/0"}) {
      for (const std::string& path : paths) files.drives.push_back({path, {}});
    }
    for (node::DriveEntry& drive : files.drives) {
      if (const Pool pool = survey_.pool_of(drive, found_.node); !pool.is_default())
        drive.pool = pool;
    }
    text_ = config_text(files);
    plan_.lines.push_back(
        path_ + " is missing, and no drive has a copy: the node gets the default settings");
    plan_.next_steps.push_back(
        fmt::format("before you start the node, add your settings to {}, such as HTTPS, region, "
                    "scheme, audit log and Vault",
                    path_));
    return parse();
  }

  Result<node::NodeEntry> own_entry() {
    const auto own = std::ranges::find(members_, found_.node, &node::NodeEntry::id);
    if (own != members_.end()) return *own;
    if (options_.host.empty() || !options_.certificate_file.empty() || !members_.empty())
      return make_error(
          ErrorCode::InvalidArgument,
          fmt::format("the drives do not record the address of node {:016x}. If it was the only "
                      "node, pass --host ADDRESS. "
                      "Otherwise copy predastore.toml.members from another node to {}.members",
                      found_.node.value(), path_));
    node::NodeEntry entry = entry_at({url_host(options_.host)}, "n1");
    entry.id = found_.node;
    entry.has_meta = true;
    plan_.lines.emplace_back(
        "the drives name no other node: this one is configured as the only node");
    return entry;
  }

  // Any source may be outdated, so a node counts if one of them lists it.
  void load_members(const std::string& data_dir) {
    const auto add = [this](const std::vector<node::NodeEntry>& nodes) {
      for (const node::NodeEntry& each : nodes) {
        if (std::ranges::count(members_, each.id, &node::NodeEntry::id) == 0)
          members_.push_back(each);
      }
    };
    const auto local = load_text(path_ + ".members");
    if (is_lost_ || !local) {
      if (const auto stored = cluster::load_stored_members(data_dir)) add(*stored);
    }
    const auto saved = saved_.find(drives::kMembersFile);
    std::vector<std::string> lists{local ? *local : "", saved != saved_.end() ? saved->second : ""};
    for (const std::string& drive : found_.drives) {
      if (!is_lost_ || found_.saved) break;
      if (const auto text = load_text(drive + drives::kSavedDirectory + "/members"))
        lists.insert(lists.begin(), *text);
    }
    for (const std::string& text : lists) {
      const auto known = cluster::decode_known_members(as_bytes(text));
      if (!known || known->cluster != config_.cluster_id) continue;
      add(known->nodes);
      growth_ = known->growth;
    }
    if (members_.empty()) add(config_.nodes);
  }

  bool is_alone() const {
    return std::ranges::all_of(members_,
                               [this](const auto& each) { return each.id == config_.node_id; });
  }

  node::Config config_with_members() const {
    node::Config config = config_;
    std::erase_if(config.nodes, [this](const node::NodeEntry& each) {
      return each.id != config_.node_id &&
             std::ranges::count(members_, each.id, &node::NodeEntry::id) == 0;
    });
    for (const node::NodeEntry& each : members_) {
      if (std::ranges::count(config.nodes, each.id, &node::NodeEntry::id) == 0)
        config.nodes.push_back(each);
    }
    return config;
  }

  Result<void> set_host() {
    if (options_.host.empty()) return {};
    const std::string host = url_host(options_.host);
    if (!is_bare_host(options_.host) || is_wildcard_host(host))
      return make_error(ErrorCode::InvalidArgument,
                        fmt::format("--host: invalid host \"{}\". Use a name or an IP address of "
                                    "this machine, without scheme or port",
                                    options_.host));
    Result<void> usable = node::check_advertised_address(entry_at({host}, {}).cluster_address);
    if (!usable && usable.error().code != ErrorCode::Unavailable) return usable;
    PREDA_TRY(const HostPort bound, parse_host_port(config_.cluster_address));
    text_ = with_address(text_, config_, host, 0);
    // Ports that listen on all interfaces, or only behind a local proxy, keep doing so.
    for (const auto& [key, address] : {std::pair{"s3", config_.s3_address},
                                       {"cluster", config_.cluster_address},
                                       {"admin", config_.admin_address}}) {
      PREDA_TRY(const HostPort at, parse_host_port(address));
      const bool is_proxied = at.host.starts_with("127.") && at.host != bound.host;
      if (!is_wildcard_host(at.host) && !is_proxied) continue;
      set_config_string(text_, "[listen]", key, address);
      if (address == config_.s3_address && !config_.console.address.empty())
        set_config_string(text_, "[listen]", "console", config_.console.address);
    }
    return parse();
  }

  Result<void> check_drives() {
    const std::vector<node::DriveEntry> all = node::drives_of(config_);
    std::vector<std::string> missing;
    std::map<Pool, std::size_t> totals;
    std::map<Pool, std::size_t> absent;
    for (const node::DriveEntry& drive : all) {
      const Pool pool = survey_.pool_of(drive, config_.node_id);
      ++totals[pool];
      if (survey_.at(drive.directory).identity) continue;
      ++absent[pool];
      missing.push_back(drive.directory);
    }
    if (!is_lost_ || missing.empty() || found_.drives.empty()) return {};
    const std::string problem =
        fmt::format("found {} of {} drives; missing: {}", all.size() - missing.size(), all.size(),
                    fmt::join(missing, ", "));
    plan_.lines.push_back(problem);
    const auto is_tolerated = [&](const auto& pool) {
      const RsConfig rs = config_.is_rs_automatic ? automatic_rs(totals[pool.first]) : config_.rs;
      return is_alone() ? pool.second <= rs.parity_shards : missing.size() <= all.size() / 2;
    };
    std::erase_if(absent, is_tolerated);
    if (absent.empty() || options_.allows_missing_drives) return {};
    // With other nodes, the local metadata may be outdated.
    if (is_alone() && totals.size() > 1) {
      const Result<std::set<Pool>> used = find_used_pools(config_);
      const auto is_used = [&used](const auto& pool) { return used->contains(pool.first); };
      if (used && std::ranges::none_of(absent, is_used)) {
        for (const auto& [pool, count] : absent)
          plan_.lines.push_back(fmt::format("no object has data in the pool {}", pool.name()));
        return {};
      }
    }
    return make_error(
        ErrorCode::Conflict,
        "too few drives: " + problem +
            ". Mount and specify the others. If they are lost, add --allow-missing-drives; objects "
            "with too few shards are then unreadable");
  }

  Result<void> add_certificates() {
    const node::Config config = config_with_members();
    PREDA_TRY(AdoptedCertificates certificates,
              plan_certificates(options_, {config, kit_, saved_, is_alone(), is_interrupted_}));
    plan_.obstacle = std::move(certificates.obstacle);
    std::ranges::move(certificates.lines, std::back_inserter(plan_.lines));
    std::ranges::move(certificates.next_steps, std::back_inserter(plan_.next_steps));
    plan_.can_reach_peers = !certificates.is_new_ca || is_alone();
    files_.contents = std::move(certificates.files);
    files_.obsolete = std::move(certificates.obsolete);
    if (files_.contents.empty()) return {};
    if (config_.ca_file != in_home("ca.pem")) set_config_string(text_, "[cluster]", "ca", "ca.pem");
    if (config_.certificate_file != in_home("node.pem"))
      set_config_string(text_, "[cluster]", "certificate", "node.pem");
    if (config_.key_file != in_home("node.key"))
      set_config_string(text_, "[cluster]", "key", "node.key");
    return parse();
  }

  Result<void> check_writable_now() {
    PREDA_CHECK(survey_.check(config_));
    PREDA_CHECK(check_not_running(survey_, config_));
    PREDA_CHECK(drives::check_fstab(files_.home));
    for (const std::string& point : survey_.absent_mounts(config_)) {
      if (drives::is_beneath(files_.home, point))
        return make_error(
            ErrorCode::Conflict,
            fmt::format("cannot write {}: nothing is mounted at {}. Mount a disk there", path_,
                        point));
      plan_.next_steps.push_back(
          fmt::format("mount a disk at {}: until then, the node writes nothing there", point));
    }
    if (drives::is_saved_config(path_))
      return make_error(ErrorCode::InvalidArgument,
                        path_ + " is the copy on a drive. Specify the drives instead of --config");
    const auto present = load_text(in_home("node.pem"));
    const auto holder = crypto::node_of_certificate(present ? *present : "");
    if (holder && *holder != config_.node_id)
      return make_error(
          ErrorCode::Conflict,
          files_.home + " has the keys of another node. Move them aside, or pass --config");
    return {};
  }

  Result<void> add_other_files() {
    // Without a members file, a node with empty storage would found the cluster again.
    const std::string members = fs::path{path_}.filename().string() + ".members";
    if (is_lost_ || (!found_.drives.empty() && is_lost_file(in_home(members)))) {
      files_.contents[members] =
          cluster::encode_known_members({config_.cluster_id, growth_, members_});
    }
    for (const char* const name : {"root_key.toml", "s3.pem", "s3.key"}) {
      if (is_lost_ && saved_.contains(name) && is_lost_file(in_home(name)))
        files_.contents[name] = saved_.at(name);
    }
    const auto stays_lost = [this](const std::string& file) {
      const std::string name = fs::path{file}.filename();
      return !file.empty() && is_lost_file(file) &&
             !(file == in_home(name) && files_.contents.contains(name));
    };
    // The metadata has the access keys.
    if (stays_lost(config_.root_key_file)) set_config_string(text_, "[s3]", "root_key_file", "");
    for (const std::string& file :
         {config_.s3_tls_certificate_file, config_.s3_tls_key_file, config_.keyring_file,
          config_.vault.token_file, config_.vault.ca_file, config_.audit.webhook_token_file,
          config_.console.oidc_client_secret_file}) {
      if (stays_lost(file))
        plan_.next_steps.push_back(fmt::format(
            "before you start the node, provide {}, which the drives do not have", file));
    }
    PREDA_TRY(const HostPort at, parse_host_port(config_.cluster_address));
    if (is_foreign_host(at.host))
      plan_.next_steps.push_back(fmt::format(
          "assign {} to this machine, or repeat the command with --host ADDRESS", at.host));
    return parse();
  }

  Result<void> add_keyring() {
    PREDA_TRY(AdoptedKeys keys, plan_key_files(options_, config_, kit_));
    files_.contents.merge(keys.files);
    std::ranges::move(keys.next_steps, std::back_inserter(plan_.next_steps));
    return {};
  }

  // A new system may assign another id to the package's user.
  void choose_owner() {
    FileOwner& owner = files_.owner;
    owner = owner_of_file(files_.home);
    const bool is_package = files_.home == kInstalledDirectory;
    const passwd* const service =
        is_package && owner.user == 0 ? ::getpwnam("predastore") : nullptr;
    if (service != nullptr) owner = {service->pw_uid, service->pw_gid};
    for (const std::string& drive : found_.drives) {
      const FileOwner previous = owner_of_file(drive + "/drive.id");
      if (!is_package || owner.user == 0) owner = previous;
      if (previous.user == owner.user) continue;
      files_.previous_user = previous.user;
      files_.reowned.push_back(drive);
    }
    if (files_.reowned.empty()) return;
    const DirectoryContents& data = survey_.at(config_.data_dir);
    if (data.names.contains("drives.list")) files_.reowned.push_back(data.path);
    plan_.lines.push_back(fmt::format("the owner of the data changes from user {} to user {}",
                                      files_.previous_user, owner.user));
  }

  Result<Adoption> finish() {
    plan_.config_file = path_;
    plan_.config = config_;
    if (!plan_.is_needed) return std::move(plan_);
    std::vector<std::string> paths;
    for (const node::DriveEntry& drive : node::drives_of(config_)) paths.push_back(drive.directory);
    plan_.lines.insert(plan_.lines.begin(),
                       fmt::format("node {} of cluster {} is configured at {} with the drives {}",
                                   config_.node_name, to_hex(config_.cluster_id.span()),
                                   config_.cluster_address, fmt::join(paths, ", ")));
    plan_.config = config_with_members();
    PREDA_CHECK(preview("ca.pem", plan_.config.ca_file));
    PREDA_CHECK(preview("node.pem", plan_.config.certificate_file));
    PREDA_CHECK(preview("node.key", plan_.config.key_file));
    files_.config = config_;
    files_.config_text = text_;
    plan_.files = std::make_shared<AdoptionFiles>(std::move(files_));
    return std::move(plan_);
  }

  // Lets an inspection read a file that adopt() has not written yet.
  Result<void> preview(const char* name, std::string& path) {
    if (!files_.contents.contains(name)) return {};
    const std::string& text = files_.contents.at(name);
    const int file = files_.previews.emplace_back(::memfd_create(name, MFD_CLOEXEC)).get();
    if (file < 0 || ::write(file, text.data(), text.size()) != std::ssize(text))
      return predastore::error_of(errno, "create a file in memory");
    path = fmt::format("/proc/self/fd/{}", file);
    return {};
  }

  Result<void> parse() {
    PREDA_TRY(auto file, drives::ConfigFile::parse(text_, path_));
    config_ = std::move(file.config);
    return {};
  }
  std::string in_home(const std::string& name) const { return files_.home + "/" + name; }

  const AdoptionOptions& options_;
  DriveSurvey survey_;
  FoundNode found_;
  AdoptedKit kit_;
  std::map<std::string, std::string> saved_;
  std::string path_;
  std::string text_;
  node::Config config_;
  std::vector<node::NodeEntry> members_;
  cluster::GrowthMark growth_;
  bool is_lost_ = false;  // the configuration file
  bool is_interrupted_ = false;
  AdoptionFiles files_;
  Adoption plan_;
};

}  // namespace

Result<Adoption> plan_adoption(const AdoptionOptions& options) {
  return AdoptionPlanner{options}.run();
}

Result<void> adopt(const Adoption& adoption) {
  if (!adoption.is_needed) return {};
  if (adoption.obstacle) return *adoption.obstacle;
  DriveSurvey survey;
  PREDA_CHECK(check_not_running(survey, adoption.files->config));
  return write_adoption(host_files(), *adoption.files);
}

}  // namespace predastore::procedures

#include "node/process_setup.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <utility>

#include "config/surroundings.h"
#include "digest/hash.h"
#include "drives/saved_files.h"
#include "env/memory_limit.h"
#include "env/transfer_arena.h"
#include "node/metadata_budget.h"
#include "telemetry/log.h"

// Of jemalloc; null in programs without it.
extern "C" [[gnu::weak]] int mallctl(const char* name, void* old_value, std::size_t* old_size,
                                     void* new_value, std::size_t new_size);

namespace predastore::node {

namespace {

constexpr Duration kLoopHeldUpMax = 5ms;

// Bodies are hashed on a quarter of the cores at most.
std::size_t hash_batches() {
  return static_cast<std::size_t>(std::max(4L, ::sysconf(_SC_NPROCESSORS_ONLN))) / 4;
}

// Two processes with one of these cannot be alive at the same time: the machine, its network and
// what is bound there. 0: not known, as where /proc is not mounted.
std::uint64_t place_of(const std::string& address) {
  std::ifstream boot_id("/proc/sys/kernel/random/boot_id");
  std::string machine;
  std::array<char, 64> network{};
  if (!std::getline(boot_id, machine) ||
      ::readlink("/proc/self/ns/net", network.data(), network.size() - 1) <= 0)
    return 0;
  const std::string digest =
      digest::sha256(fmt::format("{} {} {}", machine, network.data(), address));
  std::uint64_t place = 0;
  std::memcpy(&place, digest.data(), sizeof(place));
  return place;
}

Result<std::optional<access::AccessKey>> root_key_of(const Config& config) {
  std::optional<access::AccessKey> first;
  PREDA_TRY(const std::optional<RootKey> key, first_key_of(config));
  if (!key) return first;
  if (!access::is_access_key_id(key->access_key_id))
    return make_error(
        ErrorCode::InvalidArgument,
        config.root_key_file + ": access_key_id must have 3 to 128 letters, digits and _ . @ + -");
  first = access::AccessKey{key->access_key_id, crypto::Secret{key->secret_access_key}, true};
  return first;
}

// The operator maintains a keyring that the server could not replace, or that lacks the owner's
// write permission. A link to such a file is followed at each read, because its target may change.
void resolve_keyring(NodeOptions& options) {
  const std::string path = options.keyring_path;
  struct stat status{};
  const std::string target = drives::resolved_path(path);
  const std::string directory = std::filesystem::path{target}.parent_path().string();
  options.is_keyring_read_only =
      ::stat(path.c_str(), &status) == 0 &&
      ((status.st_mode & S_IWUSR) == 0 || ::access(target.c_str(), W_OK) != 0 ||
       ::access(directory.c_str(), W_OK) != 0);
  options.keyring_path = options.is_keyring_read_only ? drives::absolute_path(path) : target;
}

// Next to the configuration, or in the data directory if the server cannot write there.
void prefer_writable_sealing_path(std::vector<std::string>& paths) {
  const std::filesystem::path home = std::filesystem::path{paths.front()}.parent_path();
  if (::access(home.c_str(), W_OK) != 0) std::ranges::reverse(paths);
}

// A node that is started with another kms.keyring must still find the keys at the earlier paths.
std::vector<std::string> remember_keyring(const Config& config) {
  const std::string list = drives::absolute_path(default_keyring_path(config.path)) + ".paths";
  auto former = drives::remember_path(
      list, config.keyring_file.empty() ? "" : drives::absolute_path(config.keyring_file));
  if (former) return *std::move(former);
  telemetry::log_warn("failed to record the keyring's path; copy the keyring before you change it",
                      {{"error", former.error().detail}});
  return {};
}

// Says what held up the event loop, and with it all other requests.
class LongWork {
 public:
  explicit LongWork(Clock& clock) : clock_(clock) {}
  void operator()(Duration took, std::string_view what) {
    ++count_;
    const Instant now = clock_.now();
    if (now < again_at_) return;
    again_at_ = now + 10s;
    telemetry::log_warn(
        "the event loop stalled",
        {{"by", what.empty() ? std::string_view{"unknown work"} : what},
         {"took_us", std::chrono::duration_cast<std::chrono::microseconds>(took).count()},
         {"times", std::exchange(count_, 0)}});
  }

 private:
  Clock& clock_;
  Instant again_at_{};
  std::uint64_t count_ = 0;  // since the last line
};

// Whichever is chosen is said once: where io_uring is refused (a container's filter, a sysctl, an
// old kernel) the cause is to be found.
Result<void> choose_io(ProductionHost& host, const std::string& wanted) {
  IoBackend backend = IoBackend::automatic;
  if (wanted == "io_uring") backend = IoBackend::io_uring;
  if (wanted == "threads") backend = IoBackend::threads;
  PREDA_TRY(const auto choice, host.choose_io(backend));
  const std::string_view name =
      choice.backend == IoBackend::io_uring ? std::string_view{"io_uring"} : "threads";
  if (choice.reason.empty()) {
    telemetry::log_info("selected the file backend", {{"backend", name}});
  } else {
    telemetry::log_info("selected the file backend",
                        {{"backend", name}, {"reason", choice.reason}});
  }
  return {};
}

void release_idle_buffers(Clock& clock) {
  constexpr Duration kInterval = 10s;
  process_arena().release_idle();
  clock.call_at(clock.now() + kInterval, [&clock] { release_idle_buffers(clock); });
}

constexpr std::size_t kBlockingThreadsMin = 8;

// The allocator starts with four arenas (bin/main.cc). More loops would contend for their locks.
std::size_t dedicated_arenas(const Config& config) {
  return config.threads > 4 ? config.threads - 1 : 0;
}

void use_dedicated_arena() {
  unsigned arena = 0;
  std::size_t size = sizeof arena;
  if (mallctl != nullptr && mallctl("arenas.create", &arena, &size, nullptr, 0) == 0)
    (void)mallctl("thread.arena", nullptr, nullptr, &arena, size);
}

}  // namespace

std::size_t blocking_threads(const Config& config) {
  return std::max<std::size_t>(kBlockingThreadsMin, config.threads);
}

// Those of the host, of RocksDB and of the allocator, with a few to spare.
std::size_t threads_needed(const Config& config) {
  const std::size_t drives = drives_of(config).size();
  const std::size_t for_copies = config.metadata.copies != 1 && drives > 2 ? 6 * (drives + 1) : 0;
  return 40 + blocking_threads(config) + dedicated_arenas(config) + 10 * drives + for_copies +
         config.threads - 1;
}

// Connections get what storage does not need.
Result<FileShares> share_open_files(const Config& config) {
  const std::size_t ports = website_address_of(config).empty() ? 1 : 2;
  const std::size_t file_limit = raise_file_limit();
  const std::size_t wanted = config.limits.connections_max != 0
                                 ? ports * config.limits.connections_max
                                 : automatic_connections(file_limit, memory_limit_bytes(), ports);
  PREDA_TRY(const FileShares shares,
            share_files(file_limit, drives_of(config).size(), wanted, config.threads));
  if (shares.s3_connections < wanted)
    telemetry::log_warn("reduced the S3 connection limit because the open file limit is low",
                        {{"open_files", shares.limit},
                         {"connections", shares.s3_connections},
                         {"configured", wanted}});
  return shares;
}

Result<void> prepare_host(ProductionHost& host, const Config& config) {
  PREDA_CHECK(choose_io(host, config.io_backend));
  release_idle_buffers(host.loop.clock());
  host.loop.report_longer_than(kLoopHeldUpMax, LongWork{host.loop.clock()});
  return {};
}

LoopThreads start_other_loops(ProductionHost& host, const Config& config) {
  return LoopThreads{config.threads - 1, kLoopHeldUpMax, LongWork{host.loop.clock()},
                     dedicated_arenas(config) > 0 ? &use_dedicated_arena : nullptr};
}

cluster::Presence process_presence(const std::string& cluster_address) {
  cluster::Presence presence;
  presence.place = place_of(cluster_address);
  std::array<char, 256> host{};
  (void)::gethostname(host.data(), host.size() - 1);
  presence.where = fmt::format("{}, {}, process {}", host.data(), cluster_address, ::getpid());
  return presence;
}

Result<void> adapt_to_machine(NodeOptions& options) {
  const Config& config = options.config;
  options.memory_limit_bytes = memory_limit_bytes();
  options.hash_batches_max = hash_batches();
  resolve_keyring(options);
  prefer_writable_sealing_path(options.sealing_paths);
  options.former_keyring_paths = remember_keyring(config);
  PREDA_TRY(options.root_key, root_key_of(config));
  return {};
}

void limit_stores(NodeOptions& options, const FileShares& files) {
  const MetadataBudget budget = metadata_budget(memory_limit_bytes(), files);
  options.open_metadata_kv = [open = options.open_kv, budget](kv::RocksOptions rocks) {
    rocks.cache_bytes = budget.cache_bytes;
    rocks.open_files_max = static_cast<int>(budget.open_tables);
    return open(std::move(rocks));
  };
  options.open_kv = [open = std::move(options.open_kv), files](kv::RocksOptions rocks) {
    rocks.open_files_max = static_cast<int>(files.tables);
    return open(std::move(rocks));
  };
}

}  // namespace predastore::node

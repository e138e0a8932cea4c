#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/codec.h"
#include "env/sync.h"
#include "env/testing/fakes.h"
#include "net/memory_transport.h"
#include "raft/copies/copy_choice.h"
#include "raft/replica.h"

namespace predastore::raft::testing {

// /a/… to /f/… are drives of their own. All of them stop at one operation when the machine
// loses its power; each may be taken away.
class TestDrives final : public FileSystem {
 public:
  struct Drive {
    fakes::TestDisk disk;
    fakes::TestFiles files{disk};
    bool is_gone = false;
    std::function<bool()> fails;  // decides for each operation; may be empty
  };

  TestDrives() {
    for (auto& drive : drives_) {
      drive = std::make_unique<Drive>();
      drive->disk.fault = [this, raw = drive.get()](std::string_view operation,
                                                    const std::string&) -> Result<void> {
        if (operation != "read") ++operation_count;
        if (operation_count > crash_at && on_crash) std::exchange(on_crash, nullptr)();
        if (raw->fails && raw->fails()) return make_error(ErrorCode::Io, "injected error");
        if (raw->is_gone || operation_count > crash_at) return make_error(ErrorCode::Io, "gone");
        return {};
      };
    }
  }
  Drive& at(char name) { return *drives_.at(static_cast<std::size_t>(name - 'a')); }
  void lose_power(Random& random) {
    crash_at = ~std::uint64_t{0};
    for (const auto& drive : drives_) {
      if (!drive->is_gone) drive->disk.lose_power(random);
    }
  }
  // Another drive, with nothing on it.
  void replace(char name) {
    at(name).disk.live_names.clear();
    at(name).disk.durable_names.clear();
    at(name).is_gone = false;
  }
  // The files of a drive, by their path below its mount point.
  using Image = std::map<std::string, std::string>;
  Image image_of(char name) {
    Image image;
    for (const auto& [path, inode] : at(name).disk.live_names) image[path.substr(2)] = inode->live;
    return image;
  }
  std::vector<Image> images() {
    std::vector<Image> all;
    for (char name = 'a'; name <= 'f'; ++name) all.push_back(image_of(name));
    return all;
  }
  void restore(char name, const Image& image) {
    replace(name);
    fakes::TestDisk& disk = at(name).disk;
    for (const auto& [path, bytes] : image) {
      const auto inode = std::make_shared<fakes::TestDisk::Inode>();
      inode->live = inode->durable = bytes;
      disk.live_names[std::string{'/', name} + path] = inode;
    }
    disk.durable_names = disk.live_names;
  }
  // Changes a byte in every file whose path ends with `suffix`. Returns the number of files.
  int damage(char name, const std::string& suffix, std::size_t offset = 10) {
    int count = 0;
    for (const auto& [path, inode] : at(name).disk.live_names) {
      if (!path.ends_with(suffix) || inode->live.size() <= offset) continue;
      ++inode->live[offset];
      inode->durable = inode->live;
      ++count;
    }
    return count;
  }

  Task<Result<std::shared_ptr<File>>> open(std::string path, FileMode mode) override {
    return on_drive(&fakes::TestFiles::open, std::move(path), mode);
  }
  // The name of a directory changes at once, as in a journal.
  Task<Result<void>> rename(std::string from, std::string to) override {
    PREDA_CO_CHECK(check(from));
    fakes::TestDisk& disk = at(from[1]).disk;
    const bool is_file = disk.live_names.contains(from);
    fakes::TestFiles& files = at(from[1]).files;
    PREDA_CO_CHECK(co_await files.rename(from, to));
    if (is_file) co_return Result<void>{};
    std::vector<std::string> inside;
    for (const auto& [name, inode] : disk.durable_names) {
      if (name.starts_with(from + "/")) inside.push_back(name);
    }
    for (const std::string& name : inside)
      disk.durable_names[to + name.substr(from.size())] = disk.durable_names.extract(name).mapped();
    co_return Result<void>{};
  }
  Task<Result<void>> remove(std::string path) override {
    return on_drive(&fakes::TestFiles::remove, std::move(path));
  }
  Task<Result<void>> remove_tree(std::string path) override {
    return on_drive(&fakes::TestFiles::remove_tree, std::move(path));
  }
  Task<Result<std::vector<std::string>>> list(std::string directory) override {
    return on_drive(&fakes::TestFiles::list, std::move(directory));
  }
  Task<Result<void>> create_directories(std::string path) override {
    PREDA_CO_CHECK(check(path));
    co_return Result<void>{};
  }
  Task<Result<void>> sync_directory(std::string directory) override {
    return on_drive(&fakes::TestFiles::sync_directory, std::move(directory));
  }
  Task<Result<SpaceInfo>> space(std::string path) override {
    return on_drive(&fakes::TestFiles::space, std::move(path));
  }

  std::uint64_t operation_count = 0;
  std::uint64_t crash_at = ~std::uint64_t{0};
  std::function<void()> on_crash;  // called once, before the first operation fails

 private:
  Result<void> check(const std::string& path) {
    if (at(path[1]).is_gone) return make_error(ErrorCode::Io, path + " is gone");
    return {};
  }

  // A call of the files of the drive on which `path` is.
  template <class T, class... More>
  Task<T> on_drive(Task<T> (fakes::TestFiles::*call)(std::string, More...), std::string path,
                   More... more) {
    PREDA_CO_CHECK(check(path));
    fakes::TestFiles& files = at(path[1]).files;
    co_return co_await (files.*call)(std::move(path), std::move(more)...);
  }

  std::array<std::unique_ptr<Drive>, 6> drives_;
};

// Remembers what it was given. After a restart it has what was flushed last.
class StateOnDisk final : public StateMachine {
 public:
  StateOnDisk(FileSystem& files, std::string directory)
      : files_(files), directory_(std::move(directory)) {}

  Task<Result<void>> open() {
    PREDA_CO_TRY(const auto ready, co_await files_.list(directory_ + ".ready"));
    if (!ready.empty()) {
      PREDA_CO_CHECK(co_await files_.remove_tree(directory_));
      PREDA_CO_CHECK(co_await files_.rename(directory_ + ".ready", directory_));
      PREDA_CO_CHECK(co_await files_.sync_directory(directory_));
    }
    const auto bytes = co_await read_file(files_, directory_ + "/entries", 1u << 30);
    if (!bytes && bytes.error().code == ErrorCode::NotFound) co_return Result<void>{};
    if (!bytes) co_return bytes.error();
    for (Decoder in{*bytes}; !in.finished();) {
      CommittedEntry entry;
      entry.index = in.le<std::uint64_t>();
      entry.term = in.le<std::uint64_t>();
      entry.command = in.string();
      if (!in.ok()) co_return make_error(ErrorCode::Corruption, "a torn state");
      live.push_back(std::move(entry));
    }
    durable_ = applied_index();
    co_return Result<void>{};
  }
  Task<Result<void>> flush() {
    const std::uint64_t index = applied_index();
    PREDA_CO_CHECK(co_await write_file_durably(files_, directory_ + "/entries", content()));
    durable_ = index;
    co_return Result<void>{};
  }
  Task<Result<std::vector<std::string>>> apply(std::vector<CommittedEntry> entries) override {
    std::vector<std::string> answers;
    for (CommittedEntry& entry : entries) {
      answers.push_back("done");
      if (entry.index > applied_index()) live.push_back(std::move(entry));
    }
    co_return answers;
  }
  std::uint64_t applied_index() const override { return live.empty() ? 0 : live.back().index; }
  std::uint64_t durable_index() const override { return durable_; }
  Task<Result<StatePoint>> checkpoint(std::string directory) override {
    if (live.empty()) co_return make_error(ErrorCode::Unavailable, "there is nothing yet");
    const StatePoint point{live.back().index, live.back().term};
    PREDA_CO_CHECK(co_await write_file_durably(files_, directory + "/entries", content()));
    co_return point;
  }
  bool has(const std::string& command) const {
    return std::ranges::find(live, command, &CommittedEntry::command) != live.end();
  }

  std::vector<CommittedEntry> live;

 private:
  Buffer content() const {
    Encoder out;
    for (const CommittedEntry& entry : live)
      out.le(entry.index).le(entry.term).string(entry.command);
    return Buffer::take(std::move(out).take());
  }

  FileSystem& files_;
  std::string directory_;
  std::uint64_t durable_ = 0;
};

// A node that alone has the metadata, with its data directory on the first of its drives.
class OneNode {
 public:
  explicit OneNode(std::uint64_t seed = 1) : world(seed) {
    network = std::make_unique<net::MemoryNetwork>(world.env(drives));
  }
  ~OneNode() {
    stop();
    world.settle();
  }

  Result<void> start() {
    const Environment env = world.env(drives);
    const auto drive = [env](const std::string& place) {
      return std::make_shared<CopyDrive>(env, place, nullptr);
    };
    CopySearch search;
    search.node = NodeId{1};
    search.home = drive("/a/data");
    for (const char name : configured) search.drives.push_back(drive(place_of(name)));
    search.is_disabled = wanted == 1;
    search.copies.open_drive = drive;
    search.copies.drive_marker_file = drive_marker_file;
    search.copies.verify_file = verify_file;
    search.copies.scrub_period = 60s;
    search.copies.retry_after = retry_after;
    search.copies.on_diverged = [this](const std::string&) { has_diverged = true; };
    search.copies.log_file_bytes = 16384;
    search.copies.log_bytes = log_bytes;
    search.copies.on_left = [this](const std::string&) { has_left = true; };
    search.is_decided = is_decided;
    search.is_home_replaced = is_home_replaced;
    has_left = false;
    auto chosen = world.run(choose_copy(env, std::move(search)));
    if (!chosen) return chosen.error();
    data_dir = chosen->data_dir;
    copies = std::move(chosen->copies);
    const Result<void> opened = open(env);
    if (!opened) stop();
    if (copies != nullptr) copies->follow([this] { return plan(); });
    return opened;
  }
  static std::string place_of(char name) { return std::string{'/', name} + "/drive"; }
  CopyPlan plan() const {
    CopyPlan made;
    made.wanted = configured.size() < kCopyDrivesMin ? 1 : wanted;
    for (const char name : configured) {
      PlannedDrive& drive = made.drives.emplace_back();
      drive.place = place_of(name);
      drive.is_leaving = draining.find(name) != std::string::npos;
      drive.is_preferred = slow.find(name) == std::string::npos;
      drive.holds_active_copy = data_dir[1] == name;
    }
    return made;
  }
  Result<void> change_drives(std::string names) {
    configured = std::move(names);
    return world.run(copies->apply_drive_changes());
  }
  // One that knows nothing of copies.
  Result<void> start_older_build() {
    data_dir = "/a/data";
    return open(world.env(drives));
  }
  // The same process goes on from its files.
  Result<void> reopen() {
    stop_replica();
    return open(world.env(drives));
  }
  void stop_replica() {
    if (replica != nullptr) {
      ASSERT_TRUE(world.run(end()));
      world.settle();
    }
    replica.reset();
    tasks.reset();
    server.reset();
    client.reset();
    transport.reset();
  }
  void stop() {
    stop_replica();
    if (copies != nullptr) {
      ASSERT_TRUE(world.run(close()));
    }
    copies.reset();
    machine.reset();
  }
  void crash() {
    drives.crash_at = drives.operation_count;
    stop();
    drives.lose_power(world.random);
  }

  bool propose(const std::string& command, Duration timeout = 20s) {
    const auto answer = world.run(replica->propose(command, world.clock.now() + timeout));
    if (answer) acknowledged.push_back(command);
    return answer.has_value();
  }
  bool await_leader() {
    return world.run_until([this] { return replica->status().role == ReplicaRole::leader; }, 30s);
  }
  // Commands that nobody had before.
  void propose_some(int count, std::size_t size_bytes = 10) {
    ASSERT_TRUE(await_leader());
    for (int i = 0; i < count; ++i)
      ASSERT_TRUE(propose(std::to_string(++last_command) + std::string(size_bytes, 'x')));
  }
  bool await_copies(std::size_t count) {
    return world.run_until([&] { return copies->status().whole == count; }, 300s);
  }
  bool await_spare(std::size_t count) {
    return world.run_until([&] { return copies->status().drives_to_spare >= count; }, 300s);
  }
  void expect_all() const {
    for (const std::string& command : acknowledged)
      ASSERT_TRUE(machine->has(command)) << command.substr(0, 10) << " is missing in " << data_dir;
  }
  bool await_all() {
    return world.run_until(
        [this] {
          return replica->status().role == ReplicaRole::leader &&
                 replica->status().applied_index >= replica->status().commit_index;
        },
        60s);
  }

  fakes::TestWorld world;
  TestDrives drives;
  std::unique_ptr<net::MemoryNetwork> network;
  std::size_t wanted = 2;
  std::string configured = "abc";  // the names of the node's drives
  std::string draining;
  std::string slow;  // the drives of another pool
  std::string drive_marker_file;
  std::function<Result<void>(const std::string& path)> verify_file;
  Duration retry_after = 60s;
  std::uint64_t log_bytes = 64u << 10;
  bool is_decided = false;
  bool is_home_replaced = false;
  std::vector<NodeId> voters{NodeId{1}};
  std::string data_dir;
  std::vector<std::string> acknowledged;
  int last_command = 0;
  bool has_left = false;
  bool has_diverged = false;
  std::unique_ptr<Copies> copies;
  std::unique_ptr<StateOnDisk> machine;
  std::unique_ptr<net::Transport> transport;
  std::unique_ptr<rpc::Server> server;
  std::unique_ptr<rpc::Client> client;
  std::unique_ptr<Replica> replica;
  std::unique_ptr<TaskGroup> tasks;

 private:
  Result<void> open(Environment env) {
    machine = std::make_unique<StateOnDisk>(drives, data_dir + "/meta/state");
    PREDA_CHECK(world.run(machine->open()));
    transport = network->endpoint(NodeId{1});
    server = std::make_unique<rpc::Server>(env, *transport);
    client = std::make_unique<rpc::Client>(env, *transport);
    ReplicaOptions options;
    options.directory = data_dir + "/meta/raft";
    options.self = NodeId{1};
    options.voters = voters;
    options.log_file_bytes = 16384;
    options.log_bytes_max = 65536;
    options.copies = copies.get();
    PREDA_TRY(replica, world.run(open_replica(env, options, *server, *client, *machine)));
    tasks = std::make_unique<TaskGroup>(world.loop.get_executor(), world.clock);
    tasks->spawn(server->run());
    tasks->spawn(replica->run());
    return {};
  }
  Task<Result<void>> end() {
    co_await replica->stop();
    co_await transport->stop();
    co_return co_await tasks->join();
  }
  Task<Result<void>> close() {
    co_await copies->close();
    co_return Result<void>{};
  }
};

}  // namespace predastore::raft::testing

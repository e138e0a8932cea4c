#include "repair/drives/shard_moves.h"

#include <algorithm>

#include "chunk/shard_drives.h"
#include "meta/client/requests.h"
#include "repair/maintenance/own_shards.h"

namespace predastore::repair {
namespace {

constexpr Duration kCallTimeout = 30s;
// Longer than a proposal may be under way.
constexpr Duration kSettleAfter = 10s;
constexpr Duration kLookAgainAfter = 60s;
constexpr std::size_t kOpenMax = 100'000;
constexpr std::size_t kPageSize = 1000;

RoleSet all_but(ShardRole role) {
  RoleSet roles{(std::uint32_t{1} << (kDataShardsMax + kParityShardsMax)) - 1};
  roles.remove(role);
  return roles;
}

bool is_unknown(const Error& error) {
  return error.code == ErrorCode::TimedOut || error.code == ErrorCode::Unavailable ||
         error.code == ErrorCode::Cancelled;
}

}  // namespace

ShardMoves::ShardMoves(Environment env, const StopSignal& stop, NodeId self, std::string note_path,
                       meta::MetaService& meta, shard::DriveSet& drives)
    : env_(env),
      stop_(stop),
      self_(self),
      note_path_(std::move(note_path)),
      meta_(meta),
      drives_(drives) {}

Instant ShardMoves::soon() const { return env_.clock.now() + kCallTimeout; }

Task<Result<void>> ShardMoves::begin() {
  if (is_noted_) co_return Result<void>{};
  PREDA_CO_CHECK(co_await write_file_durably(env_.files, note_path_,
                                             Buffer::copy_of("shards are being moved\n")));
  is_noted_ = true;
  co_return Result<void>{};
}

Task<ShardMoves::Outcome> ShardMoves::move(Order order) {
  PREDA_ASSERT(is_noted_);
  if (open_.size() >= kOpenMax) co_return Outcome::failed;
  const ShardRole role = order.shard.key.role;
  // Without a layout any other shard of the chunk may be one that has to be apart.
  const RoleSet apart = order.layout ? chunk::others_on(*order.layout, self_, role) : all_but(role);
  Outcome outcome = Outcome::homeless;
  const auto taker = co_await copy(order, apart, &outcome);
  if (!taker) co_return outcome;
  const bool names_drives = order.layout && !apart.empty();
  co_return co_await finish(std::move(order), *taker, names_drives);
}

// `order` and `outcome` are the caller's, who waits for this.
Task<std::optional<DriveId>> ShardMoves::copy(const Order& order, RoleSet apart, Outcome* outcome) {
  const ShardKey key = order.shard.key;
  const WriteId write_id = order.shard.stamp.write_id;
  for (const DriveId& to : order.to) {
    const auto copied = co_await drives_.copy(key, write_id, order.from, to, apart, soon());
    if (copied) co_return to;
    const ErrorCode code = copied.error().code;
    if (code == ErrorCode::Unavailable || code == ErrorCode::NoSpace) continue;  // the next one
    *outcome = code == ErrorCode::NotFound ? Outcome::gone : Outcome::failed;
    if (code == ErrorCode::Corruption) *outcome = Outcome::damaged;
    // The copy may be complete all the same.
    if (code == ErrorCode::TimedOut) open_[{key, write_id}] = env_.clock.now() + kSettleAfter;
    co_return std::nullopt;
  }
  co_return std::nullopt;
}

Task<ShardMoves::Outcome> ShardMoves::finish(Order order, DriveId to, bool names_drives) {
  const Moved moved{order.shard.key, order.shard.stamp.write_id};
  const bool is_named = order.layout.has_value();
  const auto marked = co_await raise_mark(to, is_named);
  if (!marked) {
    open_[moved] = env_.clock.now() + kSettleAfter;
    co_return Outcome::failed;
  }
  if (names_drives) {
    const auto named =
        co_await name_drive(*std::move(order.layout), moved.first.role, to, order.write_epoch);
    if (!named) {
      open_[moved] = env_.clock.now() + (is_unknown(named.error()) ? kSettleAfter : Duration{});
      co_return named.error().code == ErrorCode::NotFound ? Outcome::gone : Outcome::failed;
    }
  }
  const auto dropped = co_await drives_.drop(moved.first, moved.second, order.from, soon());
  if (!dropped || !is_named) open_[moved] = env_.clock.now() + kSettleAfter;
  co_return dropped ? Outcome::moved : Outcome::failed;
}

// Without this mark, a rollback of the drive would lose the only copy unnoticed.
Task<Result<void>> ShardMoves::raise_mark(DriveId drive, bool has_layout) {
  meta::pb::RaiseDriveMark command;
  for (const DriveRun& run : drives_.runs()) {
    if (run.has_ended || run.drive != shard::short_id(drive)) continue;
    command.set_run(run.run.value());
    command.set_sequence(run.sequence.value());
  }
  if (command.run() == 0) co_return make_error(ErrorCode::Unavailable, "the drive is offline");
  command.set_node(self_.value());
  command.set_has_layout(has_layout);
  co_return co_await meta_.submit(std::move(command), soon());
}

// Conflict: the layout has changed since it was read. NotFound: the chunk was deleted.
Task<Result<void>> ShardMoves::name_drive(ChunkLayout layout, ShardRole role, DriveId drive,
                                          WriteEpoch now) {
  meta::SwapLayout swap;
  swap.layout = std::move(layout);
  swap.layout.generation = next(swap.layout.generation);
  swap.layout.places[role.value()].drive = shard::short_id(drive);
  swap.write_epoch = now;
  co_return co_await meta_.swap_layout(std::move(swap), soon());
}

Task<Result<void>> ShardMoves::settle() {
  if (is_first_look_) {
    const auto note = co_await read_file(env_.files, note_path_, kPageSize);
    if (!note && note.error().code != ErrorCode::NotFound) co_return note.error();
    is_first_look_ = false;
    is_noted_ = is_look_owed_ = note.has_value();
  }
  if (is_look_owed_) {
    PREDA_CO_CHECK(co_await look_at_all());
    is_look_owed_ = false;
  }
  std::vector<Moved> due;
  for (const auto& [moved, at] : open_) {
    if (at <= env_.clock.now()) due.push_back(moved);
  }
  for (const Moved& moved : due) {
    if (stop_.is_stopping()) co_return Result<void>{};
    PREDA_CO_TRY(const bool is_settled, co_await settle_one(moved));
    if (is_settled) {
      open_.erase(moved);
    } else {
      open_[moved] = env_.clock.now() + kLookAgainAfter;
    }
  }
  if (!is_noted_ || !open_.empty()) co_return Result<void>{};
  PREDA_CO_CHECK(co_await env_.files.remove(note_path_));
  is_noted_ = false;
  co_return Result<void>{};
}

// Afterwards one drive has the shard, and a layout that names drives names that one. False: no
// layout names the shard so far.
Task<Result<bool>> ShardMoves::settle_one(Moved moved) {
  const auto& [key, write_id] = moved;
  const std::vector<DriveId> holders = co_await drives_.holders_of(key, write_id, soon());
  if (holders.empty()) co_return true;
  std::vector<std::string> keys{chunk_key(key.object_id, key.chunk_index)};
  PREDA_CO_TRY(meta::NamedLayouts found, co_await meta_.layouts_of(std::move(keys), soon()));
  shard::ShardInfo info;
  info.key = key;
  info.stamp.write_id = write_id;
  const bool is_named =
      !found.layouts.empty() && repair::is_named(found.layouts.front(), self_, info);
  DriveId kept = holders.back();
  if (is_named) {
    ChunkLayout& layout = found.layouts.front();
    const ShortDriveId named = layout.places[key.role.value()].drive;
    for (const DriveId& holder : holders) {
      if (shard::short_id(holder) == named) kept = holder;
    }
    if (named != ShortDriveId{} && named != shard::short_id(kept)) {
      const auto renamed =
          co_await name_drive(std::move(layout), key.role, kept, found.write_epoch);
      if (!renamed && renamed.error().code == ErrorCode::Conflict) co_return false;
      if (!renamed && renamed.error().code != ErrorCode::NotFound) co_return renamed.error();
    }
  }
  if (holders.size() > 1) {
    PREDA_CO_CHECK(co_await raise_mark(kept, is_named));
  }
  for (const DriveId& holder : holders) {
    if (holder == kept) continue;
    PREDA_CO_CHECK(co_await drives_.drop(key, write_id, holder, soon()));
  }
  co_return is_named;
}

// What an earlier process has left on two drives, or on another one than the layout says.
Task<Result<void>> ShardMoves::look_at_all() {
  std::optional<ShardKey> after;
  while (!stop_.is_stopping()) {
    if (!drives_.is_whole())
      co_return make_error(ErrorCode::Unavailable, "a drive is offline or being opened");
    PREDA_CO_TRY(auto page, co_await drives_.inventory(after, kPageSize));
    if (page.empty()) co_return Result<void>{};
    after = page.back().key;
    const bool is_last = page.size() < kPageSize;
    PREDA_CO_CHECK(co_await look_at(std::move(page)));
    if (is_last) co_return Result<void>{};
  }
  co_return make_error(ErrorCode::Cancelled, "the node is stopping");
}

Task<Result<void>> ShardMoves::look_at(std::vector<shard::ShardInfo> page) {
  std::vector<std::string> keys;
  for (const shard::ShardInfo& info : page) {
    std::string key = chunk_key(info.key.object_id, info.key.chunk_index);
    if (keys.empty() || keys.back() != key) keys.push_back(std::move(key));
  }
  PREDA_CO_TRY(const meta::NamedLayouts named, co_await meta_.layouts_of(std::move(keys), soon()));
  std::map<std::pair<ObjectId, ChunkIndex>, const ChunkLayout*> layouts;
  for (const ChunkLayout& layout : named.layouts)
    layouts[{layout.object_id, layout.chunk_index}] = &layout;
  for (std::size_t i = 0; i < page.size(); ++i) {
    const shard::ShardInfo& info = page[i];
    const bool is_double =
        i > 0 && page[i - 1].key == info.key && page[i - 1].stamp.write_id == info.stamp.write_id;
    const auto layout = layouts.find({info.key.object_id, info.key.chunk_index});
    const bool is_named = layout != layouts.end() && repair::is_named(*layout->second, self_, info);
    const bool names_drive =
        is_named && layout->second->places[info.key.role.value()].drive != ShortDriveId{};
    if (is_named && !is_double && !names_drive) continue;
    const Moved moved{info.key, info.stamp.write_id};
    PREDA_CO_TRY(const bool is_settled, co_await settle_one(moved));
    if (!is_settled && open_.size() < kOpenMax) open_[moved] = env_.clock.now() + kLookAgainAfter;
  }
  co_return Result<void>{};
}

}  // namespace predastore::repair

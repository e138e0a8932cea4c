#include "journal/writer/piece_writer.h"

#include <algorithm>
#include <utility>

#include "crypto/key_wrap.h"
#include "env/disk_rest.h"
#include "journal/format/fragment.h"
#include "meta/settings.h"

namespace predastore::journal {
namespace {

constexpr Duration kKeyTimeout = 5s;
constexpr std::size_t kMarkCopies = 8;
constexpr Duration kCatchUpAfterSpinUp = 5s;

// Allows for a link of 1 MiB/s.
Duration store_timeout(std::size_t size_bytes) {
  return 4s + 1s * static_cast<int>(size_bytes >> 20);
}

}  // namespace

Task<Result<JournalKey>> PieceWriter::fetch_key() {
  const Instant deadline = env_.clock.now() + kKeyTimeout;
  PREDA_CO_TRY(const auto is_on,
               co_await meta::settings::kEncryptsByDefault.get(parts_.settings, deadline));
  JournalKey key;
  if (is_on.has_value()) {
    PREDA_CO_TRY(const kms::MasterKey master,
                 co_await parts_.keys.require_key(kms::kDefaultKeyName, deadline));
    const kms::KeyVersion& version = master.current();
    if (version.number == key_version()) co_return key_;
    key.stored = {version.number, version.provider, version.reference};
    PREDA_CO_TRY(key.plaintext, crypto::random_key());
    PREDA_CO_TRY(key.stored.wrapped,
                 co_await parts_.keys.wrap_with(master, key.plaintext, kWrappingContext, deadline));
  }
  key_ = key;
  co_return key;
}

Task<Result<void>> PieceWriter::write(PieceName name, Buffer plaintext, JournalKey key,
                                      Written* written) {
  Buffer bytes = std::move(plaintext);
  name.key_version = key.stored.version;
  if (name.key_version != 0) {
    auto encrypt = [&key, &name, &bytes] { return encrypt_piece(key, name, bytes); };
    PREDA_CO_TRY(bytes, co_await run_blocking(env_.blocking, encrypt));
  }
  name.size_bytes = static_cast<std::uint32_t>(bytes.size());
  written->size_bytes += bytes.size();
  if (written->pieces.empty()) {  // a pool that appears later would lack the first piece
    for (const Holder& holder : parts_.survey.view().holders)
      written->pieces.try_emplace(holder.pool);
  }
  if (written->pieces.empty()) co_return parts_.survey.obstacle();
  TaskGroup pools{env_.executor, env_.clock};
  for (const auto& each : written->pieces) {
    if (!written->failures.contains(each.first))
      pools.spawn(write_in_pool(each.first, name, bytes, written));
  }
  PREDA_CO_CHECK(co_await pools.join());
  if (written->failures.size() < written->pieces.size()) co_return Result<void>{};
  // Deleting must still free space, so a full pool takes precedence over a failed one.
  for (const auto& each : written->failures) {
    if (each.second.code == ErrorCode::NoSpace) co_return each.second;
  }
  co_return written->failures.begin()->second;
}

Task<void> PieceWriter::write_in_pool(Pool pool, PieceName name, Buffer bytes, Written* written) {
  std::vector<Holder> holders = holders_by_pool(parts_.survey.view().holders)[pool];
  Error error = parts_.survey.obstacle();
  // The fragments of a failed attempt stay, because a new leader may already rely on them.
  while ((name.is_checkpoint() || parts_.survey.is_enabled()) && !parts_.survey.is_stopping()) {
    const std::optional<Placement> placement = place_piece(holders, parts_.survey.view().objects);
    if (!placement) break;
    // Such a checkpoint would displace one with more redundancy.
    const std::uint8_t parity =
        std::min(name.rs.parity_shards,
                 std::max<std::uint8_t>(1, parts_.survey.view().objects.parity_shards));
    if (name.is_checkpoint() && placement->rs.parity_shards < parity) break;
    name.rs = placement->rs;
    name.attempt = static_cast<std::uint32_t>(env_.random.next_u64());
    Attempt attempt{{name}};
    const Result<void> stored = co_await store_fragments(bytes, placement->drives, &attempt);
    if (stored) {
      written->pieces[pool].push_back(std::move(attempt.piece));
      co_return;
    }
    error = stored.error();
    std::erase_if(holders, [&attempt](const Holder& holder) {
      return std::ranges::count(attempt.failed, holder.address) > 0;
    });
  }
  written->failures.emplace(pool, std::move(error));
}

Task<Result<void>> PieceWriter::store_fragments(Buffer bytes, std::vector<DriveAddress> drives,
                                                Attempt* attempt) {
  const PieceName name = attempt->piece.name;
  auto split = [this, &name, &bytes] { return split_piece(parts_.cluster, name, bytes); };
  std::vector<BufferChain> files = co_await run_blocking(env_.blocking, split);
  TaskGroup stores{env_.executor, env_.clock};
  for (std::uint8_t role = 0; role < name.rs.width(); ++role)
    stores.spawn(store_fragment(ShardRole{role}, drives[role], std::move(files[role]), attempt));
  co_return co_await stores.join();
}

Task<Result<void>> PieceWriter::store_fragment(ShardRole role, DriveAddress drive, BufferChain file,
                                               Attempt* attempt) {
  Instant deadline = env_.clock.now() + store_timeout(file.size());
  Instant& used_at = used_at_.try_emplace(drive, started_at_).first->second;
  const bool may_sleep = env_.clock.now() >= used_at + kMaySleepAfter;
  if (may_sleep) {
    deadline += kSpinUpAllowance;
    ++waking_count_;
  }
  Request request{.drive = drive.drive,
                  .name = file_name_of({attempt->piece.name, role}),
                  .file = std::move(file)};
  const auto stored = co_await parts_.client.call(drive.node, rpc::MessageType::store_fragment,
                                                  std::move(request), deadline);
  used_at = last_used_at_ = env_.clock.now();
  if (may_sleep) {
    --waking_count_;
    woken_at_ = used_at;
  }
  if (!stored) {
    attempt->failed.push_back(drive);
    // A drive without space for a checkpoint can still take segments.
    if (stored.error().code != ErrorCode::NoSpace || attempt->piece.name.kind == PieceKind::segment)
      parts_.survey.report_failure(drive, stored.error());
    co_return parts_.survey.describe(drive, stored.error());
  }
  if (attempt->piece.name.kind != PieceKind::overrun) parts_.survey.report_success(drive);
  attempt->piece.fragments.emplace(role, drive);
  co_return Result<void>{};
}

Duration PieceWriter::spin_up_allowance() const {
  const Instant now = env_.clock.now();
  const bool is_waking = waking_count_ > 0 || now < woken_at_ + kCatchUpAfterSpinUp;
  return is_waking || now >= last_used_at_ + kMaySleepAfter ? kSpinUpAllowance : Duration{};
}

Task<bool> PieceWriter::write_mark(PieceName name) {
  Attempt attempt{{name}};
  TaskGroup stores{env_.executor, env_.clock};
  for (const auto& pool : holders_by_pool(parts_.survey.view().holders)) {
    const std::vector<Holder>& holders = pool.second;
    const std::size_t count = std::min(kMarkCopies, holders.size());
    for (std::size_t i = 0; i < count; ++i)
      stores.spawn(
          store_fragment(ShardRole{0}, holders[i * holders.size() / count].address, {}, &attempt));
  }
  (void)co_await stores.join();
  co_return !attempt.piece.fragments.empty();
}

}  // namespace predastore::journal

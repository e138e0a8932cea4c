#include "backup/backup_source.h"

#include <utility>

#include "base/build_name.h"
#include "meta/state/keys.h"
#include "meta/state/restore.h"
#include "telemetry/log.h"

namespace predastore::backup {
namespace {

constexpr std::size_t kPieceBytes = 1u << 20;
constexpr std::size_t kCacheBytes = 4u << 20;  // everything is read once

}  // namespace

Task<Result<std::unique_ptr<BackupSource>>> BackupSource::open(Environment env,
                                                               meta::StateMachine* state,
                                                               cluster::OpenKv open_kv,
                                                               std::string directory) {
  std::unique_ptr<BackupSource> source{new BackupSource(env, *state, directory)};
  PREDA_CO_TRY([[maybe_unused]] const raft::StatePoint point,
               co_await state->checkpoint(std::move(directory)));
  source->head_.made_ms =
      static_cast<std::uint64_t>(env.clock.wall_now().time_since_epoch().count());
  PREDA_CO_CHECK(co_await source->load(std::move(open_kv)));
  co_return std::move(source);
}

Task<Result<std::unique_ptr<BackupSource>>> BackupSource::resume(Environment env,
                                                                 meta::StateMachine* state,
                                                                 cluster::OpenKv open_kv,
                                                                 std::string directory,
                                                                 Position position) {
  if (position.family >= meta::kFamilyCount)
    co_return make_error(ErrorCode::InvalidArgument, "the backup position has an unknown family");
  std::unique_ptr<BackupSource> source{new BackupSource(env, *state, std::move(directory))};
  PREDA_CO_CHECK(co_await source->load(std::move(open_kv)));
  source->encoder_ = std::make_unique<BackupEncoder>(position.totals);
  source->position_ = std::move(position);
  co_return std::move(source);
}

Task<Result<void>> BackupSource::load(cluster::OpenKv open_kv) {
  auto work = [this, &open_kv] { return open_copy(open_kv); };
  Result<void> opened = co_await run_blocking(env_.blocking, work);
  if (!opened) {
    if (opened.error().code == ErrorCode::Corruption) state_.suspect();
    co_await close();
  }
  co_return opened;
}

Result<void> BackupSource::open_copy(const cluster::OpenKv& open_kv) {
  kv::RocksOptions options;
  options.path = directory_;
  options.families = meta::family_names();
  options.large_values = meta::kInline;
  options.cache_bytes = kCacheBytes;
  PREDA_TRY(copy_, open_kv(std::move(options)));
  PREDA_TRY(const meta::StateSummary summary, meta::summary_of(*copy_));
  head_.cluster = summary.cluster;
  head_.level = summary.level;
  head_.level_build = summary.level_build;
  head_.index = summary.index;
  head_.term = summary.term;
  head_.build = build_name();
  object_count_ = summary.object_count;
  encoder_ = std::make_unique<BackupEncoder>(head_);
  return {};
}

Task<Result<Buffer>> BackupSource::read() {
  auto work = [this] { return next_piece(); };
  co_return co_await run_blocking(env_.blocking, std::move(work));
}

Result<Buffer> BackupSource::next_piece() {
  const std::vector<std::string> names = meta::family_names();
  while (encoder_->size() < kPieceBytes && position_.family < names.size()) {
    if (records_ == nullptr) {
      records_ = copy_->iterate_once(static_cast<kv::Family>(position_.family));
      records_->seek(position_.key);
    }
    for (; records_->valid() && encoder_->size() < kPieceBytes; records_->next())
      encoder_->add(names[position_.family], records_->key(), records_->value());
    if (records_->valid()) break;
    if (const Result<void> scanned = records_->status(); !scanned) {
      state_.suspect();  // the checkpoint shares its files with the state
      return scanned.error();
    }
    records_.reset();
    position_.key.clear();
    ++position_.family;
  }
  if (records_ != nullptr) position_.key = records_->key();
  position_.totals = encoder_->end_block();
  if (position_.family == names.size() && !std::exchange(is_finished_, true)) encoder_->finish();
  return Buffer::take(encoder_->take());
}

Task<void> BackupSource::suspend() {
  auto work = [this] {
    records_.reset();
    copy_.reset();
  };
  co_await run_blocking(env_.blocking, std::move(work));
}

Task<void> BackupSource::close() {
  co_await suspend();
  const auto removed = co_await env_.files.remove_tree(directory_);
  if (!removed)
    telemetry::log_warn("failed to remove a backup checkpoint",
                        {{"directory", directory_}, {"error", removed.error().to_string()}});
}

}  // namespace predastore::backup

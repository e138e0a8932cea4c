#include "meta/scrub/damage_record.h"

#include <utility>

#include "telemetry/log.h"

namespace predastore::meta {
namespace {

constexpr const char* kDamageMarker = "/DAMAGED";
constexpr const char* kFaultSuffix = ".fault";
constexpr std::size_t kDamageFileMaxBytes = 64u << 10;
constexpr std::size_t kDamageDetailMaxBytes = 2048;

std::string directory_above(const std::string& path) { return path.substr(0, path.rfind('/')); }

Task<bool> store_damage(FileSystem* files, std::string path, std::optional<MetadataDamage> damage) {
  if (!damage) co_return true;
  Buffer bytes = Buffer::take(encode_json(*damage));
  const auto stored = co_await write_file_durably(*files, std::move(path), std::move(bytes));
  co_return stored.has_value();
}

}  // namespace

Task<Result<std::optional<MetadataDamage>>> load_state_damage(FileSystem* files,
                                                              std::string state_directory) {
  const std::string path = state_directory + kDamageMarker;
  const auto file = co_await files->open(path, FileMode{});
  if (!file && file.error().code == ErrorCode::NotFound) co_return std::optional<MetadataDamage>{};
  if (!file) co_return file.error();
  const auto bytes = co_await (*file)->read(0, kDamageFileMaxBytes);
  MetadataDamage damage;
  // The marker is on a faulty disk, and counts even if it is unreadable.
  if (!bytes || !decode_json(bytes->text(), damage) || damage.detail.empty())
    damage = {.directory = directory_above(state_directory),
              .detail = path + " marks the state as damaged"};
  co_return std::optional<MetadataDamage>{std::move(damage)};
}

DamageRecord::DamageRecord(Environment env, std::string state_directory)
    : env_(env), directory_(std::move(state_directory)), file_turn_(env.clock, 1) {}

Task<Result<void>> DamageRecord::load() {
  PREDA_CO_TRY(auto marked, co_await load_state_damage(&env_.files, directory_));
  const auto bytes = co_await read_file(env_.files, directory_ + kFaultSuffix, kDamageFileMaxBytes);
  const std::lock_guard lock(mutex_);
  blocks_ = marked && !marked->is_tolerated;
  is_irreplaceable_ = marked && marked->is_tolerated;  // until the replica is open
  damage_ = std::move(marked);
  if (!bytes || !decode_json(bytes->text(), fault_.emplace())) {
    fault_ = damage_;
    if (fault_ && fault_->is_discarded.has_value()) fault_.reset();
    is_fault_unsaved_ = fault_.has_value();
  }
  co_return Result<void>{};
}

Task<void> DamageRecord::save() {
  if (directory_.empty()) co_return;
  (void)co_await file_turn_.acquire(1, kNever);
  const SemaphoreHold turn{file_turn_, 1};
  if (is_damage_unsaved_.exchange(false)) {
    const bool is_stored = co_await store_damage(&env_.files, directory_ + kDamageMarker, damage());
    if (!is_stored) is_damage_unsaved_ = true;
  }
  if (is_fault_unsaved_.exchange(false)) {
    const bool is_stored =
        co_await store_damage(&env_.files, directory_ + kFaultSuffix, recent_fault());
    if (!is_stored) is_fault_unsaved_ = true;
  }
}

MetadataDamage DamageRecord::describe(const kv::Damage& found) const {
  return {.directory = directory_above(directory_),
          .file = found.file,
          .detail = found.detail.substr(0, kDamageDetailMaxBytes),
          .found_ms = env_.clock.wall_now().time_since_epoch().count(),
          .is_read_error = found.is_read_error};
}

void DamageRecord::note(const kv::Damage& found, Severity severity) {
  const std::lock_guard lock(mutex_);
  // A read error can be withdrawn, so it must not hide lasting damage.
  const bool is_new = !damage_ || (damage_->is_read_error && !found.is_read_error &&
                                   severity != Severity::unopenable);
  if (is_new) {
    MetadataDamage damage = describe(found);
    telemetry::log_error(
        "found damage in the metadata state",
        {{"directory", damage.directory}, {"file", damage.file}, {"error", damage.detail}});
    fault_ = damage;
    damage.is_tolerated = !blocks_;
    damage_ = std::move(damage);
    is_fault_unsaved_ = true;
    is_damage_unsaved_ = true;
  }
  if (severity != Severity::partial || !is_irreplaceable_) block();
  if (severity == Severity::unopenable) is_damage_unsaved_ = false;
}

// The marker names a file, so that the installation does not keep the empty state.
Task<Result<void>> DamageRecord::note_discarded(std::string successor) {
  MetadataDamage marker =
      describe({directory_, "the state was deleted to make space for a snapshot"});
  marker.is_discarded = true;
  Buffer bytes = Buffer::take(encode_json(marker));
  PREDA_CO_CHECK(
      co_await write_file_durably(env_.files, successor + kDamageMarker, std::move(bytes)));
  const std::lock_guard lock(mutex_);
  damage_ = std::move(marker);
  blocks_ = true;
  co_return Result<void>{};
}

void DamageRecord::block() {
  if (!damage_ || blocks_) return;
  damage_->is_tolerated = false;
  is_damage_unsaved_ = true;
  blocks_ = true;
}

void DamageRecord::note_fault(const kv::Damage& found) {
  const std::lock_guard lock(mutex_);
  fault_ = describe(found);
  is_fault_unsaved_ = true;
}

void DamageRecord::set_irreplaceable(bool is_irreplaceable) {
  const std::lock_guard lock(mutex_);
  is_irreplaceable_ = is_irreplaceable;
  if (!is_irreplaceable) block();
}

std::optional<MetadataDamage> DamageRecord::damage() const {
  const std::lock_guard lock(mutex_);
  return damage_;
}

std::optional<MetadataDamage> DamageRecord::recent_fault() const {
  const WallTime oldest = env_.clock.wall_now() - std::chrono::days{kFaultWarningDays};
  const std::lock_guard lock(mutex_);
  if (fault_ && fault_->found_ms < oldest.time_since_epoch().count()) return std::nullopt;
  return fault_;
}

void DamageRecord::forget() {
  const std::lock_guard lock(mutex_);
  damage_.reset();
  blocks_ = false;
}

Task<void> DamageRecord::forget_fault(std::int64_t found_ms) {
  (void)co_await file_turn_.acquire(1, kNever);
  const SemaphoreHold turn{file_turn_, 1};
  {
    const std::lock_guard lock(mutex_);
    if (!fault_ || fault_->found_ms != found_ms) co_return;
    fault_.reset();
    is_fault_unsaved_ = false;
  }
  (void)co_await env_.files.remove(directory_ + kFaultSuffix);
}

// A marker that remains, or returns after a crash, is withdrawn again at the next start.
Task<bool> DamageRecord::withdraw_read_error(std::string file) {
  (void)co_await file_turn_.acquire(1, kNever);
  const SemaphoreHold turn{file_turn_, 1};
  {
    const std::lock_guard lock(mutex_);
    if (!damage_ || !damage_->is_read_error || damage_->file != file) co_return false;
    damage_.reset();
    blocks_ = false;
  }
  if (!directory_.empty()) (void)co_await env_.files.remove(directory_ + kDamageMarker);
  co_return true;
}

}  // namespace predastore::meta

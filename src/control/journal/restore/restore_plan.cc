#include "journal/restore/restore_plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "env/utc.h"

namespace predastore::journal {
namespace {

std::string time_of(const PieceName& name) {
  return utc_text(WallTime{std::chrono::milliseconds{static_cast<std::int64_t>(name.time_ms)}}) +
         " UTC";
}

std::string defect_of(const Piece& piece) {
  if (piece.is_damaged) return "is damaged";
  return fmt::format("is on too few drives (found {} of {} fragments, needs {})",
                     piece.fragment_count(), piece.name.rs.width(), piece.name.rs.data_shards);
}

std::string checkpoint_defect(const Catalog& catalog, const PieceName& end) {
  std::string defect = "lacks a part";
  for (const auto& [name, piece] : catalog.pieces()) {
    if (name.history != end.history || name.run != end.run || piece.is_readable()) continue;
    defect = defect_of(piece);
    if (piece.is_damaged) break;
  }
  return fmt::format("the checkpoint of {} (entry {}) {}", time_of(end), end.last, defect);
}

// One sentence for each other history that has a readable checkpoint.
std::vector<std::string> other_histories(const Catalog& catalog, HistoryId chosen) {
  std::vector<std::string> texts;
  HistoryId described = chosen;
  for (const Checkpoint& checkpoint : catalog.checkpoints()) {
    const HistoryId history = checkpoint.name.history;
    if (history == chosen || history == described || checkpoint.pieces.empty()) continue;
    described = history;
    const PieceName end = catalog.chain_from(checkpoint).end();
    texts.push_back(fmt::format(
        "the drives also hold {1} history, up to entry {2} at {3}; --history {0} selects it",
        history.value(), history < chosen ? "an earlier" : "a later", end.last, time_of(end)));
  }
  return texts;
}

Result<Checkpoint> choose_checkpoint(const Catalog& catalog, HistoryId history,
                                     std::uint64_t through, std::vector<std::string>& warnings) {
  std::vector<std::string> defects;
  std::optional<std::uint64_t> oldest_index;
  for (Checkpoint& checkpoint : catalog.checkpoints()) {
    if (checkpoint.name.history != history) continue;
    if (checkpoint.pieces.empty()) {
      defects.push_back(checkpoint_defect(catalog, checkpoint.name));
    } else if (checkpoint.name.last > through) {
      oldest_index = checkpoint.name.last;
    } else {
      for (const std::string& defect : defects)
        warnings.push_back(defect + "; the restore starts from the previous checkpoint");
      return std::move(checkpoint);
    }
  }
  std::string text = fmt::format("history {} has no complete checkpoint", history.value());
  if (!defects.empty())
    text = fmt::format("no checkpoint is readable: {}", fmt::join(defects, "; "));
  text += fmt::format(". {}. Otherwise restore a backup", kFindDrives);
  if (oldest_index)
    text = fmt::format("--until must be above {}, the last entry in the oldest readable checkpoint",
                       *oldest_index);
  for (const std::string& other : other_histories(catalog, history)) text += "; " + other;
  return make_error(ErrorCode::Corruption, text);
}

// The leader writes a segment, or ends a checkpoint, only when all earlier entries are durable. So
// only a segment that directly follows the chain can be a write that a crash interrupted.
Result<void> check_end(const Catalog& catalog, const PieceName& end,
                       std::vector<std::string>& warnings) {
  const Piece* following = nullptr;
  const PieceName* evidence = nullptr;
  for (const auto& [name, piece] : catalog.pieces()) {
    if (name.history != end.history || name.last <= end.last) continue;
    if (name.kind != PieceKind::segment && name.kind != PieceKind::checkpoint_end) continue;
    const bool follows = name.kind == PieceKind::segment && name.first <= end.last + 1;
    if (follows) following = &piece;
    if (!follows || piece.is_damaged) evidence = &name;
  }
  const std::string defect =
      following == nullptr
          ? "the next segment is on none of the drives"
          : fmt::format("{} {}", describe_piece(following->name), defect_of(*following));
  if (evidence != nullptr)
    return make_error(
        ErrorCode::Corruption,
        fmt::format(
            "the journal has a gap after entry {} ({}), and continues to entry {} ({}): {}. {}. To "
            "accept the loss of all changes from the gap on, add --until {} to `meta restore "
            "--from-drives`",
            end.last, time_of(end), evidence->last, time_of(*evidence), defect, kFindDrives,
            end.last + 1));
  if (following != nullptr)
    warnings.push_back(fmt::format(
        "{}, so its changes up to {} are lost. This is expected if the cluster stopped while it "
        "wrote this last segment. Otherwise look for missing drives first",
        defect, time_of(following->name)));
  return {};
}

}  // namespace

std::string describe_piece(const PieceName& name) {
  if (name.is_checkpoint())
    return fmt::format("part {} of the checkpoint at entry {}", name.first + 1, name.last);
  return fmt::format("the segment with entries {} to {}", name.first, name.last);
}

Result<RestorePlan> plan_restore(const Catalog& catalog, const RestoreTarget& target) {
  const std::vector<HistoryId> histories = catalog.histories();
  if (histories.empty())
    return make_error(ErrorCode::NotFound,
                      fmt::format("the drives have no metadata checkpoint. {}. If `predastore "
                                  "status` never showed a recovery point, restore a backup. If the "
                                  "drives are destroyed, the data on them is lost",
                                  kFindDrives));
  const HistoryId history = target.history.value_or(histories.back());
  if (std::ranges::count(histories, history) == 0)
    return make_error(
        ErrorCode::NotFound,
        fmt::format(
            "the drives have no history {}. Without --history, the command lists those that exist",
            history.value()));
  const std::uint64_t through =
      target.until ? std::max<std::uint64_t>(*target.until, 1) - 1 : kLastIndex;
  std::vector<std::string> warnings;
  PREDA_TRY(Checkpoint checkpoint, choose_checkpoint(catalog, history, through, warnings));
  Chain chain = catalog.chain_from(std::move(checkpoint), through);
  const std::uint64_t last_index = std::min(through, chain.end().last);
  if (last_index < through) {
    PREDA_CHECK(check_end(catalog, chain.end(), warnings));
    if (target.until)
      return make_error(ErrorCode::InvalidArgument,
                        fmt::format("--until {} is beyond the journal, which ends with entry {}",
                                    *target.until, last_index));
  }
  const bool was_overrun = std::ranges::any_of(catalog.pieces(), [&](const auto& each) {
    const PieceName& name = each.first;
    return name.kind == PieceKind::overrun &&
           std::pair{name.history, name.last} > std::pair{history, last_index};
  });
  if (was_overrun)
    warnings.emplace_back(
        "the drives were too full for the journal, and the cluster continued without it");
  if (was_overrun || target.until || history != histories.back())
    warnings.emplace_back(
        "objects that were deleted or overwritten after the recovery point may return without "
        "their data");

  return RestorePlan{std::move(chain), last_index, std::move(warnings),
                     other_histories(catalog, history)};
}

}  // namespace predastore::journal

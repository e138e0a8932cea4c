#include "raft/copies/copy_choice.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "raft/copies/copy_survey.h"
#include "raft/copies/copy_transfer.h"
#include "telemetry/log.h"

namespace predastore::raft {
namespace {

Task<Result<void>> put_aside(std::shared_ptr<CopyDrive> drive, std::string directory,
                             WallTime now) {
  FileSystem& files = drive->files();
  const std::string aside = directory + "/meta.old";
  const auto names = co_await files.list(directory + "/meta");
  if (!names && names.error().code != ErrorCode::NotFound) co_return names.error();
  if (!names || names->empty()) co_return Result<void>{};
  const auto earlier = co_await files.list(aside);
  if (earlier && !earlier->empty()) {
    const std::string dated = fmt::format("{}-{}", aside, now.time_since_epoch().count());
    PREDA_CO_CHECK(co_await files.rename(aside, dated));
  }
  PREDA_CO_CHECK(co_await files.rename(directory + "/meta", aside));
  co_return co_await files.sync_directory(directory);
}

// Order of writes: the state gets the name by which a replica takes it over; then it is no copy any
// more.
Task<Result<void>> put_in_use(std::shared_ptr<CopyDrive> drive, std::string directory,
                              SnapshotManifest manifest) {
  const std::string state = kReadyStateDirectory;
  FileSystem& files = drive->files();
  const std::string from = checkpoint_directory_in(directory, manifest);
  const auto there = co_await files.list(from);
  if (!there && there.error().code != ErrorCode::NotFound) co_return there.error();
  if (there && !there->empty()) {
    PREDA_CO_CHECK(co_await files.remove_tree(directory + state));
    PREDA_CO_CHECK(co_await files.rename(from, directory + state));
    PREDA_CO_CHECK(co_await files.sync_directory(directory + "/meta"));
  }
  PREDA_CO_CHECK(co_await files.remove(directory + kCheckpointFile));
  PREDA_CO_CHECK(co_await files.sync_directory(directory));
  (void)co_await files.remove(from + kChecksumsSuffix);
  co_return Result<void>{};
}

Task<void> try_store_has_copies(std::shared_ptr<CopyDrive> drive, std::string directory) {
  (void)co_await drive->in_time(store_has_copies(&drive->files(), std::move(directory), true),
                                kDriveTimeout);
}

std::shared_ptr<LogCopy> writable(const InspectedCopy& inspected) {
  auto copy = std::make_shared<LogCopy>();
  copy->name = {inspected.id, inspected.directory};
  copy->drive = inspected.drive;
  copy->directory = inspected.directory;
  if (inspected.checkpoint) copy->checkpoint = *inspected.checkpoint;
  return copy;
}

// Order of writes: the term, then its entries.
Task<Result<void>> roll_forward(std::shared_ptr<InspectedCopy> behind,
                                std::shared_ptr<InspectedCopy> newest, HardState vote,
                                std::uint64_t log_file_bytes) {
  const auto copy = writable(*behind);
  PREDA_CO_CHECK(co_await open_log(copy, behind->log_directory, log_file_bytes));
  PREDA_CO_CHECK(co_await copy->vote->write(vote));
  if (!is_behind(*behind, *newest)) co_return Result<void>{};
  telemetry::log_warn("found a metadata copy that is behind; appending the missing log entries",
                      {{"directory", behind->directory},
                       {"source", newest->directory},
                       {"entries", newest->log->terms().last_index() - copy->last_index()}});
  co_return co_await catch_up(copy, newest->log.get(), kDriveTimeout);
}

class Choice {
 public:
  Choice(Environment env, CopySearch search)
      : env_(env),
        search_(std::move(search)),
        records_(
            std::make_unique<CopyRecords>(env, search_.cluster, search_.node, search_.drives)) {}

  Task<Result<ChosenCopy>> run() {
    PREDA_CO_CHECK(co_await records_->load());
    if (records_->agreed().whole.empty()) co_return co_await start_without_copies();
    if (!search_.is_decided) {
      PREDA_CO_CHECK(records_->check_quorum());
    }
    has_other_nodes_ = records_->agreed().has_other_nodes();
    PREDA_CO_CHECK(co_await survey());
    if (has_other_nodes_ && !intact_.empty()) {
      PREDA_CO_TRY(const Diagnosis doubt, co_await check_never_abandoned(intact_.front()));
      if (doubt.finding != Finding::none) co_return suspend_or_reject(doubt);
    }
    PREDA_CO_TRY(const Diagnosis compared, co_await compare());
    if (compared.finding != Finding::none) co_return suspend_or_reject(compared);
    // Without an intact copy or other nodes, nothing below writes.
    if (search_.is_dry_run && (!intact_.empty() || has_other_nodes_)) co_return ChosenCopy{};
    co_await avoid_damaged_state();
    prefer_original_pool();
    if (search_.is_home_replaced) co_await return_home();
    co_await select();
    if (used_ == nullptr) {
      if (!has_other_nodes_ || search_.is_decided) co_return suspend_or_reject(no_usable_copy());
      PREDA_CO_CHECK(co_await begin_anew());
    }
    PREDA_CO_CHECK(co_await record_selection());
    if (search_.is_disabled && used_->drive == search_.home) {
      PREDA_CO_CHECK(co_await store_has_copies(&env_.files, used_->directory, false));
      PREDA_CO_TRY(const bool is_ended, co_await records_->end(used_->directory + kCopyIdFile));
      if (is_ended) records_.reset();
    }
    co_return finish();
  }

 private:
  void use_home() {
    used_ = std::make_shared<InspectedCopy>();
    used_->drive = search_.home;
    used_->directory = search_.home->place();
  }

  // If the data directory is empty or has had copies, the unreadable drives may hold newer
  // metadata.
  Task<Result<ChosenCopy>> start_without_copies() {
    use_home();
    const Result<void> quorum = records_->check_quorum();
    if (!quorum && !search_.is_decided && search_.drives.size() >= kCopyDrivesMin) {
      CopyDrive& home = *search_.home;
      const auto names =
          co_await home.in_time(home.files().list(home.place() + "/meta"), kDriveTimeout);
      if (!names || names->empty() || has_meta_file(*names, kCopyIdFile)) co_return quorum.error();
    }
    PREDA_CO_TRY(const Diagnosis doubt, co_await check_never_abandoned(used_));
    if (doubt.finding != Finding::none) co_return suspend_or_reject(doubt);
    co_await records_->detach_all();
    if (search_.is_disabled || search_.is_dry_run) records_.reset();
    co_return finish();
  }

  // For a start that no majority of drives confirms. A drive without a record may have held the
  // only evidence of a failover from `copy`, whose replica has then continued elsewhere.
  Task<Result<Diagnosis>> check_never_abandoned(std::shared_ptr<InspectedCopy> copy) {
    std::vector<std::string> places;
    for (const CopyRecords::Slot& slot : records_->slots()) {
      if (!slot.contents.record) places.push_back(slot.drive->place());
    }
    if (search_.is_decided || places.empty()) co_return Diagnosis{};
    CopyDrive& drive = *copy->drive;
    const auto names =
        co_await drive.in_time(drive.files().list(copy->directory + "/meta"), kDriveTimeout);
    if (!names && names.error().code != ErrorCode::NotFound) co_return names.error();
    if (!names || !has_meta_file(*names, kHasCopiesFile)) co_return Diagnosis{};
    // After a downgrade, an earlier release ends the copies without removing that file.
    if (search_.is_disabled && !has_meta_file(*names, kCopyIdFile)) co_return Diagnosis{};
    co_return Diagnosis{
        Finding::maybe_abandoned,
        fmt::format("the metadata in {} may be outdated: a newer copy may be on drives that are "
                    "now empty or missing ({}). Reconnect them, and restart the node{}",
                    copy->directory, fmt::join(places, ", "),
                    search_.has_peers ? "" : ". If they are lost, run `predastore recover`")};
  }

  void reject(const std::string& directory, const Error& error) {
    problems_ += fmt::format("{}{} ({})", problems_.empty() ? "" : ", ", directory, error.detail);
    if (search_.is_dry_run) return;
    telemetry::log_error("failed to open a metadata copy",
                         {{"place", directory}, {"error", error.to_string()}});
  }

  Diagnosis no_usable_copy() const {
    return {Finding::missing,
            fmt::format("no in-sync metadata copy is usable: {}. Reconnect one of these drives, or "
                        "run `predastore recover`, which can use `meta restore --from-drives`",
                        problems_)};
  }

  // The records learn of a third voter only after its promotion, so they cannot rule out a quorum.
  Result<ChosenCopy> suspend_or_reject(const Diagnosis& found) {
    const Sources sources{.quorum = search_.has_peers ? Quorum::unconfirmed : Quorum::impossible};
    const bool needs_drives =
        found.finding == Finding::missing || found.finding == Finding::maybe_abandoned;
    if (react(found.finding, sources) != Reaction::wait_for_peers)
      return make_error(needs_drives ? ErrorCode::Unavailable : ErrorCode::Conflict, found.reason);
    PREDA_ASSERT(records_->run() == 0);
    PREDA_ASSERT(standbys_.empty());
    use_home();
    ChosenCopy chosen = finish();
    chosen.copies->suspend(found);
    return chosen;
  }

  // Reads the in-sync copies.
  Task<Result<void>> survey() {
    InspectedCopies found = co_await find_copies(search_.home, records_.get());
    const std::vector<CopyName>& whole = records_->agreed().whole;
    for (const CopyName& name : whole) {
      if (name.id == kOtherNodes) continue;
      const auto copy = copy_named(found, name);
      std::erase(found, copy);
      Result<void> read = make_error(ErrorCode::NotFound, "missing or unreadable");
      if (copy != nullptr) read = co_await inspect_copy(copy, search_.copies.locate_log);
      if (read && !copy->checkpoint && name != whole.front())
        read = make_error(ErrorCode::Corruption, "the manifest of its state is missing");
      if (read) {
        intact_.push_back(copy);
        continue;
      }
      if (read.error().code == ErrorCode::Unsupported) co_return read;
      reject(name.place, read.error());
    }
    if (search_.is_decided && !has_other_nodes_) {
      PREDA_CO_CHECK(co_await survey_dropped(std::move(found)));
    }
    co_return Result<void>{};
  }

  // Compares the intact copies with each other and with the commit marks.
  Task<Result<Diagnosis>> compare() {
    if (intact_.empty()) co_return Diagnosis{};
    PREDA_CO_TRY(Diagnosis found, co_await check_same_history(intact_));
    // Raft itself detects and replaces a rolled-back replica among three voters.
    if (found.finding != Finding::none || has_other_nodes_) co_return found;
    PREDA_CO_TRY(found,
                 co_await check_standalone_history(search_.home, newest_of(intact_),
                                                   search_.copies.locate_log, search_.summarize));
    if (found.finding != Finding::none || search_.is_decided) co_return found;
    co_return co_await check_commit_marks(newest_of(intact_), records_.get());
  }

  // An active copy with a damaged state becomes the last choice. Its log and vote still count.
  Task<void> avoid_damaged_state() {
    if (intact_.empty() || intact_.front()->checkpoint || !search_.load_damage) co_return;
    const auto active = intact_.front();
    const auto damage = co_await active->drive->in_time(
        search_.load_damage(&active->drive->files(), active->directory), kDriveTimeout);
    const Finding finding = damage && !damage->empty() ? Finding::damaged_state : Finding::none;
    const Sources sources{.has_intact_copy = intact_.size() > 1};
    if (react(finding, sources) != Reaction::fail_over) co_return;
    reject(active->directory, make_error(ErrorCode::Corruption, *damage));
    std::ranges::rotate(intact_, intact_.begin() + 1);
  }

  // The switch is an ordinary failover, so select() verifies the passive copy first.
  void prefer_original_pool() {
    const auto is_preferred = [this](const auto& copy) {
      return std::ranges::count(search_.preferred_places, copy->drive->place()) > 0;
    };
    if (intact_.empty() || intact_.front()->drive == search_.home || is_preferred(intact_.front()))
      return;
    std::ranges::stable_partition(
        intact_, [&](const auto& copy) { return copy->checkpoint && is_preferred(copy); });
  }

  // Makes the data directory the first choice. After a failure, the node uses another copy.
  Task<void> return_home() {
    CopyDrive& home = *search_.home;
    const auto passive = std::ranges::find_if(
        intact_, [](const auto& copy) { return copy->checkpoint.has_value(); });
    if (passive == intact_.end()) co_return;
    const auto names =
        co_await home.in_time(home.files().list(home.place() + "/meta"), kDriveTimeout);
    if (names ? !names->empty() : names.error().code != ErrorCode::NotFound) co_return;
    const std::string staging = home.place() + "/meta.returning";
    (void)co_await home.in_time(home.files().remove_tree(staging), kDriveTimeout);
    const Result<void> returned = co_await install_at_home(*passive, staging);
    (void)co_await home.in_time(home.files().remove_tree(staging), kDriveTimeout);
    if (returned)
      telemetry::log_info("copied the metadata to the data directory",
                          {{"directory", home.place()}});
    else
      telemetry::log_warn("failed to copy the metadata to the data directory",
                          {{"directory", home.place()}, {"error", returned.error().to_string()}});
  }

  // Order of writes: a verified copy with a new id in `staging`; its rename; the records. A crash
  // before the records leaves a copy that they do not name, which no start uses.
  Task<Result<void>> install_at_home(std::shared_ptr<InspectedCopy> source, std::string staging) {
    const auto copy = std::make_shared<InspectedCopy>();
    copy->drive = search_.home;
    copy->directory = search_.home->place();
    while (copy->id == 0) copy->id = env_.random.next_u64();
    CopyDrive& home = *search_.home;
    FileSystem& files = home.files();
    const SnapshotManifest manifest = source->checkpoint.value_or(SnapshotManifest{});
    const Throttle unlimited;
    PREDA_CO_CHECK(co_await transfer_copy(source, copy->drive, staging));
    PREDA_CO_CHECK(co_await verify_state(copy->drive, staging, manifest, unlimited));
    PREDA_CO_CHECK(
        co_await home.in_time(put_in_use(copy->drive, staging, manifest), kDriveTimeout));
    PREDA_CO_CHECK(co_await home.in_time(store_copy_id(&files, staging, copy->id), kDriveTimeout));
    for (const std::string& name : search_.copies.files) {
      PREDA_CO_CHECK(co_await transfer_file(source, copy->drive, staging, name));
      const Result<void> moved =
          co_await home.in_time(files.rename(staging + name, home.place() + name), kDriveTimeout);
      if (!moved && moved.error().code != ErrorCode::NotFound) co_return moved;
    }
    PREDA_CO_CHECK(co_await home.in_time(files.rename(staging + "/meta", home.place() + "/meta"),
                                         kDriveTimeout));
    PREDA_CO_CHECK(co_await home.in_time(files.sync_directory(home.place()), kDriveTimeout));
    PREDA_CO_CHECK(co_await inspect_copy(copy, search_.copies.locate_log));
    if (copy->replica != source->replica || is_behind(*copy, *source))
      co_return make_error(ErrorCode::Corruption, "the copy differs from " + source->directory);
    intact_.insert(intact_.begin(), copy);
    co_return Result<void>{};
  }

  // A recovery accepts lost writes, but never discards a copy that still has them. If no in-sync
  // copy is left, it uses the newest of the others, unless every drive knows it to be outdated.
  Task<Result<void>> survey_dropped(InspectedCopies dropped) {
    InspectedCopies all = intact_;
    for (const auto& copy : dropped) {
      const Result<void> read = co_await inspect_copy(copy, search_.copies.locate_log);
      if (!read) continue;
      const bool is_recent = co_await reaches_any_mark(copy, records_.get());
      if (is_recent) all.push_back(copy);
    }
    if (intact_.empty() && !all.empty()) {
      intact_.push_back(newest_of(all));
      telemetry::log_warn("selected a metadata copy that was not in sync; later writes are lost",
                          {{"directory", intact_.front()->directory}});
    }
    for (const auto& copy : all) {
      PREDA_CO_CHECK(co_await check_not_ahead(newest_of(intact_), copy, records_.get()));
    }
    co_return Result<void>{};
  }

  Task<void> select() {
    for (const auto& copy : intact_) {
      if (used_ != nullptr) {
        const bool is_kept = !search_.is_disabled && !search_.is_decided && !has_other_nodes_;
        const bool fails_with_used =
            used_->drive == search_.home &&
            std::ranges::count(search_.places_on_home_disk, copy->drive->place()) > 0;
        if (is_kept && copy->checkpoint && !fails_with_used) standbys_.push_back(writable(*copy));
        continue;
      }
      Result<void> usable = co_await check_usable(copy);
      if (usable) usable = co_await prepare(copy);
      if (usable) {
        used_ = copy;
      } else {
        reject(copy->directory, usable.error());
      }
    }
  }

  Task<Result<void>> check_usable(std::shared_ptr<InspectedCopy> copy) {
    const auto newest = newest_of(intact_);
    const TermLog& own = copy->log->terms();
    const bool is_prefix = copy->replica == newest->replica &&
                           newest->log->terms().term_at(own.last_index()) == own.last_term();
    if (is_behind(*copy, *newest) && !is_prefix)
      co_return make_error(ErrorCode::Conflict, "older than the copy in " + newest->directory);
    if (!copy->checkpoint) co_return Result<void>{};
    const Throttle unlimited;
    const auto verified =
        co_await verify_state(copy->drive, copy->directory, *copy->checkpoint, unlimited);
    if (!verified) co_return verified.error();
    co_return Result<void>{};
  }

  // Gives the copy the newest log and vote. Rewriting its id shows that the drive is writable.
  Task<Result<void>> prepare(std::shared_ptr<InspectedCopy> copy) {
    CopyDrive& drive = *copy->drive;
    PREDA_CO_CHECK(co_await drive.in_time(store_copy_id(&drive.files(), copy->directory, copy->id),
                                          kDriveTimeout));
    HardState vote = copy->vote;
    for (const auto& other : intact_) {
      const bool is_later =
          other->vote.term > vote.term || (other->vote.term == vote.term && !vote.vote);
      if (other->replica == copy->replica && is_later) vote = other->vote;
    }
    const auto newest = newest_of(intact_);
    if (vote == copy->vote && !is_behind(*copy, *newest)) co_return Result<void>{};
    co_return co_await drive.in_time(
        roll_forward(copy, newest, vote, search_.copies.log_file_bytes), kLogScanTimeout);
  }

  // The other nodes have the metadata, and this one gets it from them. An old replica must not
  // vote: it may have promised something since. Order of writes: it goes; then the directory gets
  // its name.
  Task<Result<void>> begin_anew() {
    use_home();
    CopyDrive& home = *search_.home;
    telemetry::log_warn("started without metadata; it will be fetched from other nodes",
                        {{"directory", home.place()}});
    PREDA_CO_CHECK(co_await home.in_time(
        put_aside(search_.home, home.place(), env_.clock.wall_now()), kDriveTimeout));
    while (used_->id == 0) used_->id = env_.random.next_u64();
    co_return co_await home.in_time(store_copy_id(&home.files(), home.place(), used_->id),
                                    kDriveTimeout);
  }

  // Order of writes: the records name the active copy; only then does a standby copy become it.
  Task<Result<void>> record_selection() {
    PREDA_ASSERT(!search_.is_dry_run);
    std::vector<CopyName> names{{used_->id, used_->directory}};
    for (const auto& copy : standbys_) names.push_back(copy->name);
    if (has_other_nodes_) names.push_back({kOtherNodes, "other nodes"});
    // Earlier releases do not create this file. A full or failed disk must not prevent the start.
    if (!standbys_.empty()) co_await try_store_has_copies(used_->drive, used_->directory);
    if (used_->drive != search_.home)
      co_await try_store_has_copies(search_.home, search_.home->place());
    PREDA_CO_CHECK(co_await records_->claim(search_.is_decided));
    PREDA_CO_CHECK(co_await records_->agree(std::move(names)));
    if (!used_->checkpoint) co_return Result<void>{};
    telemetry::log_warn("failed over to a metadata copy", {{"directory", used_->directory}});
    co_return co_await used_->drive->in_time(
        put_in_use(used_->drive, used_->directory, *used_->checkpoint), kDriveTimeout);
  }

  ChosenCopy finish() {
    ChosenCopy chosen;
    chosen.data_dir = used_->directory;
    if (records_ == nullptr) return chosen;
    search_.copies.data_dir = used_->directory;
    CopyName own{used_->id, used_->directory};
    chosen.copies = std::make_unique<Copies>(env_, std::move(search_.copies), std::move(records_),
                                             std::move(own), std::move(standbys_));
    return chosen;
  }

  Environment env_;
  CopySearch search_;
  std::unique_ptr<CopyRecords> records_;
  InspectedCopies intact_;  // in the order of the agreement
  std::shared_ptr<InspectedCopy> used_;
  std::vector<std::shared_ptr<LogCopy>> standbys_;
  std::string problems_;
  bool has_other_nodes_ = false;
};

}  // namespace

Task<Result<ChosenCopy>> choose_copy(Environment env, CopySearch search) {
  Choice choice{env, std::move(search)};
  co_return co_await choice.run();
}

Task<Result<void>> take_as_newest(Environment env, std::string data_dir, CopyRecords* records) {
  std::uint64_t id = 0;
  while (id == 0) id = env.random.next_u64();
  PREDA_CO_CHECK(co_await store_copy_id(&env.files, data_dir, id));
  std::vector<CopyName> whole{{id, data_dir}};
  co_return co_await records->agree(std::move(whole));
}

}  // namespace predastore::raft

#include "raft/copies/copy_records.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "telemetry/log.h"

namespace predastore::raft {
namespace {

constexpr std::size_t kRecordMaxBytes = 1u << 20;
constexpr Duration kReadWithin = 30s;  // a drive may have to spin up
constexpr Duration kStoreWithin = 10s;
// More than any node starts: what an operator has decided on is later than all that comes back.
constexpr std::uint64_t kRunsOfDecision = std::uint64_t{1} << 32;
constexpr std::int64_t kMinutesMax = std::int64_t{1} << 28;  // since 1970: the year 2480

std::string path_of(const CopyDrive& drive) { return drive.directory() + "/record"; }
std::string mark_path_of(const CopyDrive& drive) { return drive.directory() + "/committed"; }

// None: it answers and has none. A damaged record says nothing, and is replaced like a missing one.
Task<Result<std::optional<CopyRecord>>> read_record(std::shared_ptr<CopyDrive> drive) {
  PREDA_CO_CHECK(co_await drive->lock());
  const auto bytes = co_await read_file(drive->files(), path_of(*drive), kRecordMaxBytes);
  if (!bytes) {
    if (bytes.error().code == ErrorCode::NotFound) co_return std::optional<CopyRecord>{};
    co_return bytes.error();
  }
  auto record = decode_copy_record(*bytes);
  if (record) co_return std::optional<CopyRecord>{*std::move(record)};
  if (record.error().code != ErrorCode::Corruption) co_return record.error();
  telemetry::log_warn("found a damaged metadata quorum record", {{"file", path_of(*drive)}});
  co_return std::optional<CopyRecord>{};
}

Task<Result<CopyRecords::Contents>> read_contents(std::shared_ptr<CopyDrive> drive) {
  CopyRecords::Contents contents;
  PREDA_CO_TRY(contents.record, co_await read_record(drive));
  const auto bytes = co_await read_file(drive->files(), mark_path_of(*drive), kRecordMaxBytes);
  if (!bytes && bytes.error().code != ErrorCode::NotFound) co_return bytes.error();
  if (!bytes) co_return contents;
  if (const auto mark = decode_commit_mark(*bytes)) contents.mark = *mark;
  co_return contents;
}

// Another drive, or none, may be mounted there by now. A record of a later run must stay: the
// process that wrote it relies on it.
Task<Result<void>> check_record(std::shared_ptr<CopyDrive> drive, CopyRecord record) {
  PREDA_CO_TRY(const auto there, co_await read_record(drive));
  if (!there || there->id != record.id)
    co_return make_error(ErrorCode::NotFound, path_of(*drive) + " was removed or replaced");
  if (there->promised > record.promised)
    co_return make_error(ErrorCode::Conflict, drive->directory() + ": another process uses it");
  co_return Result<void>{};
}

Task<Result<void>> write_record(std::shared_ptr<CopyDrive> drive, CopyRecord record, bool is_new) {
  if (is_new) {
    PREDA_CO_CHECK(co_await drive->files().create_directories(drive->directory()));
    PREDA_CO_CHECK(co_await drive->lock());
  } else {
    PREDA_CO_CHECK(co_await check_record(drive, record));
  }
  Buffer bytes = Buffer::take(encode_copy_record(record));
  co_return co_await write_file_durably(drive->files(), path_of(*drive), std::move(bytes));
}

Task<Result<void>> write_commit_mark(std::shared_ptr<CopyDrive> drive, CopyRecord record,
                                     CommitMark mark) {
  PREDA_CO_CHECK(co_await check_record(drive, std::move(record)));
  Buffer bytes = Buffer::take(encode_commit_mark(mark));
  co_return co_await write_file_durably(drive->files(), mark_path_of(*drive), std::move(bytes));
}

bool has_witness(const std::vector<CopyName>& witnesses, std::uint64_t id) {
  return std::ranges::find(witnesses, id, &CopyName::id) != witnesses.end();
}

}  // namespace

CopyRecords::CopyRecords(Environment env, ClusterId cluster, NodeId node,
                         std::vector<std::shared_ptr<CopyDrive>> drives)
    : env_(env), cluster_(cluster), node_(node), turn_(env.clock, 1) {
  for (auto& drive : drives) slots_.emplace_back().drive = std::move(drive);
}

Task<Result<void>> CopyRecords::load() {
  std::vector<std::shared_ptr<Pending<Contents>>> reads;
  for (const Slot& slot : slots_) reads.push_back(slot.drive->begin(read_contents(slot.drive)));
  const Instant until = env_.clock.now() + kReadWithin;
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    Slot& slot = slots_[i];
    const bool is_in_time = co_await reads[i]->wait_until(until);
    if (!is_in_time) {
      slot.drive->give_up();
      slot.problem = "the drive is not responding";
      continue;
    }
    const Result<Contents>& read = *reads[i]->result;
    const Result<void> own = read ? check_owner(*slot.drive, *read) : Result<void>{read.error()};
    if (!own) {
      if (own.error().code == ErrorCode::Conflict || own.error().code == ErrorCode::Unsupported)
        co_return own.error();
      slot.problem = own.error().detail;
      continue;
    }
    slot.is_readable = true;
    slot.contents = *read;
    if (read->record && read->record->agreed.is_later_than(agreed_)) agreed_ = read->record->agreed;
  }
  if (agreed_.whole.empty()) agreed_.witnesses.clear();
  co_return Result<void>{};
}

Result<void> CopyRecords::check_owner(const CopyDrive& drive, const Contents& contents) const {
  const auto& record = contents.record;
  if (!record || node_ == NodeId{} || (record->cluster == cluster_ && record->node == node_))
    return {};
  return make_error(
      ErrorCode::InvalidArgument,
      fmt::format(
          "its quorum record belongs to another node; remove {} if that node no longer exists",
          drive.directory()));
}

std::shared_ptr<CopyDrive> CopyRecords::drive_at(const std::string& place) const {
  for (const Slot& slot : slots_) {
    if (slot.drive->place() == place) return slot.drive;
  }
  return nullptr;
}

CopyRecords::Slot& CopyRecords::slot_at(const std::string& place) {
  const auto slot = std::ranges::find(slots_, drive_at(place), &Slot::drive);
  PREDA_ASSERT(slot != slots_.end());
  return *slot;
}

const CopyRecords::Slot* CopyRecords::slot_of(const CopyName& witness) const {
  for (const Slot& slot : slots_) {
    if (slot.contents.record && slot.contents.record->id == witness.id) return &slot;
  }
  return nullptr;
}

std::vector<CopyName> CopyRecords::stored_names() const {
  std::vector<CopyName> names;
  for (const Slot& slot : slots_) {
    if (!slot.has_stored || slot.drive->is_given_up()) continue;
    const std::uint64_t id = slot.contents.record->id;
    if (!has_witness(names, id)) names.push_back({id, slot.drive->place()});
  }
  return names;
}

std::size_t CopyRecords::count_stored(const std::vector<CopyName>& witnesses) const {
  const auto is_witness = [&](const CopyName& name) { return has_witness(witnesses, name.id); };
  return static_cast<std::size_t>(std::ranges::count_if(stored_names(), is_witness));
}

bool CopyRecords::is_majority(const std::vector<CopyName>& of) const {
  return 2 * count_stored(of) > of.size();
}

std::size_t CopyRecords::drives_to_spare() const {
  const auto spare = [this](const CopyAgreement& agreement) {
    const std::size_t stored = count_stored(agreement.witnesses);
    return stored - std::min(stored, agreement.witnesses.size() / 2 + 1);
  };
  return std::min(spare(agreed_), spare(proposed_ ? *proposed_ : agreed_));
}

// A node whose standby copies have ended, because other nodes vote or because it has too few
// drives, must tolerate the same drive failures as a node that never had any.
bool CopyRecords::needs_quorum() const {
  const bool has_shrunk =
      slots_.size() < kCopyDrivesMin && agreed_.witnesses.size() == 1 && agreed_.whole.size() == 1;
  return !has_shrunk && !agreed_.has_other_nodes();
}

Result<void> CopyRecords::check_quorum() const {
  // Where nothing is agreed most of the drives have to answer: the others may know of something.
  auto found = std::ranges::count_if(slots_, &Slot::is_readable);
  std::size_t total = slots_.size();
  if (!agreed_.whole.empty()) {
    found = std::ranges::count_if(
        agreed_.witnesses, [this](const CopyName& name) { return slot_of(name) != nullptr; });
    total = agreed_.witnesses.size();
  }
  if (2 * static_cast<std::size_t>(found) > total || !needs_quorum()) return {};
  return too_few("cannot start the node");
}

Result<void> CopyRecords::check_majority() const {
  if (is_majority(agreed_.witnesses) || !needs_quorum()) return {};
  return too_few("the node cannot change its metadata");
}

Error CopyRecords::too_few(const char* what) const {
  std::string problems;
  for (const Slot& slot : slots_) {
    const auto& record = slot.contents.record;
    if (record && has_witness(agreed_.witnesses, record->id) && slot.problem.empty()) continue;
    const bool is_expected =
        std::ranges::count(agreed_.witnesses, slot.drive->place(), &CopyName::place) > 0;
    if (record && slot.problem.empty() && !is_expected) continue;  // outside the quorum
    problems += fmt::format("{}{} ({})", problems.empty() ? "" : ", ", slot.drive->place(),
                            slot.problem.empty() ? "the drive is new" : slot.problem);
  }
  for (const CopyName& witness : agreed_.witnesses) {
    if (slot_of(witness) != nullptr || drive_at(witness.place) != nullptr) continue;
    problems +=
        fmt::format("{}{} (not in the configuration)", problems.empty() ? "" : ", ", witness.place);
  }
  const std::size_t count = agreed_.witnesses.size();
  const std::string scope =
      count > 0 && count < slots_.size() ? fmt::format(" (only {} of them count)", count) : "";
  return make_error(
      ErrorCode::Unavailable,
      fmt::format(
          "{}: a majority of this node's drives is required to identify the newest metadata "
          "copy{}. "
          "Reconnect these drives, or free space on them: {}. If they are permanently lost, run "
          "`predastore recover`, which uses `meta recover` or the journal",
          what, scope, problems));
}

Task<Result<void>> CopyRecords::claim(bool is_decided) {
  run_ = std::max(run_, agreed_.run);
  for (const Slot& slot : slots_) {
    const auto& record = slot.contents.record;
    if (record) run_ = std::max({run_, record->promised, record->agreed.run});
  }
  ++run_;
  if (is_decided && agreed_.whole.empty()) {
    // The earlier drives may have had decisions too. Only the clock can outrank those.
    const auto minutes = std::chrono::floor<std::chrono::minutes>(env_.clock.wall_now());
    run_ += kRunsOfDecision * static_cast<std::uint64_t>(std::clamp<std::int64_t>(
                                  minutes.time_since_epoch().count(), 1, kMinutesMax));
  }
  step_ = 0;
  const CopyAgreement none;
  co_await store(none);
  if (agreed_.whole.empty()) {
    agreed_.witnesses = stored_names();
    const std::size_t needed = std::max(kCopyDrivesMin, slots_.size() / 2 + 1);
    if (agreed_.witnesses.size() >= needed) co_return Result<void>{};
    co_return make_error(ErrorCode::Unavailable, fmt::format("{} drives must be writable", needed));
  }
  if (is_majority(agreed_.witnesses) || !needs_quorum()) co_return Result<void>{};
  if (!is_decided) co_return too_few("cannot start the node");
  run_ += kRunsOfDecision;
  co_await store(none);
  agreed_.witnesses = stored_names();
  if (agreed_.witnesses.empty()) co_return too_few("no drive is writable");
  co_return Result<void>{};
}

bool CopyRecords::is_on_all() const {
  return std::ranges::all_of(slots_, &Slot::has_stored) &&
         count_stored(agreed_.witnesses) == agreed_.witnesses.size();
}

Task<Result<bool>> CopyRecords::end(std::string id_file) {
  if (!is_on_all()) co_return false;
  const std::vector<CopyName> whole = agreed_.whole;
  std::vector<CopyName> nobody;
  const Result<void> ended = co_await agree(std::move(nobody));
  if (!ended || !is_on_all()) {
    PREDA_CO_CHECK(co_await agree(whole));
    co_return false;
  }
  PREDA_CO_CHECK(co_await env_.files.remove(id_file));
  PREDA_CO_CHECK(co_await env_.files.sync_directory(id_file.substr(0, id_file.rfind('/'))));
  for (const Slot& slot : slots_) {
    const auto drive = slot.drive;
    FileSystem& files = drive->files();
    (void)co_await drive->in_time(files.remove(mark_path_of(*drive)), kStoreWithin);
    PREDA_CO_CHECK(co_await drive->in_time(files.remove(path_of(*drive)), kStoreWithin));
    PREDA_CO_CHECK(co_await drive->in_time(files.sync_directory(drive->directory()), kStoreWithin));
    (void)co_await drive->in_time(files.remove_tree(drive->copy_directory()), kReadWithin);
  }
  co_return true;
}

// Without an agreement each keeps what it has, and only promises.
Task<void> CopyRecords::store(CopyAgreement agreement) {
  std::vector<std::shared_ptr<Pending<void>>> writes(slots_.size());
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    auto& record = slots_[i].contents.record;
    if (!record) continue;
    record->promised = std::max(record->promised, run_);
    if (agreement.run > 0) record->agreed = agreement;
    writes[i] = slots_[i].drive->begin(write_record(slots_[i].drive, *record, false));
  }
  const Instant started = env_.clock.now();
  for (const auto& write : writes) {
    if (write != nullptr) (void)co_await write->wait_until(started + kStoreWithin);
  }
  // Clients wait for disks that may be spinning up only if the others are no majority.
  std::size_t stored_count = 0;
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    if (writes[i] != nullptr && writes[i]->result && writes[i]->result->has_value() &&
        has_witness(agreed_.witnesses, slots_[i].contents.record->id))
      ++stored_count;
  }
  const Instant until =
      started + (2 * stored_count > agreed_.witnesses.size() ? kStoreWithin : kReadWithin);
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    if (writes[i] == nullptr) continue;
    Slot& slot = slots_[i];
    const bool is_in_time = co_await writes[i]->wait_until(until);
    if (!is_in_time) slot.drive->give_up();
    slot.has_stored = is_in_time && writes[i]->result->has_value();
    slot.problem.clear();
    if (slot.has_stored) continue;
    slot.problem =
        is_in_time ? writes[i]->result->error().to_string() : "the drive is not responding";
  }
}

// The caller holds the turn.
Task<Result<void>> CopyRecords::commit(CopyAgreement next) {
  PREDA_ASSERT(run_ > 0);
  if (!needs_quorum() && !is_majority(agreed_.witnesses) && !stored_names().empty())
    next.witnesses = agreed_.witnesses = {stored_names().front()};
  for (CopyName& witness : next.witnesses) {
    if (const Slot* const slot = slot_of(witness)) witness.place = slot->drive->place();
  }
  next.run = run_;
  next.step = ++step_;
  proposed_ = next;
  co_await store(next);
  if (!is_majority(next.witnesses) || !is_majority(agreed_.witnesses)) {
    Error error = too_few("failed to record which metadata copies are in sync");
    // The voter waits for space, and serves reads meanwhile.
    const auto is_full = [](const Slot& slot) {
      return slot.problem.starts_with(name_of(ErrorCode::NoSpace));
    };
    if (std::ranges::any_of(slots_, is_full)) error.code = ErrorCode::NoSpace;
    co_return error;
  }
  agreed_ = std::move(next);
  proposed_.reset();
  co_return Result<void>{};
}

Task<Result<void>> CopyRecords::agree(std::vector<CopyName> whole) {
  PREDA_CO_CHECK(co_await turn_.acquire(1, kNever));
  const SemaphoreHold turn{turn_, 1};
  CopyAgreement next = agreed_;
  next.whole = std::move(whole);
  co_return co_await commit(std::move(next));
}

// Additions come first, then removals of witnesses that are down: neither can cost the majority.
std::vector<CopyName> CopyRecords::next_witnesses(const std::vector<std::string>& places) const {
  const auto is_wanted = [&places](const std::string& place) {
    return std::ranges::find(places, place) != places.end();
  };
  std::vector<CopyName> next = agreed_.witnesses;
  for (const CopyName& name : stored_names()) {
    if (!is_wanted(name.place) || has_witness(next, name.id)) continue;
    next.push_back(name);
    return next;
  }
  // A removed drive is detached next, so it must not stand in for a drive that has no record yet.
  const auto is_removed = [&](const CopyName& witness) {
    const Slot* const slot = slot_of(witness);
    return slot != nullptr && !is_wanted(slot->drive->place());
  };
  const bool has_removed = next.size() > 1 && std::ranges::any_of(next, is_removed);
  if (next.size() <= places.size() && !has_removed) return next;
  const auto value = [&](const CopyName& witness) {
    const Slot* const slot = slot_of(witness);
    return std::pair{is_wanted(slot != nullptr ? slot->drive->place() : witness.place),
                     slot != nullptr && slot->has_stored};
  };
  next.erase(std::ranges::min_element(next, {}, value));
  return next;
}

Task<Result<void>> CopyRecords::change_witnesses(std::vector<std::string> places) {
  PREDA_CO_CHECK(co_await turn_.acquire(1, kNever));
  const SemaphoreHold turn{turn_, 1};
  for (;;) {
    // A proposal with an unknown outcome is superseded before the next change.
    CopyAgreement next = agreed_;
    if (!proposed_) next.witnesses = next_witnesses(places);
    if (!proposed_ && next.witnesses == agreed_.witnesses) co_return Result<void>{};
    const bool is_possible =
        is_majority(agreed_.witnesses) ? is_majority(next.witnesses) : !needs_quorum();
    if (!is_possible) co_return too_few("failed to update the metadata quorum");
    PREDA_CO_CHECK(co_await commit(std::move(next)));
  }
}

Task<void> CopyRecords::attach(std::shared_ptr<CopyDrive> drive) {
  (void)co_await turn_.acquire(1, kNever);
  const SemaphoreHold turn{turn_, 1};
  slots_.emplace_back().drive = std::move(drive);
}

Task<void> CopyRecords::detach(std::string place) {
  const auto drive = drive_at(place);
  {
    (void)co_await turn_.acquire(1, kNever);
    const SemaphoreHold turn{turn_, 1};
    std::erase_if(slots_, [&drive](const Slot& slot) { return slot.drive == drive; });
  }
  co_await drive->close();
}

Task<void> CopyRecords::detach_all() {
  while (!slots_.empty()) co_await detach(slots_.back().drive->place());
}

// The read runs outside the turn, so that a hanging drive does not delay agree().
Task<std::optional<CopyRecords::Contents>> CopyRecords::probe(std::string place) {
  const auto drive = drive_at(place);
  const std::uint64_t step = agreed_.step;
  const auto read = co_await drive->in_time(read_contents(drive), kReadWithin);
  (void)co_await turn_.acquire(1, kNever);
  const SemaphoreHold turn{turn_, 1};
  if (step != agreed_.step) co_return std::nullopt;
  Slot& slot = slot_at(place);
  const Result<void> own = read ? check_owner(*drive, *read) : Result<void>{read.error()};
  if (!own) {
    slot.has_stored = false;
    slot.problem = own.error().detail;
    co_return std::nullopt;
  }
  slot.contents.mark = read->mark;
  const auto& known = slot.contents.record;
  if (known && read->record && known->id == read->record->id) {
    if (slot.has_stored && !agreed_.is_later_than(read->record->agreed)) co_return std::nullopt;
  } else {
    slot.contents.record.reset();
    slot.problem = "the drive has no metadata quorum record";
    drive->unlock();  // the locked directory may belong to the previous drive
  }
  slot.has_stored = false;
  co_return *read;
}

Task<void> CopyRecords::admit(std::string place, Contents found) {
  (void)co_await turn_.acquire(1, kNever);
  const SemaphoreHold turn{turn_, 1};
  Slot& slot = slot_at(place);
  CopyRecord record = found.record.value_or(CopyRecord{});
  record.cluster = cluster_;
  record.node = node_;
  while (record.id == 0) record.id = env_.random.next_u64();
  record.promised = std::max(record.promised, run_);
  if (!record.agreed.is_later_than(agreed_)) record.agreed = agreed_;
  const auto written =
      co_await slot.drive->in_time(write_record(slot.drive, record, !found.record), kStoreWithin);
  slot.has_stored = written.has_value();
  slot.problem = written ? "" : written.error().to_string();
  if (written) slot.contents.record = std::move(record);
}

Task<void> CopyRecords::store_mark(CommitMark mark, Instant deadline) {
  std::vector<std::shared_ptr<Pending<void>>> writes;
  for (Slot& slot : slots_) {
    const bool is_busy = slot.mark_write != nullptr && !slot.mark_write->result;
    const auto& old = slot.contents.mark;
    const bool is_current = old && old->replica == mark.replica && old->index >= mark.index;
    if (!slot.has_stored || is_current) continue;
    if (!is_busy)
      slot.mark_write =
          slot.drive->begin(write_commit_mark(slot.drive, *slot.contents.record, mark));
    writes.push_back(slot.mark_write);
  }
  for (const auto& write : writes) (void)co_await write->wait_until(deadline);
}

}  // namespace predastore::raft

#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "copy/pass/pass.h"
#include "copy/settings/bucket_settings.h"
#include "importer/import_store.h"

namespace predastore::importer {

// One turn of a bucket's import: the rest of a pass, or all that a finish request needs. It stores
// its progress every second, so the next turn continues on any leader. Used on the leader's home
// loop.
class BucketRun {
 public:
  // `pool`, `marks` and what `target` refers to outlive this.
  BucketRun(copy::SettingsTarget target, copy::OrderSender& pool, copy::Marks& marks,
            std::string bucket, ImportSpec spec);

  Task<Result<void>> run();
  void cancel();
  const ImportSpec& spec() const { return spec_; }
  bool has_repeated_pass() const { return has_repeated_pass_; }
  bool has_found_changes() const { return has_found_changes_; }
  // How long a turn that ran out of space has then listed the source.
  Duration survey_time() const { return survey_time_; }

 private:
  Task<Result<void>> open();
  Task<Result<void>> work();
  Task<Result<void>> copy_settings(copy::SettingsStage stage);
  Task<Result<void>> make_comparing_pass();
  copy::PassOptions pass_options() const;
  Task<Result<void>> make_pass();
  Task<void> run_pass(std::optional<Result<void>>* result);
  Task<void> count_source();
  Task<Result<void>> reject_finish();
  Task<Result<void>> serve_removal_request();
  Task<Result<std::vector<copy::Difference>>> remove_marked(copy::Amount limit);
  Task<Result<std::vector<copy::Difference>>> sweep(copy::PassMode mode);
  bool may_open() const;
  Task<Result<void>> conclude_comparison();
  Task<void> record_failure(Error error);

  void advance(PhaseEvent event);
  void restart_pass();
  void complete_pass();
  void collect(copy::Tally tally);
  void add_differences(std::vector<copy::Difference> differences);
  Task<Result<void>> save();
  bool is_finishing() const { return spec_.finish.id > progress_.finish_id; }
  bool is_removing() const { return spec_.removal.id > progress_.removal_id; }
  MarkedAction marked_action() const { return action_for_marked(spec_, spec_.finish, progress_); }
  Instant deadline() const;
  std::int64_t now_ms() const;

  copy::SettingsTarget target_;
  Environment env_;
  copy::OrderSender& pool_;
  copy::Marks& marks_;
  ImportStore store_;
  const ImportSpec spec_;
  BucketRecord bucket_;
  ImportProgress progress_;
  std::vector<copy::Difference> unsaved_differences_;
  std::unique_ptr<copy::Source> source_;
  copy::SourceSettings settings_;
  std::vector<copy::SettingNote> setting_differences_;
  std::unique_ptr<copy::Pass> pass_;
  Signal pass_ended_;
  Duration survey_time_{};
  bool has_advanced_ = false;       // the cursor, in this turn
  bool has_repeated_pass_ = false;  // it was a catch-up pass
  bool has_found_changes_ = false;
  bool is_cancelled_ = false;
  bool may_save_ = false;  // `progress_` was loaded, and no save has failed since
  TaskGroup tasks_;
};

}  // namespace predastore::importer

#include "cli/import/import_output.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <map>

#include "cli/cluster/answer_fields.h"
#include "cli/table.h"

namespace predastore::cli {
namespace {

constexpr Duration kProgressLogInterval = 10s;

bool is_finishing_phase(const api::BucketImport& import) {
  return import.phase == "last-pass" || import.phase == "comparing";
}

// Catch-up passes are short and frequent, so their share is noise.
std::string import_phase_text(const api::BucketImport& import) {
  if (import.pending_finish_id != 0 && !is_finishing_phase(import)) return "last-pass";
  if (!import.active || !import.percent || import.phase == "catching-up") return import.phase;
  return fmt::format("{} {:.0f}%", import.phase, std::min(*import.percent, 99.0));
}

// What the bucket holds, and the problems of the last pass.
api::ImportPass imported_so_far(const api::BucketImport& import) {
  api::ImportPass counts = import.last_pass.value_or(import.pass);
  counts.versions = import.stored_versions.value_or(0);
  counts.bytes = import.stored_bytes.value_or(0);
  return counts;
}

std::string import_caught_up_text(const api::BucketImport& import, std::int64_t now_ms) {
  if (!import.active || import.caught_up_ms == 0) return "-";
  const std::int64_t age_ms = std::max<std::int64_t>(0, now_ms - import.caught_up_ms);
  return duration_text(static_cast<double>(age_ms) / 1000) + " ago";
}

std::string import_table_text(const api::ImportList& list) {
  Table table{"BUCKET",           "PHASE",           numeric("VERSIONS"), numeric("SIZE"),
              numeric("SKIPPED"), numeric("FAILED"), "CAUGHT UP",         "SOURCE"};
  for (const api::BucketImport& import : list.imports) {
    const api::ImportPass last = imported_so_far(import);
    table.add(
        import.bucket, import_phase_text(import), last.versions, size_text(last.bytes),
        std::max(last.skipped, import.pass.skipped), std::max(last.failed, import.pass.failed),
        import_caught_up_text(import, list.time_ms), import.endpoint + "/" + import.source_bucket);
  }
  return table.text();
}

std::string import_remarks_text(const api::BucketImport& import) {
  std::string text;
  const std::string bucket = printable(import.bucket);
  if (import.active && !import.error.empty())
    text += fmt::format("error    {}: {} (retrying)\n", bucket, printable(import.error));
  if (import.active) {
    for (const api::ImportDifference& problem : import.problems) text += difference_line(problem);
  }
  if (const std::string held = held_removals_text(import); !held.empty())
    text += fmt::format("warning  {}\n", printable(held));
  text += deletes_line(import);
  if (import.deletes_need_consent)
    text += fmt::format(
        "warning  {0}: `import finish` needs --accept-deletes or --ignore-deletes; see `predastore "
        "import deletes {0}`\n",
        bucket);
  if (import.follow_emptied)
    text += fmt::format(
        "note     {}: `import finish` follows any number of deletes, until you repeat `import "
        "start` without "
        "--follow-emptied\n",
        bucket);
  if (import.pending_finish_id != 0 || import.phase == "cancelled") return text;
  if (!import.finish_error.empty() &&
      (import.finish_lacked_consent || import.finish_error == import.error))
    return text;
  if (!import.finish_error.empty())
    text += fmt::format("finish   {}: the last comparison failed: {}\n", bucket,
                        printable(import.finish_error));
  else if (import.difference_count > 0)
    text += fmt::format("finish   {0}: {1}; see `predastore import differences {0}`\n", bucket,
                        counted(import.difference_count, "difference"));
  return text;
}

}  // namespace

std::string buckets_text(const std::vector<std::string>& buckets) {
  return buckets.size() == 1 ? "bucket " + printable(buckets.front())
                             : counted(buckets.size(), "bucket");
}

std::string versions_text(std::uint64_t versions, std::uint64_t bytes) {
  return fmt::format("{} ({})", counted(versions, "version"), size_text(bytes));
}

std::string deletes_line(const api::BucketImport& import) {
  std::vector<std::string> parts;
  if (import.deleted_versions > 0)
    parts.push_back(versions_text(import.deleted_versions, import.deleted_bytes) +
                    " deleted at the source and kept here");
  // Older releases did not count the bytes.
  if (import.versions_removed > 0)
    parts.push_back((import.bytes_removed > 0
                         ? versions_text(import.versions_removed, import.bytes_removed)
                         : counted(import.versions_removed, "version")) +
                    " deleted at the source and removed here");
  if (import.hidden_objects > 0)
    parts.push_back(counted(import.hidden_objects, "object") + " hidden by new delete markers");
  if (parts.empty()) return {};
  return fmt::format("deletes  {}: {}\n", printable(import.bucket), fmt::join(parts, "; "));
}

std::string held_removals_text(const api::BucketImport& import) {
  if (!import.last_pass || import.last_pass->held == 0) return {};
  std::string text = fmt::format(
      "bucket {} may hold the only copy of {} that the source has lost; {} had been removed here "
      "before",
      import.bucket, counted(import.last_pass->held, "version"), import.versions_removed);
  if (import.active)
    text += fmt::format(
        ". To keep the rest, run `predastore import finish {} --force`. To remove it, repeat "
        "`import start` for this bucket with --follow-emptied",
        import.bucket);
  return text;
}

std::string import_limits_text(const api::ImportList& list) {
  const std::uint64_t rate = list.limits.bytes_per_second.value_or(0);
  return fmt::format("{}, {} per node",
                     rate == 0 ? "no rate limit" : "at most " + size_text(rate) + "/s",
                     counted(list.limits.requests_per_node.value_or(0), "concurrent request"));
}

std::string import_list_text(const api::ImportList& list) {
  if (list.imports.empty()) return "No bucket is being imported.\n";
  std::string text = import_table_text(list);
  std::string remarks;
  std::uint64_t rate = 0;
  for (const api::BucketImport& import : list.imports) {
    remarks += import_remarks_text(import);
    rate += import.bytes_per_second;
  }
  if (!remarks.empty()) text += "\n" + remarks;
  if (list.state == "running")
    text += fmt::format("\nReading {}/s; {}.\n", size_text(rate), import_limits_text(list));
  else if (list.state != "idle")
    text += fmt::format("\nThe import job is {}. Run `predastore import resume` to continue.\n",
                        printable(list.state));
  return text;
}

std::string import_progress_text(const api::ImportList& list) {
  std::map<std::string, std::uint64_t> phases;
  api::ImportPass sum;
  std::uint64_t rate = 0;
  std::string error;
  for (const api::BucketImport& import : list.imports) {
    ++phases[import.phase];
    const api::ImportPass done = is_finishing_phase(import) ? import.pass : imported_so_far(import);
    sum.versions += done.versions;
    sum.bytes += done.bytes;
    rate += import.bytes_per_second;
    if (error.empty() && import.active) error = import.error;
  }
  std::string text;
  for (const auto& [phase, count] : phases)
    text += fmt::format("{}{} {}", text.empty() ? "" : ", ", count, phase);
  if (list.imports.size() == 1) text = import_phase_text(list.imports.front());
  text += fmt::format(": {}, {}, reading {}/s", counted(sum.versions, "version"),
                      size_text(sum.bytes), size_text(rate));
  if (!error.empty()) text += "; retrying: " + error;
  return printable(text);
}

std::string difference_line(const api::ImportDifference& difference) {
  std::string name =
      difference.bucket + (difference.kind == "setting" ? " " : "/") + difference.key;
  if (!difference.version_id.empty() && difference.version_id != "null")
    name += fmt::format(" (version {})", difference.version_id);
  return printable(fmt::format("{:<7}  {}: {}", difference.kind, name, difference.detail)) + "\n";
}

void DifferencePrinter::add(const api::ImportDifference& difference) {
  add(difference_line(difference), encode_json(difference));
}

void DifferencePrinter::add(const std::string& line, const std::string& json) {
  if (!is_json_)
    fmt::print("{}", line);
  else if (count_ == 0)
    fmt::print("{{\"{}\":[\n{}", member_, printable_json(json));
  else
    fmt::print(",\n{}", printable_json(json));
  ++count_;
}

void DifferencePrinter::close(const std::string& others) {
  if (!is_json_) return;
  if (count_ == 0) fmt::print("{{\"{}\":[", member_);
  fmt::print("],{}\n", printable_json(others.substr(1)));
}

ProgressLine::ProgressLine() : is_terminal_(::isatty(STDERR_FILENO) != 0) {}

void ProgressLine::show(const std::string& text, Instant now) {
  if (!is_terminal_) {
    if (!next_at_) next_at_ = now + kProgressLogInterval;
    if (now < *next_at_) return;
    next_at_ = now + kProgressLogInterval;
    fmt::print(stderr, "{}\n", text);
    return;
  }
  // A line that wraps could not be rewritten.
  winsize size{};
  const bool has_size = ::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 1;
  std::fflush(stdout);
  fmt::print(stderr, "\r\033[K{:.{}}", text, has_size ? size.ws_col - 1 : 79);
  is_visible_ = true;
}

void ProgressLine::clear() {
  if (std::exchange(is_visible_, false)) std::fputs("\r\033[K", stderr);
}

}  // namespace predastore::cli

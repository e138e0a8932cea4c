#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "cli/cluster/answer_fields.h"
#include "cli/import/import_commands.h"
#include "cli/import/import_output.h"
#include "cli/import/source_options.h"
#include "cli/table.h"

namespace predastore::cli {

struct PlannedBucket {
  std::string bucket{};
  std::string source_bucket{};
  std::string destination{};
  std::vector<std::string> errors{};
  std::vector<api::ImportSettingNote> settings{};
  std::optional<std::uint64_t> quota_bytes{};
  bool source_readable = false;
  api::ImportCounts counts{};

  bool exceeds_quota() const { return quota_bytes && counts.bytes > *quota_bytes; }
};
BOOST_DESCRIBE_STRUCT(PlannedBucket, (),
                      (bucket, source_bucket, destination, errors, settings, quota_bytes,
                       source_readable, counts))

// The members of the JSON output that follow "findings".
struct ImportPlan {
  std::vector<PlannedBucket> buckets{};
  api::ImportCounts total{};
  std::uint64_t needed_bytes = 0;  // without what running imports have copied
  std::uint64_t free_bytes = 0;
  bool fits = false;
  bool can_start = false;
  std::vector<std::string> notes{};
  std::optional<std::string> error{};  // the plan is incomplete
  std::vector<std::string> omitted{};  // see api::DirectorySummary
};
BOOST_DESCRIBE_STRUCT(ImportPlan, (),
                      (buckets, total, needed_bytes, free_bytes, fits, can_start, notes, error,
                       omitted))

namespace {

void add_import_counts(api::ImportCounts& sum, const api::ImportCounts& counts) {
  sum.objects += counts.objects;
  sum.versions += counts.versions;
  sum.delete_markers += counts.delete_markers;
  sum.bytes += counts.bytes;
  sum.stored_bytes += counts.stored_bytes;
  sum.skipped += counts.skipped;
  sum.failed += counts.failed;
  sum.losses += counts.losses;
}

class ImportPlanner {
 public:
  ImportPlanner(ImportClient& client, const NamedSource& named, bool is_quick)
      : client_(client),
        source_(named.source),
        is_quick_(is_quick && !source_.directories),
        findings_(client_.is_json(), "findings") {
    plan_.omitted = named.omitted;
  }

  // Prints only the losses, to standard error.
  CommandResult<ImportPlan> check(std::vector<BucketMapping> named) {
    is_check_ = true;
    const CommandResult<void> examined = examine_source(std::move(named));
    progress_.clear();
    if (!examined) return examined.error();
    return plan_;
  }

  CommandResult<ImportPlan> run(std::vector<BucketMapping> named) {
    const CommandResult<void> examined = examine_source(std::move(named));
    progress_.clear();
    if (!examined) plan_.error = examined.error().message;
    if (examined || findings_.count() > 0) findings_.close(encode_json(plan_));
    if (!examined) return examined.error();
    if (!client_.is_json() && has_printed_) fmt::print("\n");
    return plan_;
  }

 private:
  CommandResult<void> examine_source(std::vector<BucketMapping> named) {
    PREDA_TRY(const api::ImportList known, client_.call(api::kListImports));
    PREDA_TRY(const BucketSelection selection,
              select_source_buckets(client_, std::move(named), source_, known));
    for (const BucketMapping& mapping : selection.mappings) {
      PREDA_CHECK(examine_bucket(mapping));
    }
    PREDA_TRY(const api::ImportSpace space, client_.call(api::kGetImportSpace));
    plan_.free_bytes = space.free_bytes;
    plan_.fits = plan_.needed_bytes <= plan_.free_bytes &&
                 std::ranges::none_of(plan_.buckets, &PlannedBucket::exceeds_quota);
    plan_.can_start = std::ranges::all_of(
        plan_.buckets, [](const PlannedBucket& bucket) { return bucket.errors.empty(); });
    add_notes(selection, space);
    return {};
  }

  CommandResult<void> examine_bucket(const BucketMapping& mapping) {
    const api::ImportRequest request{source_, mapping.source_bucket, mapping.bucket};
    PREDA_TRY(const api::ImportCheck check, client_.call(api::kCheckImport, {}, request));
    is_minio_ = is_minio_ || check.minio;
    has_minio_profile_ = check.minio_profile;
    PlannedBucket& planned = plan_.buckets.emplace_back(
        PlannedBucket{mapping.bucket, mapping.source_bucket, check.destination, check.errors,
                      check.settings, check.quota_bytes, check.source_readable});
    for (const api::ImportSettingNote& note : check.settings) {
      if (is_check_ && !note.lost) continue;
      print_line({mapping.bucket,
                  "setting",
                  note.setting,
                  {},
                  (note.lost ? "not kept: " : "") + note.detail});
    }
    if (!check.source_readable) return {};
    PREDA_CHECK(scan_bucket(planned));
    if (!check.quota_bytes && check.source_quota_bytes)
      note_exceeded_source_quota(planned, *check.source_quota_bytes);
    const auto bytes = static_cast<double>(std::max<std::uint64_t>(planned.counts.bytes, 1));
    const double remaining = std::max(0.0, 1 - static_cast<double>(check.imported_bytes) / bytes);
    plan_.needed_bytes +=
        static_cast<std::uint64_t>(static_cast<double>(planned.counts.stored_bytes) * remaining);
    return {};
  }

  CommandResult<void> scan_bucket(PlannedBucket& planned) {
    api::ImportScanRequest request{source_, planned.source_bucket, planned.bucket, is_quick_};
    for (;;) {
      progress_.show(
          fmt::format("scanning {}: {} and {} so far", printable(planned.source_bucket),
                      counted(plan_.total.versions, "version"), size_text(plan_.total.bytes)),
          client_.now());
      PREDA_TRY(const api::ImportScanPage page, client_.call(api::kScanImport, {}, request));
      add_import_counts(planned.counts, page.counts);
      add_import_counts(plan_.total, page.counts);
      for (const api::ImportDifference& finding : page.findings) {
        progress_.clear();
        if (is_check_)
          print_line(finding);
        else
          findings_.add(finding);
        has_printed_ = true;
      }
      leftovers_ += page.leftovers.value_or(0);
      if (!page.next_token) return {};
      request.token = *page.next_token;
    }
  }

  // MinIO enforces quotas loosely, so its buckets can be larger.
  void note_exceeded_source_quota(const PlannedBucket& planned, std::uint64_t quota_bytes) {
    if (planned.counts.bytes <= quota_bytes) return;
    plan_.notes.push_back(fmt::format(
        "Bucket {} holds {}, above its quota of {}, and will reject writes after "
        "`import finish`. Raise the quota at the source.",
        planned.source_bucket, size_text(planned.counts.bytes), size_text(quota_bytes)));
  }

  // In JSON, the notes about settings are members of their bucket.
  void print_line(const api::ImportDifference& note) {
    if (client_.is_json() && !is_check_) return;
    progress_.clear();
    fmt::print(is_check_ ? stderr : stdout, "{}", difference_line(note));
    has_printed_ = true;
  }

  void add_notes(const BucketSelection& selection, const api::ImportSpace& space) {
    std::vector<std::string>& notes = plan_.notes;
    if (!selection.finished.empty())
      notes.push_back(
          fmt::format("Left out {} whose import has finished.", buckets_text(selection.finished)));
    if (!space.nodes_down.empty())
      notes.push_back(fmt::format("The free space is an estimate, because nodes are down: {}.",
                                  fmt::join(space.nodes_down, ", ")));
    notes.emplace_back("Incomplete multipart uploads, object ACLs and owners are not imported.");
    if (is_quick_)
      notes.emplace_back(
          "--quick read only the listings. It did not check whether each version is readable, "
          "uses SSE-C, needs a master key, or has metadata that cannot be kept.");
    if (leftovers_ > 0)
      notes.push_back(fmt::format(
          "Left out {} that most drives lack, as after a delete that a drive has missed.",
          counted(leftovers_, "version")));
    if (is_minio_ && !source_.directories) notes.emplace_back(kUnlistedKeysNote);
    if (is_minio_ && !has_minio_profile_)
      notes.emplace_back(
          "Applications may rely on MinIO's defaults, such as any region and CORS for all origins. "
          "To keep them, turn on the MinIO profile: `predastore cluster set --minio-profile on`.");
  }

  ImportClient& client_;
  api::ImportSource source_;
  bool is_quick_;
  DifferencePrinter findings_;
  ProgressLine progress_;
  ImportPlan plan_;
  std::uint64_t leftovers_ = 0;
  bool is_check_ = false;
  bool is_minio_ = false;
  bool has_minio_profile_ = false;
  bool has_printed_ = false;
};

std::string planned_name(const PlannedBucket& bucket) {
  if (bucket.bucket == bucket.source_bucket) return bucket.bucket;
  return bucket.source_bucket + "=" + bucket.bucket;
}

void print_import_plan(const ImportPlan& plan) {
  Table table{"BUCKET",        numeric("OBJECTS"),   numeric("VERSIONS"), numeric("DELETE MARKERS"),
              numeric("SIZE"), numeric("ON DRIVES"), "DESTINATION"};
  const auto add_row = [&](const std::string& name, const api::ImportCounts& counts,
                           const std::string& destination) {
    table.add(name, counts.objects, counts.versions, counts.delete_markers, size_text(counts.bytes),
              size_text(counts.stored_bytes), destination);
  };
  std::uint64_t lost_settings = 0;
  for (const PlannedBucket& bucket : plan.buckets) {
    if (bucket.source_readable) add_row(planned_name(bucket), bucket.counts, bucket.destination);
    for (const api::ImportSettingNote& note : bucket.settings) lost_settings += note.lost ? 1 : 0;
  }
  if (plan.buckets.size() != 1) add_row("total", plan.total, "-");
  table.print();
  fmt::print("\nspace    {} needed with parity, {} free: {}\n", size_text(plan.needed_bytes),
             size_text(plan.free_bytes),
             plan.needed_bytes <= plan.free_bytes ? "fits" : "does not fit");
  fmt::print("losses   {} skipped, {} unreadable, {} with lost attributes; {} not kept\n",
             counted(plan.total.skipped, "version"), plan.total.failed, plan.total.losses,
             counted(lost_settings, "bucket setting"));
  for (const std::string& note : plan.notes) fmt::print("note     {}\n", printable(note));
}

// Empty if the import can start and fits.
std::vector<std::string> import_obstacles(const ImportPlan& plan, bool accepts_losses) {
  std::vector<std::string> obstacles;
  std::uint64_t losses =
      plan.total.skipped + plan.total.failed + plan.total.losses + plan.omitted.size();
  for (const PlannedBucket& bucket : plan.buckets) {
    for (const api::ImportSettingNote& note : bucket.settings) losses += note.lost ? 1 : 0;
    obstacles.insert(obstacles.end(), bucket.errors.begin(), bucket.errors.end());
    if (bucket.exceeds_quota())
      obstacles.push_back(fmt::format(
          "bucket {0} needs {1}, but its quota is {2}. Raise it with `predastore bucket set {0} "
          "--quota SIZE`",
          bucket.bucket, size_text(bucket.counts.bytes), size_text(*bucket.quota_bytes)));
  }
  if (plan.needed_bytes > plan.free_bytes)
    obstacles.push_back(fmt::format(
        "the import does not fit: it needs {} more space. Add drives, or import fewer buckets",
        size_text(plan.needed_bytes - plan.free_bytes)));
  if (losses == 0 || accepts_losses) return obstacles;
  obstacles.insert(obstacles.end(), plan.omitted.begin(), plan.omitted.end());
  obstacles.push_back(fmt::format(
      "{} cannot be kept. Fix the causes, or run `predastore import start` with --accept-losses",
      counted(losses, "listed item")));
  return obstacles;
}

CommandResult<void> import_plan(ImportClient& client, const SourceOptions& arguments,
                                bool is_quick) {
  PREDA_TRY(const NamedSource named, load_named_source(client, arguments));
  ImportPlanner planner{client, named, is_quick};
  PREDA_TRY(const ImportPlan plan, planner.run(named.buckets));
  const bool is_table = !client.is_json();
  if (is_table && std::ranges::any_of(plan.buckets, &PlannedBucket::source_readable))
    print_import_plan(plan);
  const std::vector<std::string> obstacles = import_obstacles(plan, !named.source.directories);
  if (!obstacles.empty()) return errors_of_buckets("the import would fail", obstacles);
  if (is_table && plan.buckets.empty())
    fmt::print("All buckets of the source have been imported.\n");
  else if (is_table)
    fmt::print("\nNothing was changed. Run `predastore import start` to start the import.\n");
  return {};
}

}  // namespace

CommandResult<void> check_directory_import(ImportClient& client, const NamedSource& named,
                                           bool accepts_losses) {
  ImportPlanner planner{client, named, false};
  PREDA_TRY(const ImportPlan plan, planner.check(named.buckets));
  const std::vector<std::string> obstacles = import_obstacles(plan, accepts_losses);
  if (obstacles.empty()) return {};
  return errors_of_buckets("no import was started", obstacles);
}

void add_import_plan(Command& group) {
  ImportCommand plan{group, "plan", "Report the size of an import, and what it cannot keep"};
  auto& source = plan.state<SourceOptions>();
  add_import_source_options(plan, source);
  plan.runs(import_plan, source,
            plan.flag("--quick", "Read only the listings, and not the headers of every version"));
  plan.footer("Changes nothing. Exits with 1 if the import could not start or does not fit.");
}

}  // namespace predastore::cli

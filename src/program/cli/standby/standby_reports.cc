#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "admin/api/retained.h"
#include "cli/import/import_commands.h"
#include "cli/import/import_output.h"
#include "cli/standby/standby_output.h"

// `standby problems` and `standby verify`.
namespace predastore::cli {
namespace {

struct StandbyProblemTotals {
  bool truncated = false;
};
BOOST_DESCRIBE_STRUCT(StandbyProblemTotals, (), (truncated))

struct StandbyVerifyTotals {
  std::uint64_t buckets = 0;
  std::uint64_t versions = 0;
  std::uint64_t difference_count = 0;
  std::vector<std::string> errors{};
  bool has_ended = true;  // not printed
};
BOOST_DESCRIBE_STRUCT(StandbyVerifyTotals, (), (buckets, versions, difference_count, errors))

void print_standby_problems(DifferencePrinter& printer, const api::StandbyProblemPage& page) {
  for (const api::StandbyProblem& problem : page.problems)
    printer.add(standby_problem_line(problem), encode_json(problem));
}

StandbyVerifyTotals sum_verifications(const api::StandbyStatus& status) {
  StandbyVerifyTotals totals;
  for (const api::StandbyBucket& bucket : status.buckets) {
    if (!bucket.verification) continue;
    ++totals.buckets;
    totals.versions += bucket.verification->versions;
    totals.difference_count += bucket.verification->differences;
    totals.has_ended = totals.has_ended && bucket.verification->ended;
    if (!bucket.verification->error.empty())
      totals.errors.push_back(
          fmt::format("cannot compare bucket {}: {}", bucket.bucket, bucket.verification->error));
  }
  return totals;
}

CommandResult<api::StandbyStatus> run_standby_verification(ImportClient& client,
                                                           const api::VerifyStandby& request) {
  PREDA_TRY(api::StandbyStatus status, client.call(api::kVerifyStandby, {}, request));
  const std::uint64_t id = status.verify_id;
  const Instant since = client.now();
  for (ProgressLine progress; status.verify_id == id && !status.ended_ms;) {
    const StandbyVerifyTotals totals = sum_verifications(status);
    if (totals.has_ended) return status;
    std::string text = "compared " + counted(totals.versions, "version");
    if (!status.error.empty()) text += "; the standby is failing: " + printable(status.error);
    progress.show(text, client.now());
    client.pause_polling(since);
    PREDA_TRY(status, client.call(api::kGetStandby));
  }
  return CommandError{kExitFailed,
                      "another request has ended this comparison; see `predastore standby status`"};
}

CommandResult<void> print_diverged(ImportClient& client, DifferencePrinter& printer,
                                   const std::string& bucket) {
  api::SelectRetained request;
  do {
    PREDA_TRY(const api::RetainedVersions page, client.call(api::kListRetained, {bucket}, request));
    for (const api::RetainedVersion& version : page.versions) {
      if (!version.is_diverged.value_or(false)) continue;
      const api::StandbyProblem problem{
          bucket, "diverged", version.key, version.version_id,
          fmt::format("exists only here, as retained version {}; see `predastore standby restore`",
                      version.id)};
      printer.add(standby_problem_line(problem), encode_json(problem));
    }
    request.next_token = page.next_token.value_or("");
  } while (!request.next_token.empty());
  return {};
}

CommandResult<void> standby_problems(ImportClient& client, std::vector<std::string> buckets) {
  PREDA_TRY(api::StandbyProblemPage notes, client.call(api::kListStandbyNotes));
  PREDA_TRY(const api::StandbyStatus status, client.call(api::kGetStandby));
  if (buckets.empty()) {
    for (const api::StandbyBucket& bucket : status.buckets) {
      if (bucket.failed + bucket.skipped + bucket.inexact + bucket.diverged > 0)
        buckets.push_back(bucket.bucket);
    }
  } else {
    std::erase_if(notes.problems, [&buckets](const api::StandbyProblem& note) {
      return std::ranges::count(buckets, note.bucket) == 0;
    });
    for (const api::StandbyProblem& note : notes.problems) {
      if (note.kind == "bucket") std::erase(buckets, note.bucket);
    }
  }
  DifferencePrinter printer{client.is_json(), "problems"};
  StandbyProblemTotals totals;
  for (const std::string& bucket : buckets) {
    PREDA_TRY(const api::StandbyProblemPage page, client.call(api::kListStandbyProblems, {bucket}));
    print_standby_problems(printer, page);
    totals.truncated = totals.truncated || page.truncated;
    const auto found = std::ranges::find(status.buckets, bucket, &api::StandbyBucket::bucket);
    if (found == status.buckets.end() || found->diverged == 0) continue;
    PREDA_CHECK(print_diverged(client, printer, bucket));
  }
  print_standby_problems(printer, notes);
  std::string rest =
      totals.truncated ? " To list the others, run `predastore standby verify`." : "";
  if (notes.truncated) rest += " Further buckets, settings or identities may differ.";
  totals.truncated = totals.truncated || notes.truncated;
  printer.close(encode_json(totals));
  if (!client.is_json()) fmt::print("Listed {}.{}\n", counted(printer.count(), "problem"), rest);
  return {};
}

CommandResult<void> standby_verify(ImportClient& client, const api::VerifyStandby& request) {
  PREDA_TRY(const api::StandbyStatus status, run_standby_verification(client, request));
  DifferencePrinter printer{client.is_json(), "differences"};
  for (const api::StandbyBucket& bucket : status.buckets) {
    bool has_more = bucket.verification && bucket.verification->differences > 0;
    for (std::uint32_t number = 0; has_more; ++number) {
      PREDA_TRY(const api::StandbyProblemPage page,
                client.call(api::kListStandbyDifferences, {bucket.bucket, std::to_string(number)}));
      print_standby_problems(printer, page);
      has_more = page.truncated;
    }
  }
  StandbyVerifyTotals totals = sum_verifications(status);
  for (const api::StandbyProblem& problem : status.problems) {
    if (problem.kind == "bucket" && request.buckets.empty())
      totals.errors.push_back(
          fmt::format("cannot compare bucket {}: {}", problem.bucket, problem.detail));
  }
  printer.close(encode_json(totals));
  if (!totals.errors.empty()) return errors_of_buckets("the comparison failed", totals.errors);
  const std::string summary =
      fmt::format("{} in {} of {}", counted(totals.difference_count, "difference"),
                  counted(totals.versions, "version"), counted(totals.buckets, "bucket"));
  const char* const cause =
      status.rewound_to_ms ? ". The standby is rewound, so all later changes of the source count"
                           : "";
  if (totals.difference_count > 0) return CommandError{kExitFailed, "found " + summary + cause};
  if (client.is_json()) return {};
  fmt::print("Found {}.\n", summary);
  if (status.state == "paused" && status.all_buckets && request.buckets.empty())
    fmt::print("Buckets that the source has created during the pause were not compared.\n");
  return {};
}

}  // namespace

void add_standby_reports(Command& standby) {
  ImportCommand problems{standby, "problems",
                         "List the objects, settings and identities that were not copied"};
  problems.runs(standby_problems, problems.buckets("Buckets (default: all)"));

  ImportCommand verify{standby, "verify", "Let the copy catch up, and compare it with the source"};
  auto& request = verify.state<api::VerifyStandby>();
  verify.runs(standby_verify, request);
  verify.option("BUCKET", request.buckets, "Buckets (default: all)");
  verify
      .option("--level", request.level,
              "Compare the listings; also headers, tags and locks; or also the data")
      .one_of({"listing", "metadata", "bytes"})
      .shows_default();
  verify.footer(
      "Changes nothing, and works while clients write to the source. Prints the differences,\n"
      "and exits with 1 if there is one.");
}

}  // namespace predastore::cli

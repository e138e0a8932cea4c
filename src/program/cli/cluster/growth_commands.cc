#include "cli/cluster/growth_commands.h"

#include <fmt/format.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <boost/json.hpp>
#include <chrono>
#include <cstdio>
#include <memory>
#include <thread>

#include "base/text.h"
#include "cli/cluster/admin_call.h"
#include "cli/cluster/answer_fields.h"
#include "cli/cluster/cluster_options.h"
#include "cli/commands.h"
#include "cli/exit_codes.h"

namespace predastore::cli {

namespace {

constexpr std::chrono::seconds kWatchInterval{1};

// What the options of all these commands are parsed into.
struct Parsed : AskingArguments {
  std::uint64_t job = 0;
  std::string name;
  std::string rate;
  bool is_all = false;
  bool is_watched = false;
};
using Shared = std::shared_ptr<Parsed>;

// ---- jobs

constexpr std::size_t kJobTargetWidthMin = 20;

std::string job_line(const api::Job& job, std::size_t target_width = kJobTargetWidthMin) {
  return fmt::format(
      "{:>4}  {:<14}  {:<{}}  {:<9}  {:>5.1f} %  {:>9}  {:>10}  {:>12}  {:>8}  {:<16}  {}\n",
      job.id, job.kind, job.argument.empty() ? "-" : job.argument, target_width, job.state,
      job.percent, job.items_done, size_text(job.bytes_done),
      size_text(job.bytes_per_second) + "/s",
      job.seconds_left ? duration_text(*job.seconds_left) : "-", job.started_by.value_or("-"),
      job.detail);
}

void print_jobs(const api::JobList& list) {
  std::size_t target_width = kJobTargetWidthMin;
  for (const api::Job& job : list.jobs) target_width = std::max(target_width, job.argument.size());
  fmt::print("{:>4}  {:<14}  {:<{}}  {:<9}  {:>7}  {:>9}  {:>10}  {:>12}  {:>8}  {:<16}  {}\n",
             "ID", "KIND", "TARGET", target_width, "STATE", "DONE", "CHANGED", "BYTES", "RATE",
             "LEFT", "BY", "DETAIL");
  for (const api::Job& job : list.jobs) fmt::print("{}", job_line(job, target_width));
}

void print_job(const api::Job& job) { print_jobs({.jobs = {job}}); }

// Taken from the response text, to keep the fields that this build does not know.
std::string job_json(const RawReply& reply, std::ptrdiff_t index) {
  const boost::json::value list = boost::json::parse(reply.json);
  return boost::json::serialize(list.at("jobs").at(static_cast<std::size_t>(index))) + "\n";
}

// Until the job has ended; one that failed or was cancelled is exit code 1.
int watch(const ClusterChoice& cluster, std::uint64_t id) {
  for (std::string last;; std::this_thread::sleep_for(kWatchInterval)) {
    const auto reply = call_cluster(cluster, api::kListJobs);
    if (reply.exit_code == kExitUnreachable) continue;
    if (reply.exit_code != kExitOk) return reply.exit_code;
    const std::vector<api::Job>& jobs = reply.body.jobs;
    const auto job = std::ranges::find(jobs, id, &api::Job::id);
    if (job == jobs.end())
      return fail(kExitNotFound,
                  fmt::format("job {} was not found. List the jobs with `predastore job ls`", id));
    const std::string line =
        cluster.is_json() ? job_json(reply, job - jobs.begin()) : job_line(*job);
    if (line != last) fmt::print("{}", line);
    std::fflush(stdout);
    last = line;
    if (job->state == "done") return kExitOk;
    if (job->state == "failed" || job->state == "cancelled") return kExitFailed;
  }
}

int set_rate_limit(const ClusterChoice& cluster,
                   api::Endpoint<api::RateLimit, api::RateLimit> endpoint,
                   const std::string& rate) {
  std::string_view size = rate;
  if (size.ends_with("/s")) size.remove_suffix(2);
  const std::optional<std::uint64_t> bytes = parse_size(size);
  if (!bytes)
    return fail(
        kExitUsage,
        fmt::format(
            "\"{}\" is not a valid rate. Specify bytes per second, such as 67108864 or 64MiB",
            rate));
  const auto reply = call_cluster(cluster, endpoint, {}, {static_cast<std::int64_t>(*bytes)});
  // Scripts written for earlier releases parse JSON in every output mode.
  if (::isatty(STDOUT_FILENO) == 0) return reply.print_json();
  return reply.print(cluster, [&bytes](const api::RateLimit&) {
    if (*bytes == 0)
      fmt::print("removed the rate limit\n");
    else
      fmt::print("set the rate limit to {} per second\n", size_text(static_cast<double>(*bytes)));
  });
}

void add_jobs(CLI::App& root, const Shared& parsed) {
  CLI::App* job = add_family(root, "job", "Manage background jobs");
  add_asking_command(*job, parsed, "ls", "List the jobs", print_action(api::kListJobs, print_jobs));
  const auto with_id = [&](CLI::App* app) {
    app->add_option("ID", parsed->job, "Job id, as shown by `job ls`")->required();
  };
  with_id(add_asking_command(*job, parsed, "watch", "Show the progress of a job until it finishes",
                             [](const Parsed& p) { return watch(p.cluster, p.job); }));
  const auto add_verb = [&](const std::string& verb, const char* help) {
    with_id(add_asking_command(*job, parsed, verb, help, [verb](const Parsed& p) {
      return call_cluster(p.cluster, api::kChangeJob, {std::to_string(p.job), verb})
          .print(p.cluster, print_job);
    }));
  };
  add_verb("pause", "Pause a job");
  add_verb("resume", "Resume a paused job");
  add_verb("cancel", "Cancel a job");
  add_verb("retry", "Retry a failed job immediately");
  add_rate_command(*job, parsed->command, "Limit the combined transfer rate of all jobs",
                   api::kSetJobRate);
  job->footer(
      "After a failover, the new leader resumes all jobs.\n\n"
      "EXAMPLES\n"
      "    predastore job ls\n"
      "    predastore job watch 3\n"
      "    predastore job pause 3\n"
      "    predastore job resume 3\n"
      "    predastore job cancel 3\n"
      "    predastore job retry 3\n"
      "    predastore job rate 64MiB");
}

// ---- schemes

int migrate(const Parsed& parsed) {
  if (parsed.is_all == !parsed.name.empty())
    return fail(kExitUsage, "specify either a bucket or --all");
  const auto reply = call_cluster(parsed.cluster, api::kStartJob, {},
                                  {.kind = "rs-migrate", .bucket = parsed.name});
  return report_started_job(parsed.cluster, reply, parsed.is_watched);
}

void add_rs(CLI::App& root, const Shared& parsed) {
  CLI::App* rs = add_family(root, "rs", "Migrate objects between Reed-Solomon schemes");
  CLI::App* app = add_asking_command(
      *rs, parsed, "migrate", "Re-encode existing objects with the scheme of their bucket or class",
      migrate);
  app->add_option("BUCKET", parsed->name, "Bucket name");
  app->add_flag("--all", parsed->is_all, "Migrate all buckets");
  app->add_flag("--watch", parsed->is_watched, "Show the progress until the job finishes");
  rs->footer(
      "A background job reads, verifies and rewrites each version. Clients can read and\n"
      "overwrite objects during the migration.\n\n"
      "EXAMPLES\n"
      "    predastore bucket set photos --rs 3+2\n"
      "    predastore rs migrate photos --watch");
}

}  // namespace

int report_started_job(const ClusterChoice& cluster, const Reply<api::Job>& reply,
                       bool is_watched) {
  if (reply.exit_code == kExitOk && is_watched) return watch(cluster, reply.body.id);
  return reply.print(cluster, print_job);
}

void add_rate_command(CLI::App& family, std::function<int()>* command, const char* help,
                      api::Endpoint<api::RateLimit, api::RateLimit> endpoint) {
  const auto parsed = make_arguments<Parsed>(command);
  add_asking_command(
      family, parsed, "rate", help,
      [endpoint](const Parsed& p) { return set_rate_limit(p.cluster, endpoint, p.rate); })
      ->add_option("BYTES", parsed->rate, "Bytes per second, such as 64MiB; 0 removes the limit")
      ->required();
}

void add_growth_commands(CLI::App& root, std::function<int()>* command) {
  auto parsed = make_arguments<Parsed>(command);
  add_jobs(root, parsed);
  add_rs(root, parsed);
}

}  // namespace predastore::cli

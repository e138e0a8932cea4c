#include "cli/import/import_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <thread>

#include "cli/commands.h"

namespace predastore::cli {
namespace {

constexpr Duration kImportOutageMax = 5min;
constexpr Duration kImportPollMin = 100ms;
constexpr Duration kImportPollMax = 1s;

bool is_cluster_outage(const Result<AdminAnswer>& response) {
  if (!response)
    return response.error().code == ErrorCode::Unavailable ||
           response.error().code == ErrorCode::Internal;
  if (response->status != 500) return false;
  const std::string text = response->error();
  return std::ranges::any_of(std::array{ErrorCode::TimedOut, ErrorCode::Cancelled,
                                        ErrorCode::NotLeader, ErrorCode::Internal},
                             [&](ErrorCode code) { return text.starts_with(name_of(code)); });
}

}  // namespace

CommandError errors_of_buckets(std::string_view summary, const std::vector<std::string>& errors) {
  if (errors.size() == 1) return {kExitFailed, printable(errors.front())};
  std::string text = fmt::format("{}:", summary);
  for (const std::string& error : errors) text += "\n  " + printable(error);
  return {kExitFailed, text};
}

int exit_code_for(const CommandResult<void>& result) {
  if (result) return kExitOk;
  std::fflush(stdout);
  return fail(result.error().code, result.error().message);
}

void ImportClient::pause_polling(Instant waiting_since) {
  std::this_thread::sleep_for(
      std::clamp((now() - waiting_since) / 20, kImportPollMin, kImportPollMax));
}

CommandResult<std::string> ImportClient::send(std::string_view method, const std::string& target,
                                              const std::string& body) {
  if (!config_) {
    auto config = config_of_cluster(cluster_.config_file, cluster_.directory);
    if (!config)
      return CommandError{config.error().code == ErrorCode::NotFound ? kExitNotFound : kExitConfig,
                          config.error().detail};
    config_ = *std::move(config);
    config_->nodes = load_known_nodes(host_, *config_);
  }
  const auto attempt = [&] {
    return call_admin(host_, *config_, std::string{method}, target, body);
  };
  const Instant deadline = now() + kImportOutageMax;
  Result<AdminAnswer> response = attempt();
  if (has_connected_ && is_cluster_outage(response))
    fmt::print(stderr, "The cluster is not responding. Retrying for {} minutes.\n",
               kImportOutageMax / 1min);
  while (has_connected_ && is_cluster_outage(response) && now() < deadline) {
    std::this_thread::sleep_for(kImportPollMax);
    response = attempt();
  }
  if (!response) {
    const bool is_unreachable = response.error().code == ErrorCode::Unavailable;
    return CommandError{is_unreachable ? kExitUnreachable : kExitFailed, response.error().detail};
  }
  has_connected_ = true;
  if (response->status >= 400) return CommandError{response->exit_code(), response->message()};
  return printable_json(response->body);
}

CommandResult<api::ImportList> ImportClient::list_imports(const std::vector<std::string>& buckets) {
  PREDA_TRY(api::ImportList list, call(api::kListImports));
  if (buckets.empty()) return list;
  std::set<std::string> missing{buckets.begin(), buckets.end()};
  std::erase_if(list.imports,
                [&](const api::BucketImport& import) { return missing.erase(import.bucket) == 0; });
  if (missing.empty()) return list;
  return CommandError{
      kExitNotFound,
      fmt::format("bucket {} has no import; see `predastore import status`", *missing.begin())};
}

}  // namespace predastore::cli

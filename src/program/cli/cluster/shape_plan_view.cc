#include "cli/cluster/shape_plan_view.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>

#include "cli/cluster/answer_fields.h"
#include "cli/exit_codes.h"

namespace predastore::cli {

namespace {

void print_moves(const api::Moves& moves) {
  fmt::print("moves {}{} shards of {} chunks, {}", moves.estimated ? "about " : "", moves.shards,
             moves.chunks, size_text(moves.bytes));
  if (moves.seconds) fmt::print(", in {} at the current rate", duration_text(*moves.seconds));
  fmt::print("\n");
  for (const auto& [name, incoming] : moves.into)
    fmt::print("  {:<8}  receives {}, has {} free\n", name, size_text(incoming.bytes),
               size_text(incoming.room_bytes));
}

void print_notes(const api::TopologyChange& result) {
  if (!result.notes) return;
  for (const std::string& note : *result.notes) fmt::print("note: {}\n", note);
}

void print_plan(const api::TopologyChange& plan) {
  if (plan.moves) print_moves(*plan.moves);
  fmt::print("nodes that may fail: {} during the change, {} afterwards\n",
             plan.failures_during.value_or(0), plan.failures_after.value_or(0));
  for (const api::Objection& objection : plan.objections.value_or(std::vector<api::Objection>{}))
    fmt::print("rejected without {}: {}\n",
               objection.consent == "lose_data" ? "--lose-data" : "--force", objection.reason);
  print_notes(plan);
  fmt::print("nothing was changed\n");
}

void print_completed(const api::TopologyChange& result) {
  if (result.node && result.state == "departed")
    fmt::print("node {} was removed\n", *result.node);
  else if (result.node)
    fmt::print("node {} is {}\n", *result.node, result.state.value_or(""));
  else
    fmt::print("the ring is at epoch {}\n", result.epoch.value_or(0));
  print_notes(result);
  if (result.job) fmt::print("next: predastore job watch {}\n", *result.job);
}

}  // namespace

void add_consent_options(CLI::App& app, api::Consent& consent) {
  app.add_flag("--dry-run", consent.dry_run,
               "Show the planned moves and their impact without changing anything");
  app.add_flag("--force", consent.force,
               "Proceed even if writes would stop or a node would run out of space");
}

int print_topology_change(const ClusterChoice& cluster, const api::Consent& consent,
                          const Reply<api::TopologyChange>& reply) {
  const int exit_code = reply.print(cluster, consent.dry_run ? print_plan : print_completed);
  return reply.body.refused.value_or(false) ? kExitFailed : exit_code;
}

}  // namespace predastore::cli

#include "cli/recovery/source_output.h"

#include <fmt/format.h>

#include <cstdio>
#include <set>

#include "cli/cluster/answer_fields.h"
#include "cli/terminal.h"

namespace predastore::cli {
namespace {

void print_replica(const journal::NodeMetadata& node) {
  if (!node.replica || node.replica->index == 0) return;
  const std::optional<std::string>& damage = node.replica->state_damage;
  print_field("replica",
              fmt::format("node {}, up to {}{}", node.name,
                          journal::describe_entry(node.replica->index, node.replica->time_ms),
                          damage ? ", damaged: " + *damage : ""));
}

}  // namespace

void print_field(std::string_view label, std::string_view text) {
  fmt::print("{:<15} {}\n", label, printable(text));
  std::fflush(stdout);
}

void print_sources(const journal::Sources& sources) {
  const journal::DriveScan& scan = sources.scan;
  std::set<journal::DriveAddress> holders;
  for (const auto& [name, piece] : scan.catalog.pieces()) {
    for (const auto& [role, drive] : piece.fragments) holders.insert(drive);
  }
  const auto end = journal::find_missing(scan.catalog, {}, 0);
  print_field("drives", fmt::format("{} with journal files ({}){}", holders.size(),
                                    size_text(scan.catalog.stored_bytes()),
                                    end ? ", up to " + journal::describe_entry(*end) : ""));
  print_replica(sources.local);
  if (!sources.local_damage.empty())
    print_field("replica",
                fmt::format("node {}, damaged: {}", sources.local.name, sources.local_damage));
  for (const journal::NodeMetadata& peer : scan.peers) {
    print_replica(peer);
    if (peer.failure)
      print_field("replica", fmt::format("node {}, unusable: {}", peer.name, *peer.failure));
  }
  for (const std::string& warning : scan.warnings) print_field("warning", warning);
  if (!scan.warnings.empty())
    print_field("warning", "the missing drives may have later parts of the journal");
}

void print_set_aside(const std::vector<std::string>& paths) {
  for (const std::string& path : paths)
    print_field("moved aside", path + "; delete it when you have verified the cluster");
}

}  // namespace predastore::cli

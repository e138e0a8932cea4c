#include "cli/recovery/source_output.h"

#include <fmt/format.h>

#include <cstdio>
#include <set>

#include "base/shell_word.h"
#include "base/text.h"
#include "cli/cluster/answer_fields.h"
#include "cli/terminal.h"
#include "cluster/members/members_file.h"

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

void print_voter_change(const node::Config& config) {
  // The configuration of an early node does not list the later ones.
  const auto stored = node::load_text(config.path + ".members");
  const std::string text = stored ? *stored : "";
  const auto known = cluster::decode_known_members(as_bytes(text));
  std::vector<node::NodeEntry> others =
      known && known->cluster == config.cluster_id ? known->nodes : config.nodes;
  std::erase_if(others, [&config](const auto& each) { return each.id == config.node_id; });
  if (others.empty()) return;
  const bool is_pair = others.size() == 1;
  print_field(
      "voters",
      fmt::format("node {} becomes the only voter. {} as a learner, which has a copy of "
                  "the metadata but no vote, and votes automatically when three nodes run. "
                  "For two voters, which must then both run, use `predastore meta promote "
                  "{}` after the start",
                  config.node_name,
                  is_pair ? "Node " + others.front().name + " returns" : "A second node returns",
                  is_pair ? shell_word(others.front().name) : "NODE"));
}

void print_set_aside(const std::vector<std::string>& paths) {
  for (const std::string& path : paths)
    print_field("moved aside", path + "; delete it when you have verified the cluster");
}

}  // namespace predastore::cli

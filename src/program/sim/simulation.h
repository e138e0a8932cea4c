#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/clients.h"
#include "sim/faults.h"
#include "sim/operator.h"
#include "sim/shape_changes.h"
#include "sim/version_clients.h"

namespace predastore::sim {

// How the nodes are installed. The seed selects the values that are not set.
struct Layout {
  // One node with three or more drives founds the cluster, and the others join during the run.
  std::optional<bool> has_copies;
  std::optional<bool> has_pools;  // half of each node's drives are in the pool `hdd`
  std::optional<bool> has_presence;
  std::optional<bool> has_key_files;  // and clients write encrypted objects
};

// A run of a whole cluster: everything that is not given is drawn from the seed. Where neither
// steps nor faults nor spares are given, steps and versions are drawn as well.
struct Scenario {
  std::string name = "drawn";
  std::size_t node_count = 3;
  std::size_t spare_count = 0;  // machines that may join later, without a replica
  std::vector<Step> steps;      // what an operator does, one after the other, under load and faults
  std::size_t shape_commands = 0;  // drawn changes of the cluster's shape, in place of steps
  Duration busy = 30s;             // clients and faults
  Duration heals_within = 120s;    // after that
  Duration steps_within = 900s;
  ClientOptions clients;
  // A second bucket has versions and locks, and the clock of one machine is at times 200 days
  // wrong.
  bool has_versions = false;
  Layout layout;
  std::optional<FaultMix> faults;
  std::optional<Tunables> tunables;
  std::size_t drive_faults = 0;  // so many drives of a node may be impaired at once
  bool verbose = false;          // tells what happens, on standard error
  // What a run must be found out about: the checks themselves are tested with it.
  double lying_sync = 0;
};

struct RunResult {
  std::optional<std::string> failure;
  std::uint64_t history_hash = 0;
  std::string summary;
  Clients::Counts counts;
  VersionClients::Counts version_counts;
  std::uint64_t fault_count = 0;
  std::uint64_t operation_count = 0;
  std::size_t copies_max = 1;   // in-sync metadata copies of one node, including the active copy
  std::uint64_t failovers = 0;  // starts from a passive copy
  std::size_t voter_count = 0;  // at the end, or at the failure
};

// The same seed and scenario at the same commit give the same history_hash.
RunResult simulate(std::uint64_t seed, const Scenario& scenario);

}  // namespace predastore::sim

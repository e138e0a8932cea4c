#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "importer/directory/directory_plan.h"

// Whether the conversion of MinIO's volumes fits, and how long it takes.
namespace predastore::node {

// The space that a drive with this much data keeps free.
std::uint64_t drive_headroom_bytes(std::uint64_t stored_bytes);

// Conflict if these volumes cannot be moved, whatever their space. Blocks.
Result<void> check_movable(const std::vector<std::string>& volumes,
                           const importer::DirectoryPlan& plan);
// NoSpace, with the alternatives. Blocks.
Result<void> check_conversion_space(const std::vector<std::string>& volumes,
                                    const importer::DirectoryPlan& plan, bool is_move);
// The size of the versions that a move can store twice now. Blocks.
std::uint64_t measure_move_window(const std::vector<std::string>& volumes,
                                  const importer::DirectoryPlan& plan);

// A sentence with the estimate and the alternative.
std::string describe_downtime(const importer::DirectoryPlan& plan, bool is_move);

}  // namespace predastore::node

#include <gtest/gtest.h>

#include "importer/control/import_start.h"
#include "importer/control/space.h"

namespace predastore::importer {
namespace {

meta::ClusterState cluster_of_voters(std::size_t count) {
  meta::ClusterState cluster;
  cluster.nodes.resize(count);
  cluster.inline_max_bytes = 8192;
  return cluster;
}

// Without the metadata of the version.
std::uint64_t data_bytes_on_drives(const SpaceModel& model, std::uint64_t size_bytes) {
  return model.stored_bytes("k", size_bytes) - model.stored_bytes("k", 0);
}

TEST(ImportSpace, counts_parity_and_the_copies_of_inline_objects) {
  const SpaceModel model = SpaceModel::of(cluster_of_voters(3), {2, 1});
  EXPECT_EQ(data_bytes_on_drives(model, 64 << 20), 96U << 20);
  EXPECT_EQ(data_bytes_on_drives(model, 8192), 3U * 8192);
  EXPECT_EQ(data_bytes_on_drives(model, 8193), 8193U + 8192);
}

TEST(ImportSpace, small_objects_get_parity_if_the_scheme_is_stronger_than_the_metadata) {
  const SpaceModel model = SpaceModel::of(cluster_of_voters(1), {4, 2});
  EXPECT_EQ(data_bytes_on_drives(model, 1000), 3000U);
}

TEST(ImportSpace, the_smallest_node_limits_a_cluster_that_is_as_wide_as_its_scheme) {
  EXPECT_NEAR(static_cast<double>(usable_free_bytes({900, 100, 900}, 1.0 / 3)), 300, 1);
  EXPECT_NEAR(static_cast<double>(usable_free_bytes({100, 100, 100, 900}, 1.0 / 3)), 450, 1);
  EXPECT_EQ(usable_free_bytes({100, 100, 100, 100}, 1.0 / 3), 400U);
  EXPECT_EQ(usable_free_bytes({100}, 1), 100U);
}

TEST(ImportStart, recognizes_the_nodes_of_this_cluster) {
  std::vector<NodeRecord> nodes(3);
  nodes[0] = {NodeId{1}, "n1", "", "127.0.0.1:9000", ""};
  nodes[1] = {NodeId{2}, "n2", "", "n2.example.org:443", ""};
  nodes[2] = {NodeId{3}, "n3", "", "0.0.0.0:9002", ""};
  EXPECT_EQ(copy::node_at_endpoint("http://localhost:9000", nodes), "n1");
  EXPECT_EQ(copy::node_at_endpoint("https://n2.example.org", nodes), "n2");
  EXPECT_EQ(copy::node_at_endpoint("http://127.0.0.1:9002", nodes), "n3");
  for (const char* other : {"http://127.0.0.1:9001", "http://127.0.0.2:9000",
                            "http://n2.example.org", "http://minio.example.org:9002"})
    EXPECT_EQ(copy::node_at_endpoint(other, nodes), std::nullopt) << other;
}

}  // namespace
}  // namespace predastore::importer

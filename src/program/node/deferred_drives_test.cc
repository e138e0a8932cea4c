#include <gtest/gtest.h>

#include <filesystem>

#include "node/testing/test_cluster.h"

namespace predastore::node {
namespace {

class DeferredDrives : public testing::TestCluster {
 protected:
  bool labels_a_new_drive_at(FeatureLevel level) {
    adjust_ = [level](NodeOptions& options) { options.first_level = options.known_level = level; };
    run(start_all());
    const std::size_t first = leader().value_or(0);
    run(make_bucket(*nodes_[first]));
    run(stop(first));
    const std::string path = base_ + "/hdd";
    std::filesystem::create_directory(path);
    adjust_ = [path](NodeOptions& options) {
      options.config.drives = drives_of(options.config);
      options.config.drives.push_back(
          {.directory = path, .place = path, .pool = Pool::parse("hdd").value()});
    };
    run(start(first));
    run(stop_all());
    return std::filesystem::exists(path + "/drive.id");
  }
};

TEST_F(DeferredDrives, a_label_waits_for_the_upgrade) {
  EXPECT_FALSE(labels_a_new_drive_at(FeatureLevel::twenty_first));
}

TEST_F(DeferredDrives, a_finalized_cluster_labels_the_drive) {
  EXPECT_TRUE(labels_a_new_drive_at(feature::kPools));
}

}  // namespace
}  // namespace predastore::node

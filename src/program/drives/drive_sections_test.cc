#include "drives/drive_sections.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "drives/drive_edit.h"

namespace predastore::drives {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

std::string file(const std::string& storage, const std::string& end) {
  std::string text = R"([cluster]
id = "000102030405060708090a0b0c0d0e0f"
ca = "ca.pem"
certificate = "node.pem"
key = "node.key"
[node]
id = "0000000000000001"
name = "n1"
[listen]
s3 = "127.0.0.1:9000"
cluster = "127.0.0.1:7700"
admin = "127.0.0.1:7800"
# where it all goes
[storage]
data_dir = "/data"
)" + storage + "[rs]\ndata = 2\nparity = 1\n[s3]\nregion = \"eu\"\n";
  for (int i = 1; i <= 3; ++i) {
    const std::string digit = std::to_string(i);
    text += "[[nodes]]\nid = \"000000000000000" + digit + "\"\nname = \"n" + digit +
            "\"\ncluster = \"127.0.0." + digit + ":7700\"\ns3 = \"127.0.0." + digit +
            ":9000\"\nadmin = \"127.0.0." + digit + ":7800\"\n";
  }
  return text + end;
}

node::Config config_of(const std::string& text) {
  node::ConfigCheck check = node::check_config(text, "/etc/p.toml");
  EXPECT_TRUE(check.config) << check.report("/etc/p.toml");
  return check.config.value_or(node::Config{});
}

std::vector<std::string> directories(const std::string& text) {
  std::vector<std::string> all;
  for (const node::DriveEntry& drive : node::drives_of(config_of(text)))
    all.push_back(drive.directory + (drive.is_leaving ? " leaves" : ""));
  return all;
}

TEST(DriveSections, drives_that_are_only_counted_stay_where_they_are) {
  const std::string text = file("drives = 2 # two\ndrive_capacity_bytes = \"1GiB\"\n", "");
  const std::string named = with_sections(text, config_of(text)).value();
  EXPECT_EQ(with_sections(named, config_of(named)).value(), named);
  const std::string after = with_drive(text, config_of(text), "/mnt/new", 0).value();
  EXPECT_EQ(after, with_drive(named, config_of(named), "/mnt/new", 0).value());
  EXPECT_THAT(directories(after),
              ::testing::ElementsAre("/data/drives/0", "/data/drives/1", "/mnt/new"));
  EXPECT_EQ(config_of(after).drives[1].capacity_bytes, 1U << 30);
  EXPECT_EQ(config_of(after).drives[2].capacity_bytes, 0U);
  EXPECT_THAT(after, HasSubstr("# where it all goes"));
  EXPECT_THAT(directories(with_drain(text, config_of(text), "/data/drives/1", true).value()),
              ::testing::ElementsAre("/data/drives/0", "/data/drives/1 leaves"));
}

TEST(DriveSections, a_drive_leaves_and_goes_and_all_else_stays) {
  const std::string text = file("",
                                "[[drive]] # first\npath = \"/mnt/a\"\n# bought in May\n"
                                "capacity = \"1GiB\"\n\n"
                                "# the slow one\n[[ drive ]]\n  path = '/mnt/b'\n"
                                "[log]\nlevel = \"warn\"\n");
  const std::string leaving = with_drain(text, config_of(text), "/mnt/a", true).value();
  EXPECT_THAT(directories(leaving), ::testing::ElementsAre("/mnt/a leaves", "/mnt/b"));
  EXPECT_EQ(with_drain(leaving, config_of(leaving), "/mnt/a", true).value(), leaving);
  EXPECT_EQ(with_drain(leaving, config_of(leaving), "/mnt/a", false).value(), text);
  const std::string after = without_drive(leaving, config_of(leaving), "/mnt/a").value();
  EXPECT_THAT(directories(after), ::testing::ElementsAre("/mnt/b"));
  EXPECT_THAT(after, HasSubstr("# the slow one"));
  EXPECT_THAT(after, HasSubstr("# bought in May"));
  EXPECT_THAT(after, Not(HasSubstr("drain")));
  EXPECT_EQ(config_of(after).log_level, "warn");
}

TEST(DriveSections, drives_beside_the_file_are_named_from_there) {
  const std::string text = file("", "");
  node::Config config = config_of(text);
  config.path = "/data/predastore.toml";
  EXPECT_THAT(with_sections(text, config).value(), HasSubstr("path = \"drives/0\""));
}

TEST(DriveSections, what_cannot_be_is_refused) {
  const std::string text = file("", "[[drive]]\npath = \"/mnt/a\"\n");
  EXPECT_EQ(with_drive(text, config_of(text), "/mnt/a", 0).error().code,
            ErrorCode::InvalidArgument);
  EXPECT_EQ(without_drive(text, config_of(text), "/mnt/b").error().code, ErrorCode::NotFound);
  const std::string quoted = with_drive(text, config_of(text), "/mnt/\"x\\y", 0).value();
  EXPECT_EQ(config_of(quoted).drives[1].directory, "/mnt/\"x\\y");
}

TEST(DriveEdits, a_removal_releases_only_an_empty_or_failed_drive) {
  const std::string sections = "[[drive]]\npath = \"/mnt/a\"\n[[drive]]\npath = \"/mnt/b\"\n";
  const ConfigFile original = ConfigFile::parse(file("", sections), "/etc/p.toml").value();
  admin::api::DriveList running;
  admin::api::Drive& drive = running.drives.emplace_back();
  drive.place = "/mnt/a";
  drive.state = "ok";
  const auto step = [&](const ConfigFile& from) {
    return plan_drive_edit(from, {admin::DriveVerb::remove, "/mnt/a"}, running).value();
  };
  const ConfigFile draining = step(original).after;
  EXPECT_TRUE(is_marked_for_removal(draining.text, draining.config, "/mnt/a"));
  EXPECT_FALSE(is_marked_for_removal(draining.text, draining.config, "/mnt/b"));
  const auto last = plan_drive_edit(draining, {admin::DriveVerb::remove, "/mnt/b"}, running);
  EXPECT_THAT(last.error().detail, HasSubstr("no other drive that stays"));

  drive.leaving = true;
  drive.journal_wait = "a checkpoint";
  EXPECT_EQ(step(draining).after.text, draining.text);
  drive.journal_wait.reset();
  EXPECT_EQ(step(draining).after.config.drives.size(), 1U);
  drive.state = "rebuilding";
  EXPECT_EQ(step(draining).after.text, draining.text);
  drive.state = "ok";
  drive.live_bytes = 1;
  EXPECT_EQ(step(draining).after.text, draining.text);
  drive.obstacle = "no space";
  EXPECT_EQ(step(draining).after.text, original.text);
  EXPECT_THAT(step(draining).removal_error, HasSubstr("no space. Add a drive first"));
  drive.state = "failed";
  EXPECT_EQ(step(draining).after.config.drives.size(), 1U);
}

TEST(DriveEdits, sections_preserve_the_directories_however_the_file_is_named) {
  for (const char* const path : {"p.toml", "n1/p.toml", "../p.toml", "/etc/p.toml", "/p.toml"}) {
    for (const char* const data : {"/data", "data", "../data"}) {
      std::string text = file("", "");
      text.replace(text.find("/data"), 5, data);
      const node::Config before = ConfigFile::parse(text, path).value().config;
      const node::Config after =
          ConfigFile::parse(with_sections(text, before).value(), path).value().config;
      EXPECT_EQ(after.drives.at(0).directory, node::drives_of(before).at(0).directory)
          << path << data;
    }
  }
}

}  // namespace
}  // namespace predastore::drives

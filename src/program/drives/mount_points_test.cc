#include "drives/mount_points.h"

#include <gtest/gtest.h>

namespace predastore::drives {
namespace {

constexpr std::string_view kFstab =
    "# <file system> <mount point> <type> <options>\n"
    "UUID=1 / ext4 defaults 0 1\n"
    "UUID=2 none swap sw 0 0\n"
    "UUID=3 /srv/drive1 ext4 defaults 0 2\n"
    "UUID=4\t/srv/drive2/\text4 noauto 0 2\n"
    "#UUID=5 /srv/drive5 ext4 defaults 0 2\n"
    "UUID=6 /srv/my\\040drive ext4 defaults 0 2\n"
    "short\n";
constexpr std::string_view kMounted =
    "/dev/sda1 / ext4 rw,relatime 0 0\n"
    "/dev/sdb1 /srv/drive1 ext4 rw,relatime 0 0\n";

TEST(MountPoints, what_lies_where_nothing_is_mounted_is_found) {
  const auto find = [](std::string_view path) {
    return MountTable::parse(kFstab, kMounted).unmounted_point(path);
  };
  EXPECT_EQ(find("/srv/drive1/data"), std::nullopt);
  EXPECT_EQ(find("/srv/drive2"), "/srv/drive2");
  EXPECT_EQ(find("/srv/drive2/data/x"), "/srv/drive2");
  EXPECT_EQ(find("/srv/drive22"), std::nullopt);
  EXPECT_EQ(find("/srv/drive5"), std::nullopt);
  EXPECT_EQ(find("/srv/my drive/data"), "/srv/my drive");
  EXPECT_EQ(find("/opt/data"), std::nullopt);
  EXPECT_EQ(MountTable::parse("", "").unmounted_point("/srv/drive1"), std::nullopt);
}

}  // namespace
}  // namespace predastore::drives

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

TEST(MountPoints, a_directory_that_is_bound_onto_itself_is_not_a_disk) {
  constexpr std::string_view kMountinfo =
      "20 1 8:1 / / rw - ext4 /dev/sda1 rw\n"
      "21 20 8:1 /var/lib/state /var/lib/state rw - ext4 /dev/sda1 rw\n"
      "22 21 8:1 /var/lib/state/inner /var/lib/state/inner rw - ext4 /dev/sda1 rw\n"
      "23 20 8:17 / /mnt/my\\040disk rw - ext4 /dev/sdb1 rw\n"
      "24 23 8:17 / /mnt/my\\040disk rw - ext4 /dev/sdb1 rw\n"
      "25 24 8:17 /state /mnt/my\\040disk/state rw - ext4 /dev/sdb1 rw\n"
      "26 20 8:1 /elsewhere /mnt/moved rw - ext4 /dev/sda1 rw\n"
      "27 20 8:33 /data /data rw - ext4 /dev/sdc1 rw\n"
      "short\n";
  const auto find = [&](std::string_view path) { return find_disk_mount_point(path, kMountinfo); };
  EXPECT_EQ(find("/var/lib/state"), std::nullopt);
  EXPECT_EQ(find("/var/lib/state/inner/0"), std::nullopt);
  EXPECT_EQ(find("/mnt/my disk"), "/mnt/my disk");
  EXPECT_EQ(find("/mnt/my disk/state"), "/mnt/my disk");
  EXPECT_EQ(find("/mnt/moved/0"), "/mnt/moved");
  EXPECT_EQ(find("/data"), "/data");  // a container's volume
  EXPECT_EQ(find_disk_mount_point("/data", ""), std::nullopt);
}

}  // namespace
}  // namespace predastore::drives

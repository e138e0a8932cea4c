#!/usr/bin/env python3
"""The recipe for rclone, with the latest release and with Debian's."""

import shutil

import harness
import recipes


class Rclone(recipes.RecipeTest):
    page = "applications/rclone.md"
    programs = (recipes.conda("rclone"),)
    paths = ("/srv",)

    def test_files_are_restored_after_their_deletion_was_synchronized(self) -> None:
        source = self.path("/srv/photos")
        files = self.write_files(source)
        self.follow("Set up")
        self.follow("Synchronize")
        self.assertCountEqual(self.object_keys("photos"), files)

        shutil.move(source / "notes", self.root)
        self.follow("Synchronize")
        self.assertEqual(self.object_keys("photos"), ["empty", "video"])
        self.follow("Undo a synchronization")

        shutil.move(self.root / "notes", source)
        self.follow("Check a restore")
        self.assertEqual(harness.sha256_of_tree(self.app.directory / "restored"), files)


class DebianRclone(Rclone):
    programs = ()


if __name__ == "__main__":
    harness.main()

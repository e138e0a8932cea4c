#!/usr/bin/env python3
"""The recipe for duplicity."""

import time

import harness
import recipes

# duplicity does not support Python 3.15 yet. Its other dependencies are for other backends.
PACKAGES = ("duplicity==3.2.1", "fasteners==0.20", *recipes.boto3_packages())


class Duplicity(recipes.RecipeTest):
    page = "applications/duplicity.md"
    programs = (recipes.pypi("duplicity", *PACKAGES, debian=True),)
    paths = ("/etc/duplicity", "/srv")

    def test_a_full_and_an_incremental_backup_are_restored(self) -> None:
        self.addCleanup(self.app.run, "gpgconf --kill all")
        source = self.path("/srv")
        self.write_files(source)
        self.follow("Set up")
        self.follow("Back up")
        finished = int(time.time())
        self.wait_for("a new backup can have another name", lambda: time.time() >= finished + 1)
        (source / "notes/new").write_text("after the full backup")
        (source / "empty").unlink()
        self.follow("Back up")
        self.assertTrue(self.object_keys("duplicity", "duplicity-inc."))

        self.forget_local_state()
        self.follow("Check a restore")
        restored = harness.sha256_of_tree(self.app.directory / "restored")
        self.assertEqual(restored, harness.sha256_of_tree(source))


if __name__ == "__main__":
    harness.main()

#!/usr/bin/env python3
"""The recipe for DVC."""

import re

import harness
import recipes

PINNED = (harness.ROOT / "tests/requirements_dvc.txt").read_text()
REPOSITORY = """git init project && cd project
git config user.name test && git config user.email test@example.org"""


class Dvc(recipes.RecipeTest):
    page = "applications/dvc.md"
    programs = (recipes.pypi("dvc", *re.findall(r"(?m)^\S+==\S+", PINNED)),)

    def test_a_data_set_is_pushed_and_pulled_with_a_key_that_only_reads(self) -> None:
        self.app.env |= {"DVC_NO_ANALYTICS": "1", "DVC_SITE_CACHE_DIR": str(self.path("/cache"))}
        self.app.run(REPOSITORY)
        self.perform(recipes.File("~/.config/dvc/config", "[core]\ncheck_update = false\n"))
        files = self.write_files(self.app.directory / "data")
        self.follow("Set up")
        self.follow("Store a data set")
        self.follow("Check a download")
        self.assertEqual(harness.sha256_of_tree(self.path("/home/clone/data")), files)

        stored = self.object_keys("datasets")
        self.app.run("echo new >data/new && dvc add data")
        self.assertIn("failed to push", self.app.run("dvc push", codes=(1,)))
        self.assertEqual(self.object_keys("datasets"), stored)


if __name__ == "__main__":
    harness.main()

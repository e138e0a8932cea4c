#!/usr/bin/env python3
"""The recipe for delta-rs. test_delta.py has concurrent writers."""

import harness
import python_packages
import recipes


class DeltaLake(recipes.RecipeTest):
    page = "applications/delta_lake.md"
    programs = (python_packages.install_delta().parent,)

    def test_two_versions_are_committed_and_read(self) -> None:
        self.follow("Set up")
        self.follow("Check")
        commits = [f"orders/_delta_log/{version:020}.json" for version in (0, 1)]
        self.assertEqual(self.object_keys("lake", "orders/_delta_log/0"), commits)


if __name__ == "__main__":
    harness.main()

#!/usr/bin/env python3
"""The recipe for PyIceberg."""

import harness
import python_packages
import recipes

PACKAGES = ("pyiceberg[pyarrow,sql-sqlite]==0.12.0", "pyarrow==27.0.0")


class Iceberg(recipes.RecipeTest):
    page = "applications/iceberg.md"
    programs = (python_packages.install("iceberg", *PACKAGES),)

    def test_rows_are_appended_deleted_and_read(self) -> None:
        self.follow("Set up")
        self.assertIn("items: coffee tea\n", self.follow("Check"))
        keys = self.object_keys("warehouse")
        self.assertEqual(sum(key.endswith(".metadata.json") for key in keys), 3, keys)
        self.assertEqual(sum(key.endswith(".parquet") for key in keys), 2, keys)


if __name__ == "__main__":
    harness.main()

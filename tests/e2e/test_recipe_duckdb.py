#!/usr/bin/env python3
"""The recipe for DuckDB."""

import harness
import python_packages
import recipes


class DuckDb(recipes.RecipeTest):
    page = "applications/duckdb.md"
    programs = (python_packages.install_duckdb().parent,)

    def test_a_parquet_file_is_written_and_queried(self) -> None:
        self.follow("Set up")
        self.assertEqual(self.follow("Check"), "north 50000\nsouth 50000\n")
        stored = self.s3.get_object(Bucket="analytics", Key="sales/2026.parquet")["Body"].read()
        self.assertEqual((stored[:4], stored[-4:]), (b"PAR1", b"PAR1"))


if __name__ == "__main__":
    harness.main()

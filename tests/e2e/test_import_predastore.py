#!/usr/bin/env python3
"""The acceptance test of imports, with a second Predastore as the source."""

import harness
import import_scenario
from s3_store import Store


class FromPredastore(import_scenario.Scenario):
    def test_everything_is_imported_under_writes_while_nodes_are_killed(self) -> None:
        source = harness.Cluster(nodes=1, rs="1+0", name="source")
        self.addCleanup(source.close)
        self.run_scenario(Store.of(source), is_minio=False)


if __name__ == "__main__":
    harness.main()

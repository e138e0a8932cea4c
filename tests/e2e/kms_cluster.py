"""Helpers for the tests of master keys."""

import shutil
import subprocess
from typing import Any

import botocore.exceptions

from joined_cluster import JoinedClusterTest


class KmsTest(JoinedClusterTest):
    def cli(self, *words: object, check: bool = True) -> subprocess.CompletedProcess[str]:
        return self.cluster.run(*words, "--dir", self.cluster.dir, check=check, timeout=180)

    def assert_rejected(self, message: str, *words: object) -> None:
        done = self.cli(*words, check=False)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertRegex(done.stderr, message)

    def versions(self, name: str = "default") -> list[dict[str, Any]]:
        keys = self.cluster.query("kms", "key", "ls")["keys"]
        return next((key["versions"] for key in keys if key["name"] == name), [])

    def get_status(self, number: int, bucket: str, key: str) -> int:
        try:
            response = self.cluster.boto3(number).get_object(Bucket=bucket, Key=key)
            response["Body"].read()
        except botocore.exceptions.ClientError as error:
            response = error.response
        return response["ResponseMetadata"]["HTTPStatusCode"]

    def restore_metadata(self, backup: object) -> str:
        """Replaces the metadata of all nodes, and returns the output of `meta restore`."""
        self.cluster.stop()
        for number in range(1, self.cluster.nodes + 1):
            shutil.rmtree(self.cluster.dir / f"n{number}" / "data" / "meta")
        done = self.cluster.run(
            "meta", "restore", backup, "--config", self.cluster.config(1), "--yes"
        )
        self.cluster.start_all()
        return done.stdout

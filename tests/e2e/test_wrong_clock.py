#!/usr/bin/env python3
"""Locks hold when a node restarts with its clock 200 days wrong and leads with a voter down."""
import datetime
import os
import pathlib
import subprocess

from botocore.exceptions import ClientError

import harness
import outcomes

DAY = datetime.timedelta(days=1)


def now():
    return datetime.datetime.now(datetime.UTC)


class WrongClock(harness.ClusterTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.s3 = cls.cluster.boto3(2, config={"retries": {"max_attempts": 10, "mode": "standard"}})
        cls.library = cls.cluster.base / "clock.so"
        with outcomes.setup("compile the clock library"):
            source = pathlib.Path(__file__).resolve().with_name("shifted_clock.c")
            subprocess.run(["cc", "-shared", "-fPIC", source, "-o", cls.library],
                           check=True, timeout=120)
        (cls.cluster.base / "days").write_bytes(bytes(200))

    def admin(self, *words):
        return self.cluster.run(*words, "--config", self.cluster.config(2), check=False)

    def lead_with_wrong_clock(self, variable):
        self.cluster.kill(1)
        self.cluster.kill(3)
        self.addCleanup(self.cluster.start_all)
        environment = {**os.environ, "LD_PRELOAD": str(self.library),
                       variable: str(self.cluster.base / "days")}
        server = subprocess.Popen([harness.BINARY, "server", "--config", self.cluster.config(1),
                                   "--log-file", self.cluster.log_file(1)], env=environment)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)

        def leads():
            self.admin("meta", "transfer", "n1")
            return self.cluster.leader() == 1
        harness.wait_for("n1 leads", leads, 120)
        self.cluster.wait_for_warning("no majority of clocks")

    def is_deleted(self, bucket, key, version):
        try:
            self.s3.delete_object(Bucket=bucket, Key=key, VersionId=version)
        except ClientError as error:
            self.assertEqual(error.response["Error"]["Code"], "AccessDenied")
            return False
        return True

    def check_locks(self, bucket, variable):
        self.cluster.wait_healthy()
        self.s3.create_bucket(Bucket=bucket, ObjectLockEnabledForBucket=True)
        self.s3.put_object_lock_configuration(Bucket=bucket, ObjectLockConfiguration={
            "ObjectLockEnabled": "Enabled",
            "Rule": {"DefaultRetention": {"Mode": "COMPLIANCE", "Days": 1}}})
        old = self.s3.put_object(Bucket=bucket, Key="old", Body=b"old")["VersionId"]
        self.lead_with_wrong_clock(variable)

        self.assertFalse(self.is_deleted(bucket, "old", old))
        before = now()
        new = self.s3.put_object(Bucket=bucket, Key="new", Body=b"new")["VersionId"]
        until = self.s3.head_object(Bucket=bucket, Key="new")["ObjectLockRetainUntilDate"]
        self.assertGreater(until, before + DAY - datetime.timedelta(seconds=5))
        self.assertLess(until, now() + DAY + datetime.timedelta(seconds=5))
        self.assertFalse(self.is_deleted(bucket, "new", new))

    def test_a_clock_that_is_ahead_releases_no_lock(self):
        self.check_locks("ahead", "SHIFTED_CLOCK")

    def test_a_clock_that_is_behind_shortens_no_retention(self):
        self.check_locks("behind", "SHIFTED_CLOCK_BACK")


if __name__ == "__main__":
    harness.main()

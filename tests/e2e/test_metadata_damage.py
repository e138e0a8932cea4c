#!/usr/bin/env python3
"""Bits flip in the metadata files of running nodes."""

import os

import harness
from observe import only_a_drive_may_fail

BUCKET = "data"


class DamageTest(harness.ClusterTest):
    def store(self, *keys):
        """Inline objects. The restart writes them to RocksDB files, and empties the caches."""
        self.cluster.query("cluster", "set", "--inline-max", 64 * harness.KIB)
        self.cluster.query("bucket", "create", BUCKET, "--rs", "1+0")
        # Each is larger than a block of a table.
        self.bodies = {key: os.urandom(20 * harness.KIB) for key in keys}
        for key, body in self.bodies.items():
            self.s3.put_object(Bucket=BUCKET, Key=key, Body=body)
        for number in range(1, self.cluster.nodes + 1):
            self.expect_object(number, keys[-1])
        self.cluster.stop()
        self.cluster.start_all()
        self.cluster.wait_healthy()

    def expect_object(self, number, key):
        client = self.cluster.boto3(number, config={"retries": {"total_max_attempts": 1}})
        self.assertEqual(client.get_object(Bucket=BUCKET, Key=key)["Body"].read(), self.bodies[key])

    def find(self, number, key, *patterns, flips=False):
        """Waits until a file has the object, and returns the end of the file's path."""
        directory = self.cluster.dir / f"n{number}/data/meta"

        def attempt():
            for path in (path for pattern in patterns for path in directory.glob(pattern)):
                try:
                    with path.open("r+b") as file:
                        if (offset := file.read().find(self.bodies[key][:64])) >= 0:
                            if flips:
                                os.pwrite(file.fileno(), bytes([self.bodies[key][0] ^ 1]), offset)
                            return str(path.relative_to(directory))
                except FileNotFoundError:
                    continue
            return None

        return harness.wait_for(f"a file of n{number} has {key}", attempt)

    def flip_in_state(self, number, key):
        return self.find(number, key, "state/*.sst", "state/*.blob", flips=True)


class ThreeVoters(DamageTest):
    cluster_options = {"nodes": 3}

    def replicas(self):
        def has_names(report):
            return all(each["name"] != each["node"] for each in report["members"])

        members = self.cluster.wait_for_report("meta ls", has_names)["members"]
        return {each["name"]: each["replica"] for each in members if each["votes"]}

    def wait_for_repair(self, number, file):
        self.cluster.expect_log(file, number)
        self.cluster.wait_for_status(
            lambda status: any(
                f"n{number}/data/meta/{file}" in text for text in status["warnings"]
            ),
            state="healthy",
        )

    def test_damage_that_a_read_or_the_scrub_finds_is_repaired(self):
        self.cluster.wait_healthy()
        before = self.replicas()
        self.store("read", "cold", "last")

        file = self.flip_in_state(1, "read")
        # A lagging node forwards the read.
        self.cluster.repeat_until_logged(lambda: self.expect_object(1, "read"),
                                         "found damage in the metadata state", 1)
        self.wait_for_repair(1, file)

        file = self.flip_in_state(2, "cold")
        report = self.cluster.report("scrub start --node n2 --wait")
        self.assertEqual(report["metadata"][0]["scrub"]["last_pass"]["findings"], 1)
        self.wait_for_repair(2, file)
        self.expect_object(2, "cold")
        self.assertEqual(self.replicas(), before)

        # The log may have been trimmed since the restart. The scrub reads only completed writes,
        # and the second entry shows that the first one is complete.
        for key in ("logged", "later"):
            self.bodies[key] = os.urandom(20 * harness.KIB)
            self.cluster.boto3(3).put_object(Bucket=BUCKET, Key=key, Body=self.bodies[key])
            self.find(3, key, "raft*/*.log")
        file = self.find(3, "logged", "raft*/*.log", flips=True)
        self.cluster.report("scrub start --node n3")
        harness.wait_for(
            "n3 votes as a new replica",
            lambda: self.replicas().get("n3") not in (None, before["n3"]),
        )
        self.wait_for_repair(3, file)


class SingleNode(DamageTest):
    cluster_options = {"nodes": 1, "rs": "1+0"}

    def test_the_scrub_reports_damage_and_other_objects_stay_available(self):
        self.store("cold", "other")
        file = self.flip_in_state(1, "cold")
        self.cluster.report("scrub start --wait")
        self.cluster.wait_for_status(lambda status: any(file in text for text in status["reasons"]))
        self.expect_object(1, "other")
        self.cluster.boto3(1).put_object(Bucket=BUCKET, Key="new", Body=b"x")


class PassiveCopy(harness.ClusterTest):
    cluster_options = {"nodes": 1, "drives": 3}

    def test_a_requested_scrub_verifies_the_passive_copy(self):
        self.cluster.wait_for_status(only_a_drive_may_fail)
        tables = harness.find_files(self.cluster.dir, "*.sst")
        table = next(path for path in tables if "/metadata/copy/" in str(path))
        content = table.read_bytes()
        table.write_bytes(bytes([content[0] ^ 1]) + content[1:])
        self.cluster.report("scrub start --wait")
        self.cluster.expect_log(f"{table.name}: checksum mismatch")
        self.assertTrue(self.cluster.is_running(1))
        (metadata,) = self.cluster.query("scrub", "status")["metadata"]
        self.assertEqual(metadata["scrub"]["last_pass"]["findings"], 1)


if __name__ == "__main__":
    harness.main()

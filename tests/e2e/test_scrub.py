#!/usr/bin/env python3
"""Damage starts a scrub, and the cluster does not rely on the drive until that scrub has ended."""

import contextlib
import json
import pathlib
import shutil
import subprocess

import harness
from harness import KIB, Ledger, Pattern, wait_for
from joined_cluster import JoinedClusterTest
from lost_metadata import run_restore, wait_for_recovery_point
from one_server import OneServerTest

SLOW_SCRUB = 'scrub_bytes_per_second = "64KiB"\n'


def flip(path, offset):
    with path.open("r+b") as file:
        file.seek(offset)
        byte = file.read(1)[0]
        file.seek(offset)
        file.write(bytes([byte ^ 0xFF]))


def corrupt_shards(directory):
    """Damages every shard, whether data or parity."""
    for path in harness.find_files(directory, "*.shard"):
        for offset in range(20_000, path.stat().st_size - 20_000, 30_000):
            flip(path, offset)


def suspects(report):
    return [each["node"] for each in report["drives"] if each.get("scrub", {}).get("suspect")]


class ScrubTest(JoinedClusterTest):
    def fill(self, count, size):
        bucket, ledger = self.bucket("archive"), Ledger()
        for number in range(count):
            ledger.put(self.s3, bucket, f"object/{number}", Pattern(number, size))
        self.cluster.wait_healthy()
        return ledger

    def assert_rejected(self, text, *words):
        def attempt():
            done = self.cluster.run_admin(*words)
            self.assertNotEqual(done.returncode, 0, done.stdout)
            return done.stderr

        wait_for(f"{words} is rejected with {text!r}", attempt, until=lambda error: text in error)


class CorruptingDrive(ScrubTest):
    cluster_options = {"settings": "[upkeep]\nscrub_period_hours = 0\n"}

    def test_reads_of_another_node_lead_to_the_repair_of_parity_in_the_open_file(self):
        cluster, ledger = self.cluster, self.fill(24, 256 * KIB)
        corrupt_shards(cluster.dir / "n2")
        ledger.verify(cluster.boto3(1))
        report = cluster.wait_for_report(
            "scrub status --node n2",
            lambda report: any("last_pass" in each["scrub"] for each in report["drives"]),
        )
        self.assertGreater(report["drives"][0]["scrub"]["last_pass"]["findings"], 0)
        cluster.wait_for_status(state="healthy", may_fail="any 1 node")
        cluster.kill(1)
        ledger.verify(cluster.boto3(3), "without the node that status allowed to fail")

        def on_joined_node():
            done = cluster.run("scrub", "status", "--json", "--config", cluster.config(3))
            return json.loads(done.stdout)["unreachable_nodes"]

        self.assert_rejected("started no scrub on node n1", "scrub", "start")
        self.assert_rejected("no drive matches", "scrub", "start", "--node", "n9")
        cluster.kill(2)
        wait_for("n3 reports without a quorum", on_joined_node, until=lambda s: len(s) == 2)
        cluster.start(2)
        cluster.wait_for_report("scrub status --node n2", lambda r: "last_pass" in str(r))


class UnlinkedFiles(ScrubTest):
    """The server still has descriptors of these files, which read intact data until it exits."""

    def test_deleted_and_replaced_files_are_repaired(self):
        def replace(path):
            size = path.stat().st_size
            path.unlink()
            path.write_bytes(bytes(size))

        cluster, ledger = self.cluster, self.fill(12, 256 * KIB)
        bucket = self.bucket("later")
        for damage in (pathlib.Path.unlink, replace):
            ledger.verify(self.s3)
            for path in harness.find_files(cluster.dir / "n2", "*.shard"):
                with contextlib.suppress(FileNotFoundError):
                    damage(path)
            # The drive is offline for a moment if the node takes the deletion for a rollback.
            wait_for("the scrub has run", lambda: cluster.run_admin(
                "scrub", "start", "--node", "n2", "--wait").returncode == 0)
            ledger.put(self.s3, bucket, damage.__name__, Pattern("later", 256 * KIB))
            cluster.wait_for_status(state="healthy", may_fail="any 1 node")
            cluster.kill(2)
            cluster.kill(3)
            cluster.start(2)
            cluster.wait_for_status(readable=True, nodes_up=2)
            ledger.verify(self.s3, f"after {damage.__name__}")
            cluster.start(3)
            cluster.wait_healthy()


class SuspectDrive(ScrubTest):
    """The rate limit keeps the drive suspect for minutes, until the test removes it."""

    cluster_options = {"drives": 2, "settings": "[upkeep]\n" + SLOW_SCRUB}

    def test_planned_removals_wait_for_the_scrub_even_after_a_restart(self):
        cluster, ledger = self.cluster, self.fill(48, 2048 * KIB)
        bad, good = (each["place"] for each in cluster.report("drive ls --node n2")["drives"])
        # The other records stay intact: a scrub does not read those that a start has rejected.
        for path in harness.find_files(cluster.dir / "n2/data/drives/0", "*.shard"):
            flip(path, 20_000)
        cluster.report("heal pause")
        cluster.report(f"scrub start {bad} --node n2")
        record = cluster.dir / "n2/data/drives/0/scrub.json"
        wait_for("the suspicion is stored", lambda: json.loads(record.read_text())["is_suspect"])
        cluster.kill(2)
        cluster.start(2)
        cluster.wait_for_report("scrub status", lambda report: suspects(report) == ["n2"])
        cluster.wait_for_problem(f"{bad} of node n2", code="drive_suspect")
        cluster.expect_status(state="degraded", failures_left=0)
        self.assertIn("suspect", cluster.run_admin("drive", "ls", "--node", "n2").stdout)
        self.assert_rejected("damage was found", "drive", "remove", good, "--node", "n2")
        self.assert_rejected("must not stop yet", "node", "maintenance", "n1", "on")

        cluster.kill(2)
        cluster.config(2).write_text(cluster.config(2).read_text().replace(SLOW_SCRUB, ""))
        cluster.start(2)
        cluster.report("heal resume")
        self.assertEqual(suspects(cluster.report("scrub status --wait")), [])
        cluster.wait_healthy()
        cluster.report("node maintenance n1 on")
        cluster.kill(1)
        ledger.verify(cluster.boto3(2))


class UnrepairableObject(ScrubTest):
    cluster_options = {"drives": 2, "settings": "[epochs]\nwrite_epoch_seconds = 1\n"}

    def test_a_drive_removal_explains_its_wait_and_ends_after_the_deletion(self):
        cluster, bucket, ledger = self.cluster, self.bucket("archive"), Ledger()
        self.s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
        lost = self.s3.put_object(Bucket=bucket, Key="lost", Body=Pattern(0, 256 * KIB).bytes())
        cluster.wait_healthy()
        drives = cluster.report("drive ls --node n2")["drives"]
        place = max(drives, key=lambda drive: drive["live_bytes"])["place"]
        for node in ("n2", "n3"):
            corrupt_shards(cluster.dir / node)
        ledger.put(self.s3, bucket, "intact", Pattern(1, 256 * KIB))

        output = cluster.base / "removal"
        command = [harness.BINARY, "drive", "rm", place, "--config", cluster.config(2)]

        def start_removal():
            with output.open("w") as file:
                process = self.enterContext(subprocess.Popen(command, stdout=file, stderr=file))
            self.addCleanup(process.kill)
            wait_for("the reason is printed", output.read_text, until=lambda s: "heal status" in s)
            return process

        removal = start_removal()
        self.assertIn("the node continues", output.read_text())
        wait_for(
            "the version is listed",
            lambda: cluster.run_admin("heal", "status").stdout,
            until=lambda text: lost["VersionId"] in text and "specify its id" in text,
        )
        wait_for(
            "the list has the reason",
            lambda: cluster.run_admin("drive", "ls", "--node", "n2"),
            until=lambda done: "damaged shards" in done.stdout,
        )

        cluster.kill(2)
        self.assertNotEqual(removal.wait(300), 0)
        self.assertIn("the removal has started", output.read_text())
        cluster.start(2)
        wait_for(
            "the node responds",
            lambda: cluster.run_admin("drive", "ls", "--node", "n2"),
            until=lambda done: "damaged shards" in done.stdout,
        )
        removal = start_removal()

        self.s3.delete_object(Bucket=bucket, Key="lost", VersionId=lost["VersionId"])
        self.assertEqual(removal.wait(300), 0, output.read_text())
        cluster.wait_healthy()
        ledger.verify(self.s3)


class LostLockedVersion(ScrubTest):
    def test_an_acknowledged_loss_is_a_warning_and_deletes_nothing(self):
        cluster = self.cluster
        lock = "--object-lock", "on", "--default-retention", "compliance:1d", "--yes"
        cluster.query("bucket", "create", "locked", *lock)
        lost = self.s3.put_object(Bucket="locked", Key="lost", Body=Pattern(0, 256 * KIB).bytes())
        cluster.wait_healthy()
        self.assertIn("nothing was acknowledged", cluster.run_admin("heal", "acknowledge").stderr)
        for node in ("n2", "n3"):
            corrupt_shards(cluster.dir / node)
        cluster.report("scrub start")
        cluster.wait_for_problem("beyond repair", code="data_damaged")

        wait_for(
            "the loss is acknowledged",
            lambda: cluster.run_admin("heal", "acknowledge").returncode == 0,
        )
        cluster.wait_for_status(state="healthy", readable=False, failures_left=1)
        cluster.wait_for_problem("loss of 1 chunk", code="data_lost")
        cluster.wait_for_report("heal status", chunks_unrepairable=1, chunks_acknowledged=1)
        self.s3.head_object(Bucket="locked", Key="lost", VersionId=lost["VersionId"])


class DamagedJournal(OneServerTest):
    def damage_parity(self):
        self.s3.put_object(Bucket="data", Key="key", Body=b"inline")
        wait_for_recovery_point(self.expect_status)
        files = harness.find_files(self.base, "journal/psj1-*.1")
        self.assertTrue(files)
        for path in files:
            with contextlib.suppress(FileNotFoundError):
                flip(path, 10)
        return files

    def wait_until_replaced(self, files):
        wait_for("the damaged files are replaced", lambda: not any(f.exists() for f in files))
        self.wait_healthy()

    def test_damaged_parity_is_reported_and_replaced(self):
        self.start("second")
        files = self.damage_parity()
        self.stop()
        checked = self.cli("fsck", check=False)
        self.assertEqual(checked.returncode, 1)
        self.assertRegex(checked.stdout, "the journal file .* is damaged")
        self.assertIn("unreadable journal files", run_restore(self.config, "--dry-run").stdout)
        self.start("second")
        self.wait_until_replaced(files)

        files = self.damage_parity()
        drives = self.query("scrub", "start", "--wait")["drives"]
        self.assertGreater(sum(each["scrub"]["last_pass"]["findings"] for each in drives), 0)
        self.wait_until_replaced(files)
        self.stop()
        for path in harness.find_files(self.base, "journal/psj1-*.0"):
            path.unlink()
        shutil.rmtree(self.base / "data/data/meta")
        self.assertRegex(run_restore(self.config, "--yes").stdout, "restored +1 object\n")


if __name__ == "__main__":
    harness.main()

#!/usr/bin/env python3
"""The manual's procedures for rare failures, read from the pages and run under HTTPS.

Each case also makes the likely mistakes, and ends by reading the objects of two accounts."""

import copy
import re
import shutil
import tomllib
import unittest

from botocore.exceptions import ClientError

import harness
import installed
import manual
from harness import KIB, Ledger, Pattern
from lost_metadata import wait_for_recovery_point
from manual_machines import DirectoryMachines, Machines, Shell, replace_ca
from observe import EXIT_CODES, EXIT_DEGRADED
from test_manual_operate import steps

LARGE = 200 * KIB
REJECTED = tuple(range(1, 8))  # Exit codes
START, STOP = "systemctl start predastore", "systemctl stop predastore"


def rare_steps(title: str) -> list[manual.Step]:
    return manual.steps("reference/failures.md", title)


def printed_key(output: str) -> dict[str, str]:
    found = re.findall(r"(?m)^(access_key_id|secret_access_key) +(\S+)$", output)
    return {f"AWS_{name.upper()}": value for name, value in found}


def setting(node: Shell, section: str, key: str) -> str:
    return tomllib.loads((node.directory / "etc/predastore.toml").read_text())[section][key]


def take_snapshot(node: Shell) -> None:
    node.run("tar -cSf snapshot.tar --exclude reserve etc lib mnt/b mnt/c")


def restore_snapshot(node: Shell, paths: str = "etc lib mnt/b mnt/c") -> None:
    node.run(f"find {paths} -mindepth 1 -delete; tar -xf snapshot.tar {paths}")


class Procedure(unittest.TestCase):
    """Each case has a new cluster. Its second account owns the bucket `papers`."""

    count = 3
    machines_class = Machines

    def setUp(self) -> None:
        self.machines = self.machines_class(type(self))
        self.addCleanup(self.doClassCleanups)
        self.nodes = [Shell(self.machines, number + 1) for number in range(self.count)]
        self.first = self.nodes[0]
        for node in self.nodes:
            node.mount_disk("mnt/b")
            node.mount_disk("mnt/c")
        self.create_cluster()
        if self.count == 3:
            self.machines.wait_for_status(rs="2+1", may_fail="any 1 node")
        tenant = printed_key(self.first.run("predastore account create research"))
        self.keys = {"photos": self.machines.env, "papers": self.machines.env | tenant}
        self.ledgers = {bucket: Ledger() for bucket in self.keys}
        for bucket in self.keys:
            self.client(bucket).create_bucket(Bucket=bucket)
        self.put("first")

    def create_cluster(self) -> None:
        self.first.create_cluster()
        for node in self.nodes[1:]:
            node.join(self.first)

    def client(self, bucket: str, host: int = 1):
        owner = copy.copy(self.machines)
        owner.env = self.keys[bucket]
        return owner.boto3(host)

    def put(
        self, name: str, host: int = 1, is_kept: bool = True, sizes: tuple[int, ...] = (100, LARGE)
    ) -> None:
        for bucket, kept in self.ledgers.items():
            s3, ledger = self.client(bucket, host), kept if is_kept else Ledger()
            for size in sizes:
                encryption = {"ServerSideEncryption": "AES256"} if size == LARGE else {}
                ledger.put(s3, bucket, f"{name}-{size}", Pattern(name, size), **encryption)

    def verify(self, host: int = 1) -> None:
        """The cluster has exactly the kept objects, and accepts writes."""
        for bucket, ledger in self.ledgers.items():
            s3 = self.client(bucket, host)
            ledger.verify(s3)
            self.assertEqual(s3.list_objects_v2(Bucket=bucket)["KeyCount"], len(ledger.objects))
        self.put("last", host)

    def everywhere(self, step: manual.Step | str) -> None:
        for node in self.nodes:
            node.run(step)

    def wait_ready(self) -> None:
        for node in self.nodes:
            node.wait_ready()

    def snapshot_all(self) -> None:
        self.everywhere(STOP)
        for node in self.nodes:
            take_snapshot(node)
        self.everywhere(START)
        self.wait_ready()

    def certify(self, node: Shell, new_host: int | None = None) -> None:
        """Issues and installs a certificate for a new address, or else of a new CA."""
        issue, install = steps("secrets", "Replace a lost CA")[2:4]
        name, host = f"n{node.number}", f"127.0.0.{new_host or node.number}"
        values = {"ID": setting(node, "node", "id"), "10.0.0.2": host, "n2": node.directory / name}
        issuer = copy.copy(self.first)
        issuer.values = values
        issuer.run(issue)
        commands = install.commands.replace("n2", name)
        if not new_host:
            self.assertIn("the ca.pem of its CA", node.run(commands, REJECTED))
        shutil.copy(self.first.directory / "etc/ca.pem", node.directory)
        node.run(commands)

    def expect_exit(self, node: Shell, message: str) -> None:
        self.machines.expect_log(message, node.number)
        self.assertGreater(self.machines.servers[node.number].wait(120), 0)


class OneNode(Procedure):
    count = 1

    def test_a_read_only_file_system(self) -> None:
        restart, status, save, stop, start, check = steps("drives", "A file system is read-only")
        node = self.first
        self.machines.kill(1)  # A file system with open files cannot be remounted.
        installed.mount("-o", "remount,ro", node.directory / "lib")
        node.run(restart)
        node.wait(status, (EXIT_DEGRADED,))
        node.run(save)
        node.values["photos"] = "papers"
        self.assertIn("AccessDenied", node.run(save, REJECTED))
        self.assertIn("only reads", node.run("predastore key create --account research", REJECTED))
        node.env = node.env | self.keys["papers"]
        node.run(save)
        for bucket in self.keys:
            saved = node.directory / "mnt/backup" / bucket / f"first-{LARGE}"
            self.assertEqual(saved.read_bytes(), Pattern("first", LARGE).bytes())
        node.run(stop)
        take_snapshot(node)
        installed.run("umount", node.directory / "lib")
        node.mount_disk("lib")
        restore_snapshot(node, "lib")
        node.run(start)
        node.wait(check)
        self.verify()

    def test_objects_are_damaged_beyond_repair(self) -> None:
        find, upload, check = steps("drives", "Objects are damaged beyond repair")
        node, s3, photo = self.first, self.client("photos"), Pattern("cat", 600 * KIB)
        node.run("predastore drive add /mnt/b --pool hdd")
        node.wait("predastore bucket set photos --pool hdd --rs 1+0 --force")
        self.ledgers["photos"].put(s3, "photos", "cat.jpg", photo)
        node.run("find /mnt/b -mindepth 1 -delete")
        notice, replace, _ = steps("drives", "Replace a failed drive")
        node.wait(notice, (EXIT_CODES["unavailable"],))
        self.assertIn("Delete nothing", node.run(find.commands, (0, EXIT_DEGRADED)))
        node.run(replace)
        node.wait(find, (0, EXIT_DEGRADED))
        (node.directory / "cat.jpg").write_bytes(photo.bytes())
        node.run(upload)
        node.run(check)
        self.verify()


class DivergedCopies(Procedure):
    count = 1
    machines_class = DirectoryMachines
    first_drives: tuple[str, ...] = ()

    def create_cluster(self) -> None:
        self.first.values["/var/lib/predastore"] = "/var/lib/predastore/data"
        self.first.install_certificate()
        self.restart(*self.first_drives)
        self.wait_ready()

    def restart(self, *drives: str) -> None:
        self.machines.directories[1:] = drives
        self.first.run("systemctl restart predastore")

    def wait_for_copies(self) -> None:
        self.first.wait("predastore status --json | grep 'any 1 drive; no node'", seconds=600)

    def choose(self, index: int, obstacle: str = "") -> None:
        """`obstacle` is the log message of a server that needs the confirmation."""
        save, *choices, start, confirm, check = rare_steps("Metadata copies have diverged")
        for step in (save, choices[index], start):
            self.first.run(step)
        if obstacle:
            self.machines.expect_log(obstacle, 1)
            self.first.run(confirm)
        self.first.run(check)
        self.verify()


class FirstDiskRanAlone(DivergedCopies):
    def diverge(self, keeps_drives: bool) -> None:
        self.snapshot_all()
        self.restart("/mnt/b", "/mnt/c")
        self.wait_for_copies()
        self.put("drives", is_kept=keeps_drives)
        self.first.run(STOP)
        restore_snapshot(self.first, "lib")
        self.restart()
        self.wait_ready()
        self.put("alone", is_kept=not keeps_drives)
        self.restart("/mnt/b", "/mnt/c")
        self.expect_exit(self.first, "rename DRIVE/metadata")

    def test_keep_the_added_drives(self) -> None:
        self.diverge(keeps_drives=True)
        self.choose(0)

    def test_keep_the_first_disk(self) -> None:
        self.diverge(keeps_drives=False)
        self.choose(2, "predastore recover")


class DisksOfTwoClones(DivergedCopies):
    first_drives = ("/mnt/b", "/mnt/c")

    def diverge(self, keeps_drives: bool) -> None:
        """The histories differ in empty objects, because one disk has too few shards of others."""
        self.wait_for_copies()
        self.snapshot_all()
        self.put("directory", is_kept=not keeps_drives, sizes=(0,))
        self.first.run(f"{STOP}\ntar -cSf clone.tar --exclude reserve lib")
        restore_snapshot(self.first)
        self.first.run(START)
        self.wait_ready()
        self.put("drives", is_kept=keeps_drives, sizes=(0,))
        self.first.run(f"{STOP}\nmv clone.tar snapshot.tar")
        restore_snapshot(self.first, "lib")
        self.first.run(START)
        self.expect_exit(self.first, "rename the `meta` directory")

    def test_keep_the_drives(self) -> None:
        self.diverge(keeps_drives=True)
        self.choose(0, "has diverged")

    def test_keep_the_data_directory(self) -> None:
        self.diverge(keeps_drives=False)
        self.choose(1, "has diverged")


class Rollbacks(Procedure):
    def test_snapshots(self) -> None:
        self.snapshot_all()
        self.put("lost", is_kept=False)
        stop, _, start, check = steps("recovery", "Restore all machines")
        self.everywhere(stop)
        for node in self.nodes:
            restore_snapshot(node)
        self.everywhere(start)
        self.first.wait(check)
        self.verify()

        stop, preview, recover, start, check = steps("recovery", "Restore one machine")
        _, second, third = self.nodes
        third.run(stop)
        restore_snapshot(third)
        second.run(STOP)
        third.wait(manual.Step(f"! {preview.commands.strip()} 2>&1", "--without-node"))
        second.run(START)
        third.wait(preview)
        third.run(recover)
        third.run(start)
        third.wait(check)
        second.run(STOP)
        third.wait_ready()
        self.verify(3)

    def test_snapshots_of_different_moments(self) -> None:
        first, second, third = self.nodes
        stop, discard, start, check = steps("recovery", "Restore all machines")
        for node in self.nodes:
            self.put(f"before-{node.number}", is_kept=node is not third)
            if node is third:
                s3 = self.client("photos")
                s3.put_object(Bucket="photos", Key=f"first-{LARGE}", Body=bytes(LARGE))
                for _ in range(200):  # More log entries than the older machines add below.
                    s3.put_object(Bucket="photos", Key="first-100", Body=b"overwritten")
            wait_for_recovery_point(self.machines.expect_status)
            self.everywhere(stop)
            take_snapshot(node)
            if node is not third:
                self.everywhere(start)
                self.machines.wait_for_status(may_fail="any 1 node")

        # The mistake: the older machines serve before the newest one is prepared.
        for node in (first, second):
            restore_snapshot(node)
            node.run(start)
        first.run("predastore health --wait 120")
        harness.wait_for(
            "`recover` names the procedure",
            lambda: "Restore all machines" in third.run("predastore recover", (0, *REJECTED)),
        )

        self.everywhere(stop)
        for node in self.nodes:
            restore_snapshot(node)
        third.run(discard)
        for node in (third, first, second):
            node.run(start)
        first.wait(check)
        first.run(STOP)
        third.wait_ready()
        self.verify(3)

    def test_undo_an_accepted_loss(self) -> None:
        first, second, third = self.nodes
        self.snapshot_all()
        self.put("newer")
        wait_for_recovery_point(self.machines.expect_status)
        self.everywhere(STOP)
        for node in self.nodes:
            restore_snapshot(node, "lib/meta")
        self.everywhere(START)
        for node in self.nodes:
            self.machines.expect_log("predastore recover --accept-loss", node.number)
        first.run(f"{STOP}\npredastore recover --accept-loss --yes\n{START}")
        for node in (second, third):
            self.expect_exit(node, "recovery has replaced")
            node.run(f"predastore recover --yes\n{START}")
        self.machines.wait_for_status(may_fail="any 1 node")
        self.put("undone", is_kept=False)
        wait_for_recovery_point(self.machines.expect_status)

        find, stop, start, restore, check = rare_steps("Restore the earlier journal")
        first.values["ID"] = re.search(r"--history (\d+)", first.run(find))[1]
        too_early = restore.commands.replace(START, "")
        first.run(stop)
        second.wait_ready()
        self.assertIn("serves requests", first.run(too_early, REJECTED))
        second.run(stop)
        third.run(stop)
        second.run(start)
        self.assertIn("n3 at", first.run(too_early, REJECTED))
        third.run(start)
        first.run(restore)
        first.wait(check)
        self.machines.wait_for_status_text("3 nodes have scanned")
        self.verify()
        sweep, _ = steps("metadata", "Check protections after a restore or recovery")
        self.assertIn("--accept-loss", first.run(sweep, REJECTED))
        first.run(f"{sweep.commands.strip()} --accept-loss")

    def test_return_to_the_former_voters(self) -> None:
        first, second, third = self.nodes
        journals = [node.directory / "lib/drives/0/journal" for node in self.nodes]
        harness.wait_for("each drive has a journal", lambda: all(j.exists() for j in journals))
        first.run(STOP)
        second.wait_ready()
        self.put("missed", host=2)
        self.machines.kill(2, 3)
        first.run(f"predastore recover --without-node n2,n3 --accept-loss --yes\n{START}")
        first.run("predastore health --wait 120")
        first.run("predastore account disable research")  # The return undoes this.
        for node in (second, third):
            node.run(START)
            self.expect_exit(node, "recovery has replaced")
        forget, discard, start, check = rare_steps("Return to the former voters")
        self.everywhere(forget)
        first.run(discard)
        self.everywhere(start)
        first.wait(check)
        self.verify()


class Nodes(Procedure):
    def test_change_addresses(self) -> None:
        stop, edit, start, check = steps("nodes", "Change addresses")
        first, second, third = self.nodes
        third.run(stop)
        self.everywhere(edit)
        third.run(start)
        first.wait(check)
        self.machines.wait_for_status_text("127.0.0.13:9000")
        self.verify(13)

        # The other two move at once, and the second stays down for a while.
        for moved in (first, second):
            moved.run(stop)
            commands = edit.commands.replace("3:", f"{moved.number}:")
            self.everywhere(commands)
            self.certify(moved, new_host=10 + moved.number)
        first.run(start)
        first.run("predastore health --wait 120")
        self.verify(11)
        second.run(start)
        first.wait(check)
        self.machines.wait_for_status_text("127.0.0.12:9000")
        self.verify(12)

        monitor, scrape = steps("monitoring", "Prometheus")
        first.run(monitor)
        for host in (11, 12):
            first.values["10.0.0.1:"] = f"127.0.0.{host}:"
            first.run(scrape.commands.partition("|")[0] + "--output metrics")
        first.values["10.0.0.1:"] = "127.0.0.13:"  # This node has kept its certificate.
        self.assertIn("curl: (60)", first.run(scrape.commands, REJECTED))

    def test_reuse_the_drives_of_a_removed_node(self) -> None:
        first, _, third = self.nodes
        third.run("predastore drive add /mnt/b; predastore drive add /mnt/c")
        first.run("predastore bucket set papers --rs 1+0")
        s3 = self.client("papers")
        for number in range(40):
            self.ledgers["papers"].put(s3, "papers", f"single-{number}", Pattern(number, 100 * KIB))
        Shell(self.machines, 4).join(first)
        self.machines.kill(3)
        first.wait("predastore node replace n3 --with n4 --dead --lose-data")
        first.wait("{ predastore heal status || true; } | grep single-")
        first.run(f"predastore node token n6 --host 10.0.0.3 --out {third.directory}/n6.token")

        move, join, check = rare_steps("Reuse the drives of a removed node")
        # Here, /etc is read-only, and /etc/predastore is a mount point.
        third.values["/etc/predastore.old"] = "old"
        third.values["mv /etc/predastore "] = "mkdir old; mv /etc/predastore/* "
        third.run(move)
        self.assertIn("--drives-of", third.run("predastore node join --token n6.token", REJECTED))
        self.assertIn("set s3.tls_certificate", third.run(join))
        third.serve()
        self.assertNotIn("single-", first.wait(check))
        self.verify(3)


class Certificates(Procedure):
    def test_replace_a_lost_ca(self) -> None:
        stop, create, _, _, start, check = steps("secrets", "Replace a lost CA")
        first, second, third = self.nodes
        self.assertIn("Stop that server", first.run(create.commands, REJECTED))
        self.everywhere(stop)
        self.machines.erase(1, "etc")
        first.run(create)
        first.install_certificate()
        self.certify(second)
        self.everywhere(start)  # The third node was forgotten.
        first.wait_ready()
        self.verify()
        third.run(stop)
        self.certify(third)
        third.run(start)
        first.wait(check)
        self.verify(3)

    def test_replace_the_ca_and_the_stored_secrets_with_a_node_down(self) -> None:
        first, second, third = self.nodes
        third.run(STOP)
        replace_ca(first, [second], "--skip n3")
        reseal, show, rotate = steps("secrets", "Replace all stored secrets")
        self.assertIn("n3", first.run(reseal.commands, REJECTED))
        self.certify(third)
        third.run(START)
        self.machines.wait_healthy()

        first.run(reseal)
        key = first.values["KEY_ID"] = self.keys["papers"]["AWS_ACCESS_KEY_ID"]
        self.assertIn(key, first.run(show))
        old = self.client("papers")
        self.keys["papers"] |= printed_key(first.run(rotate))
        self.verify(3)
        self.assertRaises(ClientError, old.list_buckets)


class ClusterSecret(Procedure):
    machines_class = DirectoryMachines

    def create_cluster(self) -> None:
        for node in self.nodes:
            node.install_certificate()
            self.restart(node, "PREDASTORE_CLUSTER_SECRET=OLD")
        self.wait_ready()

    def restart(self, node: Shell, secrets: str) -> None:
        lines = secrets.replace("OLD", "0123" * 16).replace("NEW", "abcd" * 16).split()
        if lines:
            lines.append("PREDASTORE_PEERS=127.0.0.{1...3}")
        self.machines.variables[node.number] = lines
        node.run("systemctl restart predastore")

    def test_a_peer_misses_the_replacement(self) -> None:
        """With the variables of release 0.6.0."""
        name = "PREDASTORE_CLUSTER_SECRET"
        stages = [f"{name}=OLD {name}_NEXT=NEW", f"{name}=NEW {name}_PREVIOUS=OLD", f"{name}=NEW"]
        first, second, third = self.nodes
        self.restart(third, stages[1])
        self.expect_exit(third, "First restart every peer with the old secret")
        for stage in stages:
            for node in (first, second):
                self.restart(node, stage)
                node.wait_ready()
            self.verify(2)
        self.restart(third, stages[2])
        self.expect_exit(third, "does not use this PREDASTORE_CLUSTER_SECRET")
        for stage in stages:
            self.restart(third, stage)
            third.run("predastore health --live --wait 120")
        self.assertNotIn("ca_rotation", first.wait("predastore status --wait 10m"))
        self.verify(3)


if __name__ == "__main__":
    harness.main()

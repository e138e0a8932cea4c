#!/usr/bin/env python3
"""After each fault, in each layout of the guides, an operator does only what the program says.

That must lead to HEALTHY with all objects, by the commands of the manual's procedure. If no copy
survives, the program must report the loss. A case causes the fault and states which conditions of
the advice are true; advice_follower.py does the rest. Needs root and loop devices.
"""

import re
import unittest
from collections.abc import Collection

from botocore.exceptions import ClientError

import harness
import manual
from advice_follower import Follower, first_problem
from harness import KIB, MIB, Ledger, Pattern, wait_for
from lost_metadata import wait_for_recovery_point
from service_machines import DATA, Machine, Site

HARD_DISKS = ["/mnt/hdd1", "/mnt/hdd2", "/mnt/hdd3"]
SMALL_DISK = "128M"
LINK = re.compile(r"\]\((\w+\.md)?#([\w-]+)\)")
DISK_WARNING = r"(?m)^  code +(drive_(lost|failed|unreliable)|metadata_disk)"
PROMISE = "HEALTHY|(?<!NOT )all data readable"
NO_CONFIGURATION = "found no cluster configuration"


def linked_sections(page: str, text: str) -> list[tuple[str, str]]:
    """The pages and texts of the sections of the guides to which `text` links."""
    found = []
    for target, anchor in LINK.findall(text):
        target = target or page
        titles = re.findall(r"(?m)^#+ (.*)", manual.section(f"guides/{target}"))
        title = next(each for each in titles if re.sub(r"\W+", "-", each.lower()) == anchor)
        found.append((target, manual.section(f"guides/{target}", title)))
    return found


def procedure_for(symptom: str) -> str:
    """The section that the table of recovery.md links, and those to which that one refers."""
    row = re.search(rf"(?m)^\| {symptom} \|.*", manual.section("guides/recovery.md"))
    assert row, f"recovery.md has no row {symptom!r}"
    sections = linked_sections("recovery.md", row[0])
    sections += [each for page, text in sections for each in linked_sections(page, text)]
    return "\n".join(text for _, text in sections)


def cause_in(screen: str) -> str:
    """The code and resource of the first problem, or the error of the command."""
    return first_problem(screen).get("code", "") if screen.startswith("cluster ") else screen


class Layout(unittest.TestCase):
    may_fail = ""

    def install(self, disk_size: str) -> None:
        raise NotImplementedError

    def set_up(self, disk_size: str = "1G") -> None:
        self.site, self.ledger = Site(self), Ledger()
        self.first = self.site.new_machine()
        self.install(disk_size)
        secret = self.site.shared / "secret"
        self.first.check(f"predastore secret create {secret} && predastore secret confirm {secret}")
        self.site.wait_for_status(lambda status: status["may_fail"].startswith(self.may_fail),
                                  state="healthy")
        self.site.boto3().create_bucket(Bucket="data")
        self.put("first")
        wait_for_recovery_point(self.site.expect_status)

    def init(self, options: str = "") -> None:
        output = self.first.check(f"predastore cluster init --host {self.first.address} {options}")
        self.site.env = dict(re.findall(r"(AWS_\w+)=(\S+)", output))

    def put(self, name: str, ledger: Ledger | None = None) -> None:
        s3, ledger = self.site.boto3(self.site.console.number), ledger or self.ledger
        ledger.put(s3, "data", f"{name}-inline", Pattern(name, 100))
        ledger.put(s3, "data", f"{name}-plain", Pattern(name, MIB))
        ledger.put(s3, "data", f"{name}-encrypted", Pattern(name, 200 * KIB),
                   ServerSideEncryption="AES256")

    # ---- faults ----

    def fill(self) -> None:
        s3 = self.site.boto3()
        with self.assertRaisesRegex(ClientError, "InsufficientStorage"):
            for number in range(200):
                self.ledger.put(s3, "data", f"filler-{number}", Pattern(number, 2 * MIB))

    def roll_back(self, machine: Machine, points: Collection[str], keeps_later: bool) -> None:
        """Returns the system disk and the data disks at `points` to a snapshot. As in the manual,
        the service is stopped afterwards."""
        machine.service.stop()
        system = self.site.copy_of(machine.system)
        older = {point: self.site.copy_of(machine.disks[point]) for point in points}
        machine.service.start()
        self.site.wait_healthy()
        self.put("later", self.ledger if keeps_later else Ledger())
        wait_for_recovery_point(self.site.expect_status)
        machine.power_off()
        machine.system = system
        machine.disks |= older
        machine.power_on()

    # ---- outcomes ----

    def diagnose(self, follower: Follower, cause: str) -> str:
        """The fault takes some seconds to show."""
        return wait_for(f"the first problem is {cause!r}", follower.look,
                        until=lambda screen: re.search(cause, cause_in(screen)))

    def expect_recovery(self, symptom: str, cause: str, victim: Machine, *facts: str) -> None:
        follower = Follower(self.site, [victim], facts)
        follower.follow_until(self.is_recovered, self.diagnose(follower, cause))
        self.ledger.verify(self.site.boto3(self.site.console.number))
        self.expect_in_manual(follower, symptom)

    def is_recovered(self, screen: str) -> bool:
        """A drive that has failed is only a warning once its shards are rebuilt."""
        if not screen.startswith("cluster  HEALTHY") or re.search(DISK_WARNING, screen):
            return False
        self.site.wait_for_probe(self.site.console.number, "health")
        try:
            self.put("last")
        except ClientError as error:  # The upload has filled a further drive.
            self.assertIn("InsufficientStorage", str(error))
            return False
        return True

    def expect_loss(self, symptom: str, cause: str, report: str, victims: list[Machine],
                    *facts: str) -> None:
        follower = Follower(self.site, victims, facts)
        wait_for("the last fault shows", follower.look, until=lambda s: not re.search(PROMISE, s))
        follower.screens.clear()
        screen = self.diagnose(follower, cause)
        follower.follow_until(lambda _: re.search(report, follower.transcript), screen)
        follower.look()
        for screen in follower.screens:
            self.assertNotRegex(screen, PROMISE)
        self.expect_in_manual(follower, symptom)

    def expect_in_manual(self, follower: Follower, symptom: str) -> None:
        def plain(text: str) -> str:
            return text.replace("systemctl enable --now", "systemctl start")

        procedure = plain(procedure_for(symptom))
        for command in map(plain, follower.commands):
            verb = re.match(r"(?:predastore )?([a-z]+(?: [a-z]+\b(?!\d))?)", command)[1]
            for words in (verb, *re.findall(r"--(?!config|node )[\w-]+", command)):
                self.assertTrue(words in procedure, f"the manual lacks {words!r}: {command}")


class OneMachine(Layout):
    """one_server.md: one disk at the data directory."""

    def install(self, disk_size: str) -> None:
        self.first.mount(DATA, self.site.new_disk(disk_size))
        self.init()

    def test_a_dead_disk_is_a_loss(self) -> None:
        self.set_up()
        self.first.disks[DATA].break_down()
        self.expect_loss("The metadata or its quorum is lost", "node_down",
                         "the data on them is lost", [self.first],
                         "the disk of its data directory has failed",
                         "most of them have lost their metadata")

    def test_a_dead_node(self) -> None:
        self.set_up()
        self.first.service.stop(kills=True)
        self.expect_recovery("A node is down", "node_down", self.first)

    def test_full(self) -> None:
        self.set_up(SMALL_DISK)
        self.fill()
        self.expect_recovery("Uploads fail with 507", "no_space", self.first)

    def test_a_reinstalled_system(self) -> None:
        self.set_up()
        self.first.install_system()
        self.expect_recovery("The system disk is lost", NO_CONFIGURATION, self.first,
                             "this machine was reinstalled")

    def test_a_restored_snapshot(self) -> None:
        """Nothing can show the rollback of all disks, so the later objects are gone."""
        self.set_up()
        self.roll_back(self.first, [DATA], keeps_later=False)
        self.expect_recovery("A machine must return to a snapshot", "node_down", self.first)


class HomeServer(Layout):
    """home_server.md: the system and the metadata on an SSD, the objects on three hard disks."""

    may_fail = "any 1 drive"

    def install(self, disk_size: str) -> None:
        for point in HARD_DISKS:
            self.first.mount(point, self.site.new_disk(disk_size))
        self.init("--pool 'hdd=/mnt/hdd{1...3}'")

    def test_a_dead_disk(self) -> None:
        self.set_up()
        self.first.disks[HARD_DISKS[0]].break_down()
        self.expect_recovery("A drive has failed", "drive_(failed|lost) n1", self.first,
                             "the disk is broken")

    def test_a_disk_is_exchanged_with_the_power_off(self) -> None:
        """By the steps of the guide. The service starts at boot, before the new disk is mounted."""
        find, replace, check = manual.steps("guides/drives.md", "Replace a failed drive")
        self.set_up()
        self.first.power_off()
        del self.first.disks[HARD_DISKS[1]]
        fstab = (self.first.system.path / "fstab").read_text()
        self.first.power_on()
        (self.first.system.path / "fstab").write_text(fstab)
        self.first.check(f"mkdir {HARD_DISKS[1]}")
        self.first.service.start()
        wait_for("status names the drive", lambda: self.first.run(find.commands).stdout,
                 until=lambda screen: not manual.missing_line(find.shown, screen))
        self.first.mount(HARD_DISKS[1], self.site.new_disk())
        self.first.check(replace.commands.replace("/mnt/b", HARD_DISKS[1]))
        self.first.check(check.commands)
        self.site.wait_for_status(lambda status: status["may_fail"].startswith(self.may_fail))
        self.ledger.verify(self.site.boto3())

    def test_two_dead_disks_are_a_loss(self) -> None:
        self.set_up()
        for point in HARD_DISKS[:2]:
            self.first.disks[point].break_down()
        self.expect_loss("A drive has failed", "drive_(failed|lost) n1", "first-plain",
                         [self.first], "the disk is broken", "the disk is destroyed",
                         "they are permanently lost")

    def test_a_dead_node(self) -> None:
        self.set_up()
        self.first.service.stop(kills=True)
        self.expect_recovery("A node is down", "node_down", self.first)

    def test_full(self) -> None:
        self.set_up(SMALL_DISK)
        self.fill()
        self.expect_recovery("Uploads fail with 507", "no_space", self.first)

    def test_a_reinstalled_system(self) -> None:
        """This is also the death of the SSD."""
        self.set_up()
        self.first.install_system()
        self.expect_recovery("The system disk is lost", NO_CONFIGURATION, self.first,
                             "this machine was reinstalled")

    def test_a_restored_snapshot_of_the_ssd(self) -> None:
        self.set_up()
        self.roll_back(self.first, [], keeps_later=True)
        self.expect_recovery("A machine must return to a snapshot", "node_down", self.first)


class ThreeMachines(Layout):
    """three_machines.md: each has one disk at the data directory."""

    may_fail = "any 1 node"

    def install(self, disk_size: str) -> None:
        self.second, self.third = self.site.new_machine(), self.site.new_machine()
        for machine in self.site.machines.values():
            machine.mount(DATA, self.site.new_disk(disk_size))
        self.init()
        for machine in (self.second, self.third):
            token = self.site.shared / machine.name
            self.first.check(
                f"predastore node token {machine.name} --host {machine.address} --out {token}")
            machine.check(f"predastore node join --token {token}")

    def test_a_dead_disk(self) -> None:
        self.set_up()
        self.third.disks[DATA].break_down()
        self.expect_recovery("A drive has failed", "node_down n3", self.third,
                             "the disk of its data directory has failed")

    def test_two_dead_disks_are_a_loss(self) -> None:
        self.set_up()
        victims = [self.second, self.third]
        for machine in victims:
            machine.disks[DATA].break_down()
        self.expect_loss("The metadata or its quorum is lost", "node_down n[23]", "first-plain",
                         victims, "the disk of its data directory has failed",
                         "most of them have lost their metadata")

    def test_a_dead_node_that_had_the_ca_key(self) -> None:
        self.set_up()
        self.first.power_off()
        self.expect_recovery("A machine is lost", "node_down n1", self.first,
                             "the machine is lost", "that machine is lost",
                             "it has failed permanently")

    def test_full(self) -> None:
        self.set_up(SMALL_DISK)
        self.fill()
        self.expect_recovery("Uploads fail with 507", "no_space", self.first)

    def test_a_reinstalled_system(self) -> None:
        self.set_up()
        self.third.install_system()
        self.expect_recovery("The system disk is lost", "node_down n3", self.third,
                             "a node has lost this file",
                             "this node has run with a confirmed recovery secret")

    def test_a_restored_snapshot_of_one_machine(self) -> None:
        self.set_up()
        self.roll_back(self.third, [DATA], keeps_later=True)
        self.expect_recovery("A machine must return to a snapshot", "node_down n3", self.third)


if __name__ == "__main__":
    harness.main()

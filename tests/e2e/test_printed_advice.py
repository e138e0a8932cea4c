#!/usr/bin/env python3
"""An operator who runs the commands that the program prints gets a working cluster."""

import re
import unittest

import harness
from harness import KIB, Ledger, Pattern, wait_for
from lost_metadata import wait_for_recovery_point
from observe import node_of
from package_machines import CONFIG, SERVICE_USER, PackageMachines


class AdviceTest(unittest.TestCase):
    def install(self, count, drives=""):
        self.machines, self.ledger = PackageMachines(), Ledger()
        self.addCleanup(self.machines.close)
        self.machines.install(count, drives)
        return self.machines

    def store(self):
        s3 = self.machines.boto3()
        s3.create_bucket(Bucket="data")
        self.ledger.put(s3, "data", "object", Pattern(1, 200 * KIB))

    def output(self, number, line):
        return self.machines.run(number, *line.split()).stdout

    def error(self, number, line, user=0):
        done = self.machines.run(number, *line.split(), check=False, user=user)
        self.assertNotEqual(done.returncode, 0, done)
        return done.stderr

    def command_in(self, text, start):
        found = re.search(rf"predastore ({start}[^`\n]*)", text)
        self.assertIsNotNone(found, text)
        return found[1]

    def create_token(self, number):
        machines = self.machines
        machines.erase(number, "etc", "lib", "mnt", "layer/predastore")
        machines.path(number, "predastore").touch()
        token = self.output(1, f"node token n{number} --host 127.0.0.{number}")
        machines.path(number, "token").write_text(token)

    def join(self, number):
        return self.output(number, "node join --token token --no-start")

    def wait_until_up(self, number):
        self.machines.wait_for_report("node ls", lambda nodes: node_of(nodes, number)["up"])

    def ring(self):
        slots = self.machines.report("ring show")["current"]["slots"]
        return sorted(slot["name"] for slot in slots)


class OneNode(AdviceTest):
    def test_a_reinstalled_machine_from_the_first_error_of_its_server(self):
        machines = self.install(1, "ab")
        self.store()
        wait_for_recovery_point(lambda: machines.wait_for_status(lambda s: "journal" in s))
        machines.kill(1)
        machines.erase(1, "etc", "lib")
        error = self.error(1, f"server --config {CONFIG}", SERVICE_USER)
        adopt = self.command_in(error, "node adopt").replace("DRIVE...", "/mnt/a /mnt/b")
        steps = self.output(1, adopt)
        check = self.command_in(steps, "recover")
        self.assertIn("add --yes", self.output(1, check))
        recovered = self.output(1, f"{check} --yes")
        self.assertNotIn("learner", recovered)
        self.assertIn("next: systemctl enable --now", steps)
        machines.start(1)
        self.ledger.verify(machines.boto3())

    def test_cluster_show_has_a_hold_and_a_pending_upgrade(self):
        machines = self.install(1)
        self.assertEqual(machines.report("cluster show").get("upgrade"), "auto")
        for wish, shown in ("hold", "hold"), ("now", r"now \(pending.*"), ("auto", "auto"):
            self.output(1, f"cluster set --upgrade {wish}")
            self.assertRegex(self.output(1, "cluster show"), rf"(?m)^upgrade +{shown}$")


class TwoNodes(AdviceTest):
    def test_a_recovery_says_how_the_second_voter_gets_its_vote_back(self):
        machines = self.install(2)

        def votes():
            members = machines.report("meta ls")["members"]
            return {member["name"]: member["votes"] for member in members}

        def promote(command):
            wait_for("n2 is a learner", lambda: votes() == {"n1": True, "n2": False})
            wait_for("n2 is promoted", lambda: machines.run_admin(*command.split()).returncode == 0)
            wait_for("n2 votes", lambda: votes() == {"n1": True, "n2": True})

        promote("meta promote n2")
        self.store()
        machines.stop(1, 2)
        line = "recover --without-node n2"
        for output in self.output(1, line), self.output(1, f"{line} --yes"):
            self.assertEqual(output.count("n2 returns as a learner"), 1, output)
        machines.start(1)
        self.output(2, "recover --yes")
        machines.start(2)
        promote(self.command_in(output, "meta promote"))
        self.ledger.verify(machines.boto3(2))

    def test_a_replacement_that_enters_the_ring_automatically(self):
        machines = self.install(2)
        machines.wait_for_status(rs="1+1")
        self.store()
        machines.kill(2)
        self.create_token(3)
        remove = self.command_in(self.join(3), "node rm")
        self.assertEqual(remove, "node rm n2 --dead")
        machines.start(3)
        wait_for("n3 is in the ring", lambda: "n3" in self.ring())
        wait_for("`node replace` names the same command",
                 lambda: remove in self.error(1, "node replace n2 --with n3 --dead"))
        wait_for("n2 is removed", lambda: machines.run_admin(*remove.split()).returncode == 0)
        self.assertEqual(self.ring(), ["n1", "n3"])
        machines.wait_for_jobs()
        self.ledger.verify(machines.boto3(3))


class FourNodes(AdviceTest):
    def test_growth_swapped_disks_and_a_replacement(self):
        self.install(1)
        self.grow_in_the_order_of_the_joins()
        self.store()
        self.assign_without_a_change()
        self.swap_disks()
        self.replace_a_node()

    def grow_in_the_order_of_the_joins(self):
        machines = self.machines
        for number in (4, 3, 2):
            self.create_token(number)
        for number in (2, 3, 4):
            self.assertIn("Only for a later one", self.join(number))
        machines.start(4)
        self.wait_until_up(4)
        machines.start(2, 3)
        ring = wait_for("the ring has three nodes", self.ring, until=lambda names: len(names) == 3)
        self.assertEqual(ring, ["n1", "n2", "n3"])
        machines.wait_for_status(rs="2+1", failures_left=1)
        machines.wait_for_jobs()

    def assign_without_a_change(self):
        self.assertIn("no ring change is staged", self.error(1, "ring apply"))
        assigned = self.output(1, "ring assign n2")
        self.assertIn("nothing to apply: node n2 is already in the ring", assigned)
        self.assertNotIn("ring apply", assigned + self.output(1, "ring show"))
        apply = f"ring apply --sum {self.machines.report('ring assign n2')['staged']['sum']}"
        self.assertIn("nothing changes", self.output(1, apply))
        self.assertIn("no ring change is staged", self.output(1, apply))
        self.assertIn("next: predastore ring apply", self.output(1, "ring assign n4"))
        self.assertIn("--sum", self.error(1, "ring apply"))
        self.output(1, "ring revert")

    def swap_disks(self):
        machines = self.machines

        def swap(name):
            third, fourth = machines.path(3, name), machines.path(4, name)
            aside = third.rename(machines.path(3, "aside"))
            fourth.rename(third)
            aside.rename(fourth)

        machines.stop(3, 4)
        # First the drives are swapped, and then only the data directories.
        for name, path in ("lib/drives", "predastore/drives/0"), ("lib", "predastore"):
            swap(name)
            error = self.error(3, f"server --config {CONFIG}", SERVICE_USER)
            self.assertIn(f"{path} belongs to node n4, but this is node n3. Move the disk", error)
            self.assertNotIn("empty", error)
        swap("lib")
        swap("lib/drives")

    def replace_a_node(self):
        machines = self.machines
        machines.start(4)  # It may be a voter.
        self.wait_until_up(4)
        wait_for("n2 names the way to the CA key",
                 lambda: self.error(2, "node token n5 --host 127.0.0.5"),
                 until=lambda error: "cert restore" in error)
        self.create_token(6)
        self.create_token(5)
        advice = self.join(5)
        self.assertNotIn("n6", advice)  # It is down too, but not in the ring.
        replace = self.command_in(advice, "node replace")
        self.assertEqual(replace, "node replace n3 --with n5 --dead")
        machines.start(5)
        wait_for("n3 is replaced", lambda: machines.run_admin(*replace.split()).returncode == 0)
        self.assertEqual(self.ring(), ["n1", "n2", "n5"])
        self.ledger.verify(machines.boto3(5))


if __name__ == "__main__":
    harness.main()

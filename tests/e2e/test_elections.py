#!/usr/bin/env python3
"""Commands wait for a leader election, and `status --wait` waits for a healthy cluster."""

import json
import os
import signal
import subprocess
import time
import unittest.mock

import harness
import outcomes
from joined_cluster import JoinedClusterTest

NODES = (1, 2, 3)
LEADER_WAIT_SECONDS = 10


class Elections(JoinedClusterTest):
    cluster_options = {"threads": 1}

    def spawn(self, *words: object) -> subprocess.Popen[str]:
        command = [str(harness.BINARY), *map(str, words)]
        process = self.enterContext(
            subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        )
        self.addCleanup(process.kill)
        return process

    def command(self, number: int, *words: object) -> subprocess.Popen[str]:
        """Starts a command that tries this node first."""
        return self.spawn(*words, "--config", self.cluster.config(number))

    def finish(self, process: subprocess.Popen[str], code: int = 0) -> tuple[str, str]:
        output, errors = process.communicate(timeout=120)
        self.assertEqual(process.returncode, code, f"{process.args!r}\n{output}{errors}")
        return output, errors

    def leader_in(self, process: subprocess.Popen[str]) -> int:
        members = json.loads(self.finish(process)[0])["members"]
        return next(int(member["name"][1:]) for member in members if member["leads"])

    def leader_and_followers(self) -> list[int]:
        leader = int(self.cluster.wait_healthy()["leader"][1:])
        return sorted(NODES, key=lambda number: number != leader)

    def kill(self, *numbers: int) -> None:
        self.addCleanup(self.cluster.start_all)
        for number in numbers:
            self.cluster.kill(number)

    def setUp(self) -> None:
        operator = {"PREDASTORE_OPERATOR": str(self.cluster.ca_dir / "operator.pem")}
        self.enterContext(unittest.mock.patch.dict(os.environ, operator))

    def check_commands_during_election(self, leader: int, first: int, second: int) -> None:
        listing = self.command(first, "meta", "ls", "--json")
        transfer = self.command(second, "meta", "transfer", f"n{first}", "--json")
        heal = self.command(first, "heal", "status")
        self.assertNotEqual(self.leader_in(listing), leader)
        self.assertEqual(self.leader_in(transfer), first)
        self.finish(heal)

    def test_commands_succeed_after_the_leader_is_killed(self) -> None:
        leader, first, second = self.leader_and_followers()
        self.kill(leader)
        self.check_commands_during_election(leader, first, second)

    def test_commands_succeed_while_the_leader_is_paused(self) -> None:
        leader, first, second = self.leader_and_followers()
        self.addCleanup(self.cluster.resume, leader)
        self.cluster.pause(leader)
        self.check_commands_during_election(leader, first, second)

    def test_the_leader_can_be_demoted(self) -> None:
        leader, _, _ = self.leader_and_followers()
        demotion = self.command(leader, "meta", "demote", f"n{leader}", "--json")
        self.assertNotEqual(self.leader_in(demotion), leader)
        self.finish(self.command(leader, "meta", "promote", f"n{leader}"))

    def test_without_a_quorum_commands_wait_and_then_give_advice(self) -> None:
        leader, first, survivor = self.leader_and_followers()
        self.kill(leader, first)
        start = time.monotonic()
        listing = self.command(survivor, "meta", "ls")
        rejected = self.command(survivor, "account", "create", "late")
        self.finish(self.command(survivor, "status"), 11)
        with outcomes.timing():
            self.assertIsNone(listing.poll(), "status must not wait for a leader")
        self.finish(self.command(survivor, "drive", "ls"))
        for process in (listing, rejected):
            self.assertIn("Start the stopped voters", self.finish(process, 6)[1])
            self.assertGreaterEqual(time.monotonic() - start, LEADER_WAIT_SECONDS)

        # This fails if the rejected request was applied, or if this one is applied twice.
        creation = self.command(survivor, "account", "create", "late")
        backup = self.command(survivor, "meta", "backup", self.cluster.base / "backup")
        self.cluster.start(first)
        with outcomes.timing():
            self.finish(creation)
            self.finish(backup)

    def test_status_waits_for_a_node_that_is_down(self) -> None:
        leader, follower, _ = self.leader_and_followers()
        self.kill(follower)
        waiting = self.command(leader, "status", "--wait", "1d", "--json")
        expiring = self.command(leader, "status", "--wait", "1", "--json")
        output, errors = expiring.communicate(timeout=120)
        self.assertIn("timed out after 1 s", errors)
        codes = {"degraded": 10, "unavailable": 11}
        self.assertEqual(expiring.returncode, codes[json.loads(output)["state"]])
        self.assertIsNone(waiting.poll())
        self.cluster.start(follower)
        output, errors = self.finish(waiting)
        self.assertEqual((json.loads(output)["state"], errors), ("healthy", ""))

    def test_status_waits_for_a_server_that_has_not_started(self) -> None:
        del os.environ["PREDASTORE_OPERATOR"]  # This server has another CA.
        directory = self.cluster.base / "single"
        port = harness.free_s3_port(1)
        for code in (4, 11):  # At first, even the configuration is missing.
            waiting = self.spawn("status", "--wait", "120", "--dir", directory)
            expiring = self.spawn("status", "--wait", "300ms", "--dir", directory)
            errors = self.finish(expiring, code)[1]
            self.assertIn("timed out", errors)
            self.assertEqual(errors.startswith("waiting for a server: "), code == 4)
            server = self.spawn("server", directory, "--s3-port", port)
            self.assertEqual(self.finish(waiting)[0].count("cluster  "), 1)
            server.send_signal(signal.SIGTERM)
            self.finish(server)

    def test_status_does_not_wait_after_bad_input(self) -> None:
        for value in ("soon", "-1", "", "169h"):
            errors = self.finish(self.command(1, "status", "--wait", value), 2)[1]
            self.assertIn("--wait must be", errors)
        invalid = self.cluster.base / "invalid.toml"
        invalid.write_text("[")
        self.finish(self.spawn("status", "--wait", "1h", "--config", invalid), 3)

    def test_status_does_not_wait_with_a_revoked_certificate(self) -> None:
        run, lost = self.cluster.run, self.cluster.base / "lost"
        run("cert", "monitor", "lost", "--dir", self.cluster.ca_dir, "--out", lost)
        serial = json.loads(run("cert", "show", f"{lost}.pem", "--json").stdout)["serial"]
        self.cluster.query("cert", "revoke", serial)
        os.environ["PREDASTORE_OPERATOR"] = str(lost)
        harness.wait_for(
            "all nodes deny access", lambda: self.cluster.status()[1].get("answered") is False, 60
        )
        self.assertIn("denied", self.finish(self.command(1, "status", "--wait", "1h"), 11)[1])


if __name__ == "__main__":
    harness.main()

#!/usr/bin/env python3
"""observe.py repeats only incomplete responses, and tools/check_tests.py enforces its use."""

import json
import subprocess
import sys
import unittest
from unittest import mock

import harness
import observe
import outcomes

sys.path.insert(0, str(harness.ROOT / "tools"))
import check_tests  # noqa: E402


def response(code, stdout="", stderr=""):
    return subprocess.CompletedProcess([], code, stdout, stderr)


def status(*reasons, **fields):
    state = "degraded" if reasons else "healthy"
    body = {"state": state, "reasons": reasons, "leader": "n1", "readable": True} | fields
    return response(observe.EXIT_CODES[body["state"]], json.dumps(body))


class Scripted(observe.Observer):
    """Returns the given responses in order. Node n3 is stopped."""

    def __init__(self, *responses):
        self.responses = list(responses)

    def run_admin(self, *words):
        return self.responses.pop(0)

    def should_respond(self, name):
        return name != "n3"


class Observing(unittest.TestCase):
    def setUp(self):
        self.enterContext(mock.patch.object(observe, "POLL_SECONDS", 0))

    def test_incomplete_responses_are_not_judged(self):
        for incomplete in (
            response(4, stderr="found no cluster"),
            status(state="unavailable", leader=None),
            status("node n3 is down: refused", "node n2 is down: TimedOut"),
            status("node n1 cannot reach node n2: TimedOut"),
            status("the metadata has no leader with a quorum"),
            status("redundancy is not verified: failed to read the repair queue"),
            status("node n2 cannot read the metadata: timed out"),
            status("failed to check backups: timed out"),
        ):
            with self.subTest(incomplete):
                Scripted(incomplete, status(objects=1)).expect_status(objects=1)

    def test_the_first_complete_response_is_final(self):
        for reasons in (
            ["node n3 is down: refused"],
            ["redundancy is not verified: node n2 is verifying its shards after a start"],
            ["a backup has failed", "node n2 cannot read the metadata: it was removed"],
        ):
            with self.subTest(reasons), self.assertRaisesRegex(AssertionError, reasons[0]):
                Scripted(status(*reasons), status()).expect_status(state="healthy")

    def test_a_missing_field_matches_no_value(self):
        self.assertRaises(AssertionError, Scripted(status()).expect_status, journal=None)

    def test_a_forbidden_state_fails_only_in_a_complete_response(self):
        wanted = {"objects": 1, "never": {"readable": False}}
        stalled = status("node n2 is down", readable=False)
        Scripted(stalled, status(), status(objects=1)).wait_for_status(**wanted)
        with self.assertRaisesRegex(AssertionError, "never have readable=False"):
            Scripted(status(readable=False), status(objects=1)).wait_for_status(**wanted)

    def test_a_lost_quorum_can_be_observed(self):
        cluster = Scripted(status(state="unavailable", leader=None))
        cluster.expect_status(state="unavailable", partial=True)

    def test_a_wrong_exit_code_or_a_crash_fails(self):
        for wrong in response(10, status().stdout), response(-11):
            self.assertRaises(AssertionError, Scripted(wrong, status()).wait_healthy)

    def test_the_table_is_judged_like_the_json(self):
        tables = [response(10, f"cluster  DEGRADED\nreason   node n{i} is down") for i in (2, 3)]
        self.assertIn("n3", Scripted(*tables).status_text("degraded"))
        self.assertRaises(AssertionError, Scripted(*tables).status_text, "healthy")

    def test_a_report_is_repeated_only_without_a_response(self):
        jobs = response(0, '{"jobs": []}')
        self.assertEqual(Scripted(response(observe.EXIT_UNREACHABLE), jobs).jobs(), [])
        self.assertEqual(Scripted(response(1, stderr="NotLeader: no leader"), jobs).jobs(), [])
        self.assertRaises(AssertionError, Scripted(response(1), jobs).jobs)

    def test_a_timeout_shows_the_last_value(self):
        with self.assertRaisesRegex(AssertionError, "a count: .*last observed: 7"):
            observe.wait_for("a count", lambda: 7, -1, until=lambda count: count > 7)
        with self.assertRaisesRegex(AssertionError, "incomplete response: .*n2 is down"):
            Scripted(status("node n2 is down")).wait_healthy(-1)

    def test_a_failed_data_check_is_not_repeated(self):
        check = mock.Mock(side_effect=[outcomes.DataLoss(), True])
        self.assertRaises(outcomes.DataLoss, observe.wait_for, "a read", check)

    def test_a_log_line_may_arrive_late(self):
        server = Scripted()
        server.read_log = mock.Mock(side_effect=["", "up", "up up", "a secret"])
        self.assertEqual(server.expect_log("up", count=2), "up up")
        self.assertRaises(AssertionError, server.expect_not_logged, "secret")

    def test_killed_processes_have_exited(self):
        with subprocess.Popen(["sleep", "60"]) as process:
            harness.kill_processes([process.pid])
            self.assertEqual(process.poll(), -9)


class StyleCheck(unittest.TestCase):
    def test_direct_observations_are_rejected(self):
        for source, rule in {
            "cluster.status()[1]": "status",
            "cluster.run('status', '--dir', path)": "status",
            "subprocess.run([BINARY, 'status'])": "status",
            "base.rglob('*')": "rglob",
            "cluster.log_file(1).read_text()": "log",
            "self.read_log()": "log",
            "home / 'n1/server.log'": "log",
            "base / f'n{i}.log'": "log",
        }.items():
            (message,) = check_tests.check({"a.py": source}, "")
            self.assertIn(f"a.py:1: {rule}:", message)

    def test_other_uses_are_accepted(self):
        for source in (
            "cluster.query('heal', 'status')",
            "self.standby.status()",
            "self.status(response)",
            "line.get('status')",
            "self.read_log('proxy')",
            "def read_log(self): return (self.base / 'server.log').read_text()",
        ):
            self.assertEqual(check_tests.check({"a.py": source}, ""), [])

    def test_an_exemption_covers_one_rule_and_must_be_used(self):
        sources = {"a.py": "base.rglob('*')\ncluster.status()"}
        finding, unused = check_tests.check(sources, "a.py rglob  # static\na.py log")
        self.assertIn("a.py:2: status", finding)
        self.assertIn("unused line `a.py log`", unused)


if __name__ == "__main__":
    outcomes.main()

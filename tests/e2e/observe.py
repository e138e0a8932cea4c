"""How tests wait, and how they read the status, jobs, probes and logs of a cluster.

`predastore status` waits 1.5 s for each node and for the metadata. On a busy machine, it therefore
reports a running node as down, and omits fields. Such a response is incomplete, and is requested
again. Every complete response is judged, so waiting cannot hide a false report.

Never wait for a data check to pass: an acknowledged object must be readable at the first attempt.
"""

import contextlib
import http.client
import json
import re
import subprocess
import time
from collections.abc import Callable
from typing import Any, TypeVar

TIMEOUT_SECONDS = 180  # A bound for a cluster that hangs, never a measurement.
POLL_SECONDS = 0.2
POLL_BACKOFF_MAX = 5
EXIT_UNREACHABLE = 6
EXIT_DEGRADED = 10
EXIT_CODES = {"healthy": 0, "degraded": 10, "unavailable": 11}
ELECTION_ERROR = re.compile(r"\b(NotLeader|TimedOut)\b")  # These exit with 1.

# The reasons with which `status` reports a missing response.
NODE_DOWN = re.compile(r"node (\S+) is down")
NO_RESPONSE = re.compile(
    r"the metadata has no leader"
    r"|node \S+ cannot reach node"
    r"|failed to check"
    r"|redundancy is not verified: (failed to|node \S+ has not been queried)"
)
NO_METADATA = re.compile(r"node \S+ cannot read the metadata")

T = TypeVar("T")
Json = dict[str, Any]
Condition = Callable[[Json], object]
Node = int | str | None  # A number, or the name of a process. None selects all servers.


class Incomplete(Exception):
    """A server has not responded yet. `wait_for` polls again."""


def wait_for(
    what: str,
    poll: Callable[[], T],
    seconds: float = TIMEOUT_SECONDS,
    until: Callable[[T], object] = bool,
) -> T:
    """Returns the first result of `poll` that satisfies `until`. A timeout shows the last one."""
    start = time.monotonic()
    last: object
    while True:
        try:
            last = value = poll()
            if until(value):
                return value
        except Incomplete as error:
            last = f"incomplete response: {error}"
        waited = time.monotonic() - start
        if waited > seconds:
            text = str(last)
            shown = text if len(text) <= 8000 else f"{text[:4000]} [...] {text[-4000:]}"
            raise AssertionError(f"{what}: not within {seconds} s; last observed: {shown}")
        # Most polls start a process, so long waits poll less often.
        time.sleep(POLL_SECONDS * min(1 + waited / 2, POLL_BACKOFF_MAX))


def matches(value: Json, condition: Condition | None = None, /, **fields: object) -> bool:
    return fields.items() <= value.items() and (condition is None or bool(condition(value)))


def node_of(status: Json, number: int) -> Json:
    """Empty if the status does not list the node."""
    return next((node for node in status["nodes"] if node["name"] == f"n{number}"), {})


def may_fail_on_separate_disks(status: Json) -> str:
    """The `may_fail` of a status, for tests whose drives are directories of one file system."""
    text = str(status.get("may_fail", ""))
    _, marker, rest = text.partition("(on separate disks: ")
    return rest.removesuffix(")") if marker else text


def only_a_drive_may_fail(status: Json) -> bool:
    return may_fail_on_separate_disks(status) == "any 1 drive; no node"


class Observer:
    """A mixin for clusters and servers, which supply those of the first four methods they need."""

    def run_admin(self, *words: object) -> subprocess.CompletedProcess[str]:
        """Runs `predastore WORDS` on this cluster, and accepts any exit code."""
        raise NotImplementedError

    def read_log(self, node: Node = None) -> str:
        raise NotImplementedError

    def endpoint(self, number: int = 1) -> str:
        """The S3 URL of a node, for its probes."""
        raise NotImplementedError

    def should_respond(self, name: str) -> bool:
        """False for a node that the test has stopped, paused or disconnected."""
        return True

    # ---- status ----

    def expect_status(self, *, partial: bool = False, **fields: object) -> Json:
        """Returns the first complete status, which must have these fields."""
        status = self.wait_for_status(partial=partial)
        assert matches(status, **fields), f"expected a status with {fields}, but got {status}"
        return status

    def wait_for_status(
        self,
        condition: Condition | None = None,
        *,
        never: Json | None = None,
        partial: bool = False,
        seconds: float = TIMEOUT_SECONDS,
        **fields: object,
    ) -> Json:
        """Returns the first complete status that has these fields and satisfies the condition.

        Any field of `never` fails immediately. `partial` also judges incomplete responses, for
        tests that break a link or the quorum.
        """

        def is_reached(status: Json) -> bool:
            for name, value in (never or {}).items():
                assert status[name] != value, f"the status must never have {name}={value}: {status}"
            return matches(status, condition, **fields)

        what = f"the status has {fields or 'the expected contents'}"
        return self._wait(what, lambda: self._poll_status(partial), seconds, is_reached)

    def wait_healthy(self, seconds: float = TIMEOUT_SECONDS) -> Json:
        return self.wait_for_status(state="healthy", seconds=seconds)

    def node_status(self, number: int) -> Json:
        return node_of(self.expect_status(), number)

    def leader(self) -> int:
        return int(self.expect_status()["leader"].removeprefix("n"))

    def warnings(self) -> str:
        return "\n".join(self.expect_status()["warnings"])

    def wait_for_warning(self, text: str, seconds: float = TIMEOUT_SECONDS) -> str:
        return wait_for(f"a warning has {text!r}", self.warnings, seconds, lambda s: text in s)

    def problems(self, **fields: object) -> str:
        """The texts of the problems with these fields, such as `code`, one per line."""
        problems = self.expect_status()["problems"]
        return "\n".join(each["text"] for each in problems if matches(each, **fields))

    def wait_for_problem(self, text: str, **fields: object) -> str:
        what = f"a problem has {text!r}"
        return wait_for(what, lambda: self.problems(**fields), until=lambda s: text in s)

    def status_text(self, state: str | None = None) -> str:
        """Returns the first complete status as a table. It must have this state."""
        table = self.wait_for_status_text("")
        assert state is None or table.split()[1] == state.upper(), f"not {state}:\n{table}"
        return table

    def wait_for_status_text(self, text: str, *, partial: bool = False) -> str:
        what = f"status prints {text!r}"
        return self._wait(what, lambda: self._poll_table(partial), until=lambda s: text in s)

    # ---- other read-only commands, such as "heal status" ----

    def report(self, command: str) -> Json:
        """Returns the JSON output. Repeats the command only while no node can serve it."""
        return self.wait_for_report(command)

    def wait_for_report(
        self,
        command: str,
        condition: Condition | None = None,
        *,
        seconds: float = TIMEOUT_SECONDS,
        **fields: object,
    ) -> Json:
        def poll() -> Json:
            done = self.run_admin(*command.split(), "--output", "json")
            if done.returncode == EXIT_UNREACHABLE or ELECTION_ERROR.search(done.stderr):
                raise Incomplete(done.stderr)
            assert done.returncode in (0, EXIT_DEGRADED), done
            return dict(json.loads(done.stdout))

        what = f"`{command}` reports {fields or 'the expected contents'}"
        return self._wait(what, poll, seconds, lambda found: matches(found, condition, **fields))

    def wait_for_repair(self, chunks: int, seconds: float = TIMEOUT_SECONDS) -> Json:
        """Returns `heal status` once repair is idle and has repaired at least `chunks`."""

        def is_repaired(heal: Json) -> object:
            return sum(node["chunks_repaired"] for node in heal["nodes"]) >= chunks

        return self.wait_for_report("heal status", is_repaired, state="idle", seconds=seconds)

    def jobs(self, kind: str | None = None) -> list[Json]:
        """Oldest first. The cluster starts jobs of other kinds at any time."""
        return [job for job in self.report("job ls")["jobs"] if kind in (None, job["kind"])]

    def job(self, number: int) -> Json:
        return {job["id"]: job for job in self.jobs()}[number]

    def wait_for_jobs(self, kind: str | None = None, seconds: float = TIMEOUT_SECONDS) -> None:
        def unfinished() -> list[Json]:
            return [job for job in self.jobs(kind) if job["state"] != "done"]

        wait_for("all jobs are done", unfinished, seconds, lambda jobs: not jobs)

    # ---- probes ----

    def probe(self, number: int, name: str) -> int | None:
        """The HTTP status of /-/live, /-/ready or /-/health; None without a response."""
        address = self.endpoint(number).removeprefix("http://")
        connection = http.client.HTTPConnection(address, timeout=10)
        with contextlib.closing(connection), contextlib.suppress(OSError):
            connection.request("GET", f"/-/{name}")
            return connection.getresponse().status
        return None

    def wait_for_probe(self, number: int, name: str) -> None:
        what = f"/-/{name} of node {number} succeeds"
        self._wait(what, lambda: self.probe(number, name), until=lambda code: code == 200)

    # ---- logs ----

    def expect_log(self, text: str, node: Node = None, count: int = 1) -> str:
        """Returns the log once it has the text. A server writes its log after the response."""
        what = f"the log has {count} of {text!r}"
        return wait_for(what, lambda: self.read_log(node), until=lambda s: s.count(text) >= count)

    def repeat_until_logged(
        self, action: Callable[[], object], text: str, node: Node = None
    ) -> None:
        def is_logged() -> bool:
            action()
            return text in self.read_log(node)

        wait_for(f"the log has {text!r}", is_logged)

    def expect_not_logged(self, text: str, node: Node = None) -> None:
        """Covers the lines so far. To cover a request, call `expect_log` for it first."""
        log = self.read_log(node)
        assert text not in log, f"the log has {text!r}: {log[max(log.find(text) - 300, 0) :][:900]}"

    def log_tail(self, node: Node = None) -> str:
        """For failure messages."""
        return self.read_log(node)[-3000:]

    def _wait(
        self,
        what: str,
        poll: Callable[[], T],
        seconds: float = TIMEOUT_SECONDS,
        until: Callable[[T], object] = bool,
    ) -> T:
        try:
            return wait_for(what, poll, seconds, until)
        except AssertionError as error:
            with contextlib.suppress(NotImplementedError, OSError):
                error.add_note(f"end of the log:\n{self.log_tail()}")
            raise

    def _run_status(self, *options: str) -> subprocess.CompletedProcess[str]:
        done = self.run_admin("status", *options)
        assert done.returncode >= 0, f"the command crashed: {done}"
        if not done.stdout:  # A new server has not written its configuration yet.
            raise Incomplete(done.stderr)
        return done

    def _poll_status(self, partial: bool) -> Json:
        done = self._run_status("--output", "json")
        status: Json = json.loads(done.stdout)
        assert done.returncode == EXIT_CODES[status["state"]], f"wrong exit code: {done}"
        has_gaps = not status.get("leader")
        if not partial and (has_gaps or self._lacks_a_response(status["reasons"])):
            raise Incomplete(status)
        return status

    def _poll_table(self, partial: bool) -> str:
        done = self._run_status("--all")
        table = done.stdout
        assert done.returncode == EXIT_CODES[table.split()[1].lower()], f"wrong exit code: {done}"
        has_gaps = re.search(r"(?m)^raft +leader none", table)
        reasons = re.findall(r"(?m)^(?:reason|unknown) +(.*)", table)
        if not partial and (has_gaps or self._lacks_a_response(reasons)):
            raise Incomplete(table)
        return table

    def _lacks_a_response(self, reasons: list[str]) -> bool:
        down = [found[1] for found in map(NODE_DOWN.match, reasons) if found]
        return (
            any(map(self.should_respond, down))
            or any(map(NO_RESPONSE.match, reasons))
            # Without another reason, a minority of the nodes has not reached the metadata.
            or (bool(reasons) and all(map(NO_METADATA.match, reasons)))
        )

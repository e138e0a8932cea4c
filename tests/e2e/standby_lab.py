"""Sites with HTTPS, and the `standby` commands."""

import json
import os
import shutil
import subprocess
import time
import unittest
from collections.abc import Callable
from datetime import UTC, datetime
from typing import Any

import harness
from joined_cluster import JoinedCluster
from observe import EXIT_DEGRADED, TIMEOUT_SECONDS, Incomplete
from s3_store import Store

TIMEOUT = 180
Status = dict[str, Any]


def now_ms() -> int:
    return time.time_ns() // 1_000_000


def iso(time_ms: int) -> str:
    return datetime.fromtimestamp(time_ms / 1000, UTC).isoformat(timespec="milliseconds")


class Site(JoinedCluster):
    """An installed cluster, by default of one node. It has a self-signed S3 certificate."""

    address = "127.0.0.1"  # for clients
    certificate_days = 90

    def __init__(self, nodes: int = 1, tls: bool = True, **options: Any) -> None:
        self._wants_tls = tls
        super().__init__(nodes, **{"rs": "1+0" if nodes == 1 else "2+1"} | options)

    def endpoint(self, number: int = 1) -> str:
        return super().endpoint(number).replace("127.0.0.1", self.address)

    def command(self, *words: object) -> list[str]:
        return [str(harness.BINARY), *map(str, words)]

    def store(self, number: int = 1) -> Store:
        """With the root key."""
        return Store.of(self, number).replace(ca_file=str(self.s3_ca) if self.tls else "")

    def create_key(self, *words: object) -> Store:
        key = self.query("key", "create", *words)
        return self.store().replace(
            access_key=key["access_key_id"], secret_key=key["secret_access_key"]
        )

    def with_key_of(self, other: Store, number: int = 1) -> Store:
        return self.store(number).replace(access_key=other.access_key, secret_key=other.secret_key)

    def wait_healthy(self, seconds: float = TIMEOUT_SECONDS) -> Status:
        """Apart from a second copy, which the tests stop on purpose."""

        def is_healthy(status: Status) -> bool:
            return all("standby" in text or "replication of" in text for text in status["reasons"])

        return self.wait_for_status(is_healthy, seconds=seconds)

    def back_up_metadata(self) -> None:
        (self.base / "backup").unlink(missing_ok=True)
        self.run("meta", "backup", self.base / "backup", "--dir", self.dir)

    def restore_metadata(self) -> None:
        self.stop()
        for number in range(1, self.nodes + 1):
            shutil.rmtree(self.dir / f"n{number}/data/meta")
        self.run("meta", "restore", self.base / "backup", "--config", self.config(1), "--yes")
        self.start_all()

    def _configure_next_node(self) -> None:
        super()._configure_next_node()
        self.tls = self._wants_tls
        if not self.tls:
            return
        if not self.s3_ca.exists():
            command = (
                f"openssl req -x509 -days {self.certificate_days} -nodes -subj /CN=site"
                " -newkey ec -pkeyopt ec_paramgen_curve:P-256"
                f" -addext subjectAltName=IP:127.0.0.1,IP:{self.address}"
                f" -keyout s3.key -out {self.s3_ca.name}"
            )
            subprocess.run(command.split(), cwd=self.dir, check=True, capture_output=True)
        section = f'\n[s3]\ntls_certificate = "{self.s3_ca}"\ntls_key = "{self.dir}/s3.key"\n'
        before, _, after = self.config(self.nodes).read_text().partition("\n[s3]\n")
        self.config(self.nodes).write_text(before + section + after)


class Standby:
    """The `standby` commands of a site. `start` reads from `source`."""

    def __init__(self, site: Site, source: Store) -> None:
        self.site = site
        self.source = source

    def run(
        self, command: str, *words: object, code: int | None = 0
    ) -> subprocess.CompletedProcess[str]:
        """Checks the exit code unless `code` is None, and that the secret key is not printed."""
        env = dict(os.environ)
        if command == "start":
            ca = ("--source-ca", self.source.ca_file) if self.source.ca_file else ()
            words = (self.source.endpoint, *ca, *words)
            env["PREDASTORE_SOURCE_ACCESS_KEY"] = self.source.access_key
            env["PREDASTORE_SOURCE_SECRET_KEY"] = self.source.secret_key
        arguments = self.site.command("standby", command, *words, "--dir", self.site.dir)
        done = subprocess.run(arguments, env=env, capture_output=True, text=True, timeout=TIMEOUT)
        printed = done.stdout + done.stderr
        if code not in (None, done.returncode) or self.source.secret_key in printed:
            raise AssertionError(f"standby {command} {words}: exit {done.returncode}\n{printed}")
        return done

    def query(self, command: str, *words: object, code: int | None = 0) -> Any:
        done = self.run(command, *words, "--json", code=code)
        if not done.stdout:
            raise AssertionError(f"standby {command} {words} printed no JSON:\n{done.stderr}")
        return json.loads(done.stdout)

    def status(self) -> Status:
        done = self.run("status", "--json", code=None)
        assert done.returncode in (0, EXIT_DEGRADED), done
        return json.loads(done.stdout)

    def bucket(self, name: str) -> Status:
        """Empty until the standby has created the bucket."""
        return next((each for each in self.status()["buckets"] if each["bucket"] == name), {})

    def wait(self, what: str, condition: Callable[[Status], object]) -> Status:
        """Also waits out a failover."""

        def poll() -> Status:
            done = self.run("status", "--json", code=None)
            if done.returncode not in (0, EXIT_DEGRADED):
                raise Incomplete(done.stdout + done.stderr)
            return json.loads(done.stdout)

        return harness.wait_for(what, poll, TIMEOUT, until=condition)

    def catch_up(self) -> int:
        """Waits until all changes so far are copied, and returns the complete time."""
        return self.query("status", "--wait")["complete_until_ms"]


class SiteTest(unittest.TestCase):
    """Keeps the logs of its sites if a test fails."""

    failed = False

    @classmethod
    def shared_site(cls, **options: Any) -> Site:
        """For all tests of the class."""
        site = Site(**options)
        cls.addClassCleanup(lambda: site.close(failed=cls.failed))
        return site

    def site(self, site_class: type[Site] = Site, **options: Any) -> Site:
        site = site_class(**options)
        # Python reports a failure before it runs the cleanups.
        self.addCleanup(lambda: site.close(failed=not self._result.wasSuccessful()))
        return site

    def run(self, result: Any = None) -> Any:
        self._result = result or self.defaultTestResult()
        harness.log(f"{type(self).__name__}.{self._testMethodName}")
        super().run(self._result)
        type(self).failed = not self._result.wasSuccessful()
        return self._result

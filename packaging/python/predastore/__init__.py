"""A temporary S3 server for tests."""

from __future__ import annotations

import contextlib
import json
import os
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from typing import Literal

__all__ = ["PROGRAM", "Server", "ServerError"]

PROGRAM: str = os.path.join(os.path.dirname(__file__), "program", "bin", "predastore")

# Prefixes of the variables that could lead a client to another service, as in `predastore run`.
_OTHER_SERVICE = (
    "AWS_ENDPOINT", "AWS_S3_ENDPOINT", "AWS_IAM_ENDPOINT", "AWS_STS_ENDPOINT",
    "AWS_PROFILE", "AWS_DEFAULT_PROFILE", "AWS_ACCESS_KEY", "AWS_SECRET_KEY", "AWS_SESSION_TOKEN",
    "AWS_SECURITY_TOKEN", "AWS_CREDENTIAL_", "AWS_ROLE_", "AWS_WEB_IDENTITY_", "AWS_CONTAINER_",
    "PREDASTORE_CONFIG", "PREDASTORE_DIR", "PREDASTORE_OPERATOR", "PREDASTORE_MINIO_DEFAULTS",
)  # fmt: skip


class ServerError(RuntimeError):
    """The server did not start or has died, or a command has failed."""


class Server:
    """A context manager around `predastore run`, whose options the arguments are.

    Within the block, `os.environ` has the server's AWS variables, unless `set_environment` is
    false. The server and its data end with the block, or with this process.
    """

    def __init__(
        self,
        *,
        buckets: Sequence[str] = (),
        nodes: int = 1,
        new_buckets: Literal["private", "open"] = "private",
        apply: str | os.PathLike[str] | None = None,
        set_environment: bool = True,
    ) -> None:
        self._options = [f"--nodes={nodes}", f"--new-buckets={new_buckets}"]
        self._options += [f"--bucket={name}" for name in buckets]
        if apply is not None:
            self._options.append(f"--apply={os.fspath(apply)}")
        self._sets_environment = set_environment
        self._variables: dict[str, str] = {}
        self._cleanup = contextlib.ExitStack()

    def __enter__(self) -> Server:
        if self._variables:
            raise ServerError("the server is already running")
        self._variables = self._cleanup.enter_context(_serve(self._options))
        if self._sets_environment:
            self._cleanup.enter_context(_use_environment(self.environment()))
        return self

    def __exit__(self, *exception: object) -> None:
        self._variables = {}
        self._cleanup.close()

    @property
    def variables(self) -> Mapping[str, str]:
        if not self._variables:
            raise ServerError("the server is not running. Use it in a `with` block")
        return self._variables

    @property
    def endpoint_url(self) -> str:
        return self.variables["AWS_ENDPOINT_URL"]

    @property
    def endpoint_urls(self) -> list[str]:
        """One for each node."""
        return self.variables["PREDASTORE_ENDPOINTS"].split(",")

    @property
    def access_key_id(self) -> str:
        return self.variables["AWS_ACCESS_KEY_ID"]

    @property
    def secret_access_key(self) -> str:
        return self.variables["AWS_SECRET_ACCESS_KEY"]

    @property
    def region(self) -> str:
        return self.variables["AWS_REGION"]

    def environment(self) -> dict[str, str]:
        """The complete environment for a subprocess that uses this server."""
        kept = {k: v for k, v in os.environ.items() if not k.startswith(_OTHER_SERVICE)}
        direct = kept.get("no_proxy") or kept.get("NO_PROXY", "")
        if direct != "*":
            direct = f"{direct},127.0.0.1".lstrip(",")
        return {**kept, "no_proxy": direct, "NO_PROXY": direct, **self.variables}

    def command(self, *words: str) -> str:
        """Run `predastore WORDS...` on this server, and return its output."""
        done = subprocess.run(
            [PROGRAM, *words],
            env=self.environment(),
            stdin=subprocess.DEVNULL,
            capture_output=True,
            encoding="utf-8",
            check=False,
        )
        if done.returncode != 0:
            raise ServerError(f"exit code {done.returncode}: {done.stderr or done.stdout}".strip())
        return done.stdout

    def create_bucket(self, name: str | None = None) -> str:
        """Return the bucket's name, which is random by default."""
        name = name or f"test-{os.urandom(8).hex()}"
        self.command("bucket", "create", name)
        return name

    def stop_node(self, number: int) -> None:
        """Kill a node, as in a crash. Numbers start at 1."""
        self.command("demo", "kill", str(number))

    def start_node(self, number: int) -> None:
        """Start a stopped node with its data and ports, and wait until it responds."""
        self.command("demo", "start", str(number))


@contextlib.contextmanager
def _serve(options: Sequence[str]) -> Iterator[dict[str, str]]:
    with tempfile.TemporaryFile() as errors:
        # In its own session, the server outlasts Ctrl-C until the fixtures have cleaned up.
        with subprocess.Popen(
            [PROGRAM, "run", *options],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=errors,
            start_new_session=True,
        ) as process:
            assert process.stdin is not None and process.stdout is not None
            try:
                if line := process.stdout.readline():
                    yield json.loads(line)
            finally:
                process.stdin.close()
                try:
                    process.wait(2)
                except subprocess.TimeoutExpired:  # a forked process may hold the pipe open
                    process.terminate()
        if not line or process.returncode not in (0, 128 + signal.SIGTERM):
            errors.seek(0)
            message = errors.read().decode(errors="replace").strip()
            raise ServerError(message or f"the server exited with code {process.returncode}")


def _replace_boto3_session(session: object) -> object:
    """boto3.client() would otherwise keep the credentials that it found first."""
    boto3 = getattr(sys.modules.get("boto3"), "__dict__", {})
    previous, boto3["DEFAULT_SESSION"] = boto3.get("DEFAULT_SESSION"), session
    return previous


@contextlib.contextmanager
def _use_environment(wanted: Mapping[str, str]) -> Iterator[None]:
    """Afterwards restores only the variables that it has changed."""
    before = dict(os.environ)
    changed = [name for name in {*before, *wanted} if before.get(name) != wanted.get(name)]

    def assign(values: Mapping[str, str]) -> None:
        for name in changed:
            if name in values:
                os.environ[name] = values[name]
            else:
                os.environ.pop(name, None)

    assign(wanted)
    session = _replace_boto3_session(None)
    try:
        yield
    finally:
        _replace_boto3_session(session)
        assign(before)

"""Runs a recipe of docs/applications from its page, against the real application.

    class Restic(recipes.RecipeTest):
        page = "applications/restic.md"
        programs = [recipes.conda("restic")]    # installs, so it runs before the network is left
        paths = ["/etc/restic", "/srv"]         # the test moves them below self.root

        def test_a_backup_is_restored(self):
            self.follow("Set up")

The server is `predastore server DIR` with default settings, and with HTTPS from a private CA.
In a section, `follow` handles the blocks in their order:

- A block whose paragraph contains "Save this as `FILE`" is written to that file, and one with
  "Add this to `FILE`" is appended. Other words may stand before "as" and "to".
- An `sh` block that starts with `predastore` runs in the operator's shell. If it prints an access
  key, that key replaces KEY_ID and SECRET from then on.
- Any other `sh` block runs in the application's shell, which has no other credentials, and keeps
  its exported variables and its directory from block to block.
- A `text` block shows the output of the `sh` block before it, as in manual.py.

Pages call the server ENDPOINT and the file of its CA CA_FILE; see the constants. After each test,
every printed key must be denied access to another bucket.
"""

import contextlib
import dataclasses
import os
import pathlib
import re
import shutil
import signal
import subprocess
import textwrap
from collections.abc import Mapping, Sequence
from typing import Any

import boto3
from botocore.config import Config

import harness
import manual
import outcomes
import python_packages
from declared_server import DeclaredServerTest, environment
from iam_clients import outcome

HOST = "s3.example.org"
ENDPOINT = f"https://{HOST}:9000"
CA_FILE = "/etc/ssl/s3-ca.pem"
OTHER_BUCKET = "of-another-application"
SAVE = re.compile(r"\b(?:Save\b[^`.]*\bas|(Add)\b[^`.]*\bto)\s+`([^`]+)`", re.IGNORECASE)
CERTIFICATES = """
new='openssl req -x509 -newkey rsa:2048 -nodes -days 365'
$new -subj /CN=CA -keyout ca.key -out ca.pem -addext keyUsage=critical,keyCertSign
$new -subj /CN=localhost -keyout s3.key -out s3.pem -CA ca.pem -CAkey ca.key \
  -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:localhost,IP:127.0.0.1
"""


def conda(name: str) -> pathlib.Path:
    """Installs a set of tools/conda_prefix, and returns the directory of its programs."""
    command = [harness.ROOT / "tools/conda_prefix", name]
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True)
    return pathlib.Path(done.stdout.strip(), "bin")


def pypi(name: str, *packages: str, debian: bool = False) -> pathlib.Path:
    """Installs exactly these packages, and returns the directory of their programs."""
    return python_packages.install(name, "--no-deps", *packages, debian=debian)


def boto3_packages() -> list[str]:
    """The boto3 of tests/requirements.txt, and all that it needs."""
    pinned = (harness.ROOT / "tests/requirements.txt").read_text()
    packages = re.findall(r"(?m)^(?:boto3|botocore|s3transfer|urllib3)==\S+", pinned)
    return [*packages, "jmespath==1.1.0", "python-dateutil==4.0.0"]


@dataclasses.dataclass
class File:
    path: str
    text: str
    is_appended: bool = False


def actions(page: str, title: str | None = None) -> list[manual.Step | File]:
    """The commands and files of a section, in their order."""
    text, found, start = manual.section(page, title), [], 0
    for block in manual.FENCE.finditer(text):
        paragraph = text[start : block.start()].strip().rpartition("\n\n")[2]
        kind, body, start = block[2], textwrap.dedent(block[3]), block.end()
        if named := SAVE.search(paragraph):
            found.append(File(named[2], body, is_appended=bool(named[1])))
        elif kind == "sh":
            found.append(manual.Step(body))
        else:
            follows_commands = found and isinstance(found[-1], manual.Step)
            assert kind == "text" and follows_commands, f"{page} names no file for:\n{body}"
            found[-1].shown += body
    assert found, f"{page} has no blocks in {title!r}"
    return found


class Shell(manual.Reader):
    """Keeps its exported variables and its directory between steps, like a terminal."""

    def __init__(self, directory: pathlib.Path, env: Mapping[str, str]) -> None:
        super().__init__(directory, env)
        self._state = directory / ".shell"

    def command_line(self, script: str) -> list[str]:
        return super().command_line(f"trap 'env -0 >{self._state}' EXIT\n{script}")

    def run(self, step: manual.Step | str, codes: tuple[int, ...] = (0,)) -> str:
        output = super().run(step, codes)
        self.env = dict(pair.split("=", 1) for pair in self._state.read_text().split("\0")[:-1])
        self.env.pop("SHLVL", None)
        self.directory = pathlib.Path(self.env["PWD"])
        return output

    def fill_in(self, text: str) -> str:
        return self._fill_in(text)


class RecipeTest(DeclaredServerTest):
    """`app` and `operator` are the two shells, and `values` has their replacements. `s3` is a
    client with the root key, only for the test's own checks."""

    page: str
    programs: Sequence[pathlib.Path] = ()  # directories at the start of the application's PATH
    paths: Sequence[str] = ()  # absolute paths of the page

    def setUp(self) -> None:
        super().setUp()
        self.port = harness.free_s3_port(1)
        self.ca, self.root = self.base / "ca.pem", self.base / "root"
        self.keys: list[tuple[str, str]] = []
        self._start_server()

        self.values: dict[str, object] = {
            f"{HOST}:9000": f"localhost:{self.port}",
            HOST: "localhost",
            CA_FILE: self.ca,
        } | {path: self.path(path) for path in self.paths}
        home = self.path("/home")
        search = os.pathsep.join([*map(str, self.programs), os.environ["PATH"]])
        variables = {"HOME": str(home), "PATH": search, "LANG": "C.UTF-8", "TZ": os.environ["TZ"]}
        self.app = Shell(home, variables)
        config = {"PREDASTORE_CONFIG": self.base / "data/predastore.toml"}
        self.operator = Shell(self.base / "operator", environment(config))
        self.app.values = self.operator.values = self.values

    def _start_server(self) -> None:
        with outcomes.setup("create the certificates"):
            self.execute(["bash", "-e", "-c", CERTIFICATES], {}).check_returncode()
        variables = {
            "PREDASTORE_TLS_CERTIFICATE_FILE": self.base / "s3.pem",
            "PREDASTORE_TLS_KEY_FILE": self.base / "s3.key",
        }
        self.spawn([harness.BINARY, "server", "data", "--s3-port", str(self.port)], variables)
        self.wait_for("the server is ready", lambda: not self.run_admin("health").returncode)
        printed = re.compile(r"AWS_ACCESS_KEY_ID=(\S+) AWS_SECRET_ACCESS_KEY=(\S+)")
        self.wait_for("the root key is printed", lambda: printed.search(self.read_log()))
        self.s3 = self.client(*printed.search(self.read_log()).groups())
        self.s3.create_bucket(Bucket=OTHER_BUCKET)
        self.s3.put_object(Bucket=OTHER_BUCKET, Key="private", Body=b"private")

    def tearDown(self) -> None:
        self.assertTrue(self.keys, "the recipe has created no access key")
        target = {"Bucket": OTHER_BUCKET, "Key": "private"}
        for key in self.keys:
            s3 = self.client(*key)
            results = [
                outcome(s3.list_objects_v2, Bucket=OTHER_BUCKET),
                outcome(s3.get_object, **target),
                outcome(s3.put_object, **target, Body=b"replaced"),
                outcome(s3.delete_object, **target),
                outcome(s3.create_bucket, Bucket="a-further-bucket"),
            ]
            self.assertEqual(set(results), {"403 AccessDenied"}, results)

    def run_admin(self, *words: object) -> subprocess.CompletedProcess[str]:
        config = ["--config", self.base / "data/predastore.toml"]
        return self.execute([harness.BINARY, *map(str, words), *config], {})

    def endpoint(self, number: int = 1) -> str:
        return f"https://localhost:{self.port}"

    def client(self, key_id: str, secret: str) -> Any:
        return boto3.client(
            "s3",
            endpoint_url=self.endpoint(),
            verify=str(self.ca),
            region_name="us-east-1",
            aws_access_key_id=key_id,
            aws_secret_access_key=secret,
            config=Config(retries={"total_max_attempts": 1}, proxies={}, signature_version="s3v4"),
        )

    def object_keys(self, bucket: str, prefix: str = "") -> list[str]:
        pages = self.s3.get_paginator("list_objects_v2").paginate(Bucket=bucket, Prefix=prefix)
        return [each["Key"] for page in pages for each in page.get("Contents", [])]

    def path(self, absolute: str) -> pathlib.Path:
        """Where the test keeps an absolute path of the page."""
        return self.root / absolute.lstrip("/")

    def follow(self, title: str | None = None) -> str:
        """Performs a section of the page, and returns the output of its commands."""
        return "".join(self.perform(action) for action in actions(self.page, title))

    def perform(self, action: manual.Step | File, codes: tuple[int, ...] = (0,)) -> str:
        if isinstance(action, File):
            self._save(action)
            return ""
        if not action.commands.startswith("predastore "):
            return self.app.run(action, codes)
        output = self.operator.run(action, codes)
        for key in re.findall(r"(?m)^access_key_id +(\S+)\nsecret_access_key +(\S+)$", output):
            self.keys.append(key)
            self.values["KEY_ID"], self.values["SECRET"] = key
        return output

    def _save(self, file: File) -> None:
        name = re.sub("^~", self.app.env["HOME"], self.app.fill_in(file.path))
        path = self.app.directory / name
        assert path.is_relative_to(self.base), f"add the directory of {file.path} to `paths`"
        path.parent.mkdir(parents=True, exist_ok=True)
        with path.open("a" if file.is_appended else "w") as out:
            out.write(self.app.fill_in(file.text))

    def start(self, step: manual.Step | str, name: str = "app") -> subprocess.Popen[bytes]:
        """Starts a command of the application that keeps running, until stop() or the end of the
        test. wait_for() prints its output after a timeout."""
        script = self.app.fill_in(step if isinstance(step, str) else step.commands)
        with (self.base / f"{name}.log").open("a") as log:
            process = subprocess.Popen(
                ["bash", "-e", "-c", script],
                cwd=self.app.directory,
                env=self.app.env,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                process_group=0,
            )
        self.addCleanup(self.stop, process, signal.SIGKILL)
        return process

    def stop(self, process: subprocess.Popen[bytes], number: int = signal.SIGTERM) -> None:
        if process.returncode is None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, number)
            process.wait(120)

    def forget_local_state(self) -> None:
        """Removes the caches of the application, as on a new machine."""
        shutil.rmtree(self.path("/home/.cache"))

    def write_files(self, directory: pathlib.Path) -> dict[str, str]:
        """Creates files to back up, from empty to large, and returns their hashes."""
        sizes = {"empty": 0, "notes/a b+c%ü.txt": 100, "notes/2026/b": 70_000, "video": 30 << 20}
        for name, size in sizes.items():
            (directory / name).parent.mkdir(parents=True, exist_ok=True)
            (directory / name).write_bytes(os.urandom(size))  # A Pattern would be deduplicated.
        return harness.sha256_of_tree(directory)

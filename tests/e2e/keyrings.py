"""Helpers for the tests of keyring files."""
import os
import pathlib
import pty
import select
import subprocess
import termios
import unittest
from typing import Any

import botocore.exceptions

from declared_server import environment, kill
from harness import BINARY, KIB, Ledger, Pattern

SSE_S3 = {"ServerSideEncryption": "AES256"}


def keys_in(keyring: pathlib.Path) -> set[str]:
    """The keys in Base64; none if the file does not exist."""
    try:
        lines = keyring.read_text().splitlines()
    except FileNotFoundError:
        return set()
    return {line.split()[2] for line in lines if line.startswith("key ")}


def enter_secret(run_admin: Any, text: str, *options: str) -> subprocess.CompletedProcess[str]:
    """Runs `secret confirm` on a pipe, as from a password manager. A test's files are on the
    server's disk, so they do not prove that the secret is saved."""
    reader, writer = os.pipe()
    try:
        with open(writer, "w", encoding="utf-8") as stream:
            stream.write(text)
        return run_admin("secret", "confirm", f"/proc/{os.getpid()}/fd/{reader}", *options)
    finally:
        os.close(reader)


def confirm_secret(run_admin: Any, file: pathlib.Path, *options: str) -> dict[str, str]:
    """Creates a secret, and confirms it as saved. Returns the variable that supplies it."""
    done = run_admin("secret", "create", file, *{"--replace"}.intersection(options))
    assert done.returncode == 0, done
    done = enter_secret(run_admin, file.read_text(), *options)
    assert done.returncode == 0 and "the recovery secret is confirmed" in done.stdout, done
    return {"PREDASTORE_RECOVERY_SECRET_FILE": str(file)}


class SecretTerminal:
    """`predastore secret WORDS` on a terminal."""

    def __init__(self, test: unittest.TestCase, *words: object) -> None:
        self.keyboard, terminal = pty.openpty()
        for descriptor in (self.keyboard, terminal):
            test.addCleanup(os.close, descriptor)
        streams = dict.fromkeys(("stdin", "stdout", "stderr"), terminal)
        # Ctrl-C needs a controlling terminal, and a background job inherits an ignored SIGINT.
        command = ["setsid", "--ctty", "env", "--default-signal=INT", BINARY, "secret"]
        self.process = subprocess.Popen([*command, *map(str, words)], env=environment({}),
                                        **streams)
        test.addCleanup(kill, self.process)
        self.shown = b""

    def expect(self, text: str) -> str:
        """Returns all output so far."""
        while text.encode() not in self.shown:
            assert select.select([self.keyboard], [], [], 120)[0], self.shown
            self.shown += os.read(self.keyboard, 4096)
        return self.shown.decode()

    def has_echo(self) -> bool:
        return bool(termios.tcgetattr(self.keyboard)[3] & termios.ECHO)

    def finish(self, reply: str) -> int:
        os.write(self.keyboard, f"{reply}\n".encode())
        return self.process.wait(120)


def outcome(call: Any, **arguments: Any) -> tuple[int, str]:
    """The HTTP status and the error message; the status is 0 without a response."""
    try:
        call(**arguments)
    except botocore.exceptions.ClientError as error:
        response = error.response
        return response["ResponseMetadata"]["HTTPStatusCode"], response["Error"]["Message"]
    except botocore.exceptions.BotoCoreError as error:
        return 0, str(error)
    return 200, ""


def put_objects(ledger: Ledger, s3: Any, bucket: str) -> None:
    for size in (100, 200 * KIB):
        ledger.put(s3, bucket, f"object-{size}", Pattern(size, size), **SSE_S3)

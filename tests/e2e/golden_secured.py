#!/usr/bin/env python3
"""A stored machine with three drives, a recovery secret and single sign-on.

As a program, stores a new one using the build in PREDASTORE_BUILD:  golden_secured.py ARCHIVE
"""

import contextlib
import shutil
import sys
from typing import Any

import golden
import harness
from console_client import Browser
from keyrings import SSE_S3, confirm_secret
from observe import only_a_drive_may_fail
from scripted_provider import ScriptedProvider, xml_fields

PROVIDER_PORT = golden.S3_PORT + 80  # Part of the stored issuer.
CLIENT_SECRET = "golden-client-secret"
CLAIM, SSO_GROUP, GROUP = "teams", "staff", "readers"
KEY_DAYS = 3650  # the maximum


class Provider(ScriptedProvider):
    """Listens at the stored issuer, and requires the client secret."""

    def __init__(self) -> None:
        super().__init__(CLIENT_SECRET)

    def server_bind(self) -> None:
        self.server_address = ("127.0.0.1", PROVIDER_PORT)
        super().server_bind()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def admit(self, subject: str, name: str, group: str = SSO_GROUP) -> Browser:
        """The browser has no user if the server rejects the sign-in."""
        browser = Browser(f"http://127.0.0.1:{golden.S3_PORT - harness.CONSOLE_BELOW}/")
        self.sign_in(browser, sub=subject, preferred_username=name, **{CLAIM: [group]})
        return browser


def add_people(machine: golden.GoldenMachine) -> dict[str, Any]:
    """Returns the keys of ann, and of bob, whose last sign-in was rejected."""

    def run(*words: object) -> None:
        machine.run(*words, "--config", machine.config)

    secret_file = machine.root / "client_secret"
    secret_file.write_text(CLIENT_SECRET)
    with Provider() as provider:
        client = ("--client-id", "app", "--client-secret-file", secret_file)
        run("sso", "set", provider.url, *client, "--claim", CLAIM, "--key-days", KEY_DAYS)
        run("group", "create", GROUP, "--sso-group", SSO_GROUP, "--read", golden.BUCKET)
        keys = {
            name: xml_fields(provider.admit(f"subject-of-{name}", name).iam("CreateAccessKey"))
            for name in ("ann", "bob")
        }
        assert not provider.admit("subject-of-bob", "bob", "guests").user
    return {"keys": keys, "ann": machine.report("user show ann")["person"]}


def store_secured_machine(archive: str) -> None:
    """`backup` predates the recovery secret, so it has no kit."""
    with contextlib.closing(golden.GoldenMachine(3)) as machine:
        machine.create_for_a_century()
        machine.start()
        machine.wait_for_status(only_a_drive_may_fail, state="healthy")
        s3, ledger = machine.boto3(), harness.Ledger()
        s3.create_bucket(Bucket=golden.BUCKET)
        ledger.put(s3, golden.BUCKET, "encrypted", harness.Pattern("golden", 9000), **SSE_S3)
        manifest = add_people(machine) | {
            "objects": golden.objects_of(ledger),
            "user": golden.create_user(machine),
            "ca_key": harness.sha256_of_file(machine.points[0] / "ca.key"),
        }
        machine.run("meta", "backup", machine.root / "backup", "--config", machine.config)
        confirm_secret(machine.run_admin, machine.root / "secret")
        machine.wait_for_status(lambda status: "recovery_" not in str(status["problems"]))
        shutil.move(machine.points[0] / "root_key.toml", machine.root)
        machine.stop()
        golden.pack(archive, machine.root, ["mnt", "root_key.toml", "backup", "secret"], manifest)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    store_secured_machine(sys.argv[1])

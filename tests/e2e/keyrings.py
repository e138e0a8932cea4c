"""Helpers for the tests of keyring files."""
import pathlib
from typing import Any

import botocore.exceptions

from harness import KIB, Ledger, Pattern

SSE_S3 = {"ServerSideEncryption": "AES256"}


def keys_in(keyring: pathlib.Path) -> set[str]:
    """The keys in Base64; none if the file does not exist."""
    try:
        lines = keyring.read_text().splitlines()
    except FileNotFoundError:
        return set()
    return {line.split()[2] for line in lines if line.startswith("key ")}


def confirm_secret(run_admin: Any, file: pathlib.Path, *options: str) -> dict[str, str]:
    """Creates and confirms a recovery secret. Returns the variable that supplies it."""
    for verb in ("create", "confirm"):
        done = run_admin("secret", verb, file, *options)
        assert done.returncode == 0, done
    return {"PREDASTORE_RECOVERY_SECRET_FILE": str(file)}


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

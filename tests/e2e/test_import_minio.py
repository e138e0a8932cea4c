#!/usr/bin/env python3
"""The acceptance test of imports, with a real MinIO as the source."""

import json

import import_scenario
import minio_server
from minio_server import MinioServer, needs_minio
from s3_store import Store

POLICY = {
    "Version": "2012-10-17",
    "Statement": [
        {
            "Effect": "Allow",
            "Action": ["s3:GetObject", "s3:ListBucket"],
            "Resource": ["arn:aws:s3:::plain/*", "arn:aws:s3:::versioned/*"],
        },
        {"Effect": "Allow", "Action": ["s3:PutObject"], "Resource": ["arn:aws:s3:::plain/inbox/*"]},
        {"Effect": "Deny", "Action": ["s3:GetObject"], "Resource": ["arn:aws:s3:::plain/parts/*"]},
    ],
}
SECRETS = {"alice": "secret-of-alice", "alice-app": "secret-of-the-app", "bob": "secret-of-bob"}
# (method, bucket, key, query): whether the policy allows it
REQUESTS = {
    ("GET", "plain", "sizes/1", ""): True,
    ("GET", "plain", "", ""): True,
    ("GET", "versioned", "", "versions"): True,
    ("GET", "versioned", "preexisting/oldest", "versionId=null"): True,
    ("PUT", "plain", "inbox/new", ""): True,
    ("GET", "plain", "parts/single", ""): False,
    ("GET", "locked", "legal-hold", ""): False,
    ("PUT", "plain", "sizes/1", ""): False,
    ("DELETE", "plain", "sizes/1", ""): False,
}


def decisions(store: Store, access_key: str) -> dict[tuple[str, ...], bool]:
    client = store.replace(access_key=access_key, secret_key=SECRETS[access_key])
    found = {}
    for request in REQUESTS:
        method, bucket, key, query = request
        name, _, value = query.partition("=")
        response = client.request(method, bucket, key, {name: value} if name else {})
        if response.status not in (200, 403):
            raise AssertionError(f"{request} of {access_key}: {response}")
        found[request] = response.status == 200
    return found


@needs_minio
class FromMinio(import_scenario.Scenario):
    def test_everything_is_imported_under_writes_while_nodes_are_killed(self) -> None:
        minio = MinioServer()
        self.addCleanup(minio.close)
        self.run_scenario(minio.store, is_minio=True)

        self.create_identities(minio)
        self.importer.run("iam", minio.export_iam())
        denied = dict.fromkeys(REQUESTS, False)
        for access_key, expected in {
            "alice": REQUESTS,
            "alice-app": REQUESTS,
            "bob": denied,
        }.items():
            self.assertEqual(decisions(self.source, access_key), expected, access_key)
            self.assertEqual(decisions(self.copy, access_key), expected, access_key)

    @staticmethod
    def create_identities(minio: MinioServer) -> None:
        (minio.dir / "policy.json").write_text(json.dumps(POLICY))
        minio.mc("admin", "policy", "create", "minio", "readers", "policy.json")
        for user in ("alice", "bob"):
            minio.mc("admin", "user", "add", "minio", user, SECRETS[user])
        minio.mc("admin", "group", "add", "minio", "staff", "alice", "bob")
        minio.mc("admin", "policy", "attach", "minio", "readers", "--group=staff")
        minio.mc("admin", "user", "disable", "minio", "bob")
        keys = ["--access-key=alice-app", f"--secret-key={SECRETS['alice-app']}"]
        minio.mc("admin", "user", "svcacct", "add", "minio", "alice", *keys)


if __name__ == "__main__":
    minio_server.main()

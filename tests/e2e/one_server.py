"""A base for tests that start one node with `predastore server DIR`, and use several identities."""

import json
import subprocess
from typing import Any

import boto3
from botocore.config import Config

import harness
from console_client import Browser
from declared_server import ACCESS_KEY, ROOT_KEY, SECRET_KEY, DeclaredServerTest, kill

Key = dict[str, str]  # an AccessKey or Credentials structure
ROOT: Key = {"AccessKeyId": ACCESS_KEY, "SecretAccessKey": SECRET_KEY}
ACCOUNT = "000000000000"
DENIED = "403 AccessDenied"


def policy(*statements: dict[str, Any]) -> str:
    return json.dumps({"Version": "2012-10-17", "Statement": statements})


def statement(effect: str, action: object, resource: object = "*", **more: Any) -> dict[str, Any]:
    """Without a resource if that is None."""
    resources = {} if resource is None else {"Resource": resource}
    return {"Effect": effect, "Action": action, **resources, **more}


class OneServerTest(DeclaredServerTest):
    def setUp(self) -> None:
        super().setUp()
        self.port = harness.free_s3_port(1)
        self.config = self.base / "data/predastore.toml"
        self.server: subprocess.Popen[bytes] | None = None

    def start(self, *words: object, **variables: object) -> None:
        """Restarts a running server."""
        self.stop()
        command = [harness.BINARY, "server", "data", *map(str, words), "--s3-port", str(self.port)]
        self.server = self.spawn(command, ROOT_KEY | {"PREDASTORE_BUCKETS": "data"} | variables)
        self.wait_for_probe(1, "health")
        self.s3, self.iam = self.client("s3"), self.client("iam")

    def stop(self) -> None:
        if self.server:
            kill(self.server)

    def cli(self, *words: object, check: bool = True) -> subprocess.CompletedProcess[str]:
        done = self.execute([harness.BINARY, *map(str, words), "--config", self.config], {})
        if check:
            self.assertEqual(done.returncode, 0, f"{words}: {done.stdout}{done.stderr}")
        return done

    def query(self, *words: object) -> Any:
        return json.loads(self.cli(*words, "--output", "json", check=False).stdout)

    def run_admin(self, *words: object) -> subprocess.CompletedProcess[str]:
        return self.cli(*words, check=False)

    def endpoint(self, number: int = 1) -> str:
        return f"http://127.0.0.1:{self.port}"

    def client(self, service: str, key: Key = ROOT) -> Any:
        return boto3.client(
            service,
            endpoint_url=self.endpoint(),
            region_name="us-east-1",
            aws_access_key_id=key["AccessKeyId"],
            aws_secret_access_key=key["SecretAccessKey"],
            aws_session_token=key.get("SessionToken"),
            config=Config(retries={"total_max_attempts": 1}, proxies={}, signature_version="s3v4")
            if service == "s3"
            else Config(retries={"total_max_attempts": 1}, proxies={}),
        )

    def console(self, key: Key) -> Browser:
        browser = Browser(f"http://127.0.0.1:{self.port - harness.CONSOLE_BELOW}/")
        return browser.sign_in(key["AccessKeyId"], key["SecretAccessKey"])

    def cli_key(self, *words: object) -> Key:
        """Runs `key create` or `account create`."""
        created = self.query(*words)
        return {
            "AccessKeyId": created["access_key_id"],
            "SecretAccessKey": created["secret_access_key"],
        }

    def user(self, name: str, *statements: dict[str, Any], root: Key = ROOT) -> Key:
        iam = self.client("iam", root)
        arn = iam.create_user(UserName=name)["User"]["Arn"]
        if statements:
            iam.put_user_policy(UserName=name, PolicyName="p", PolicyDocument=policy(*statements))
        return iam.create_access_key(UserName=name)["AccessKey"] | {"Arn": arn}

    def role(self, name: str, principal: dict[str, Any], *statements: dict[str, Any]) -> str:
        trust = policy(statement("Allow", "sts:*", None, Principal=principal))
        arn = self.iam.create_role(RoleName=name, AssumeRolePolicyDocument=trust)["Role"]["Arn"]
        self.iam.put_role_policy(RoleName=name, PolicyName="p", PolicyDocument=policy(*statements))
        return arn

    def assume(self, key: Key, role: str, **more: Any) -> Any:
        sts = self.client("sts", key)
        return sts.assume_role(RoleArn=role, RoleSessionName="job", **more)["Credentials"]

#!/usr/bin/env python3
"""Terraform's AWS provider applies the manual's example, and then plans no change."""

import json

import containers
import disks
import manual
import outcomes
from containers import output
from declared_server import ROOT_KEY, DeclaredServerTest, environment, fetch, s3_client
from harness import BINARY
from temporary_server import require_loopback_only

ADDRESS = "localhost:9000"
POLICY = {
    "Version": "2012-10-17",
    "Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "arn:aws:s3:::photos/*"}],
}
BUCKET = {"bucket": "${aws_s3_bucket.photos.id}"}
USER = {"user": "${aws_iam_user.more.name}"}
FURTHER_RESOURCES = {
    "aws_s3_bucket_versioning": BUCKET
    | {"versioning_configuration": {"status": "Enabled", "mfa_delete": "Disabled"}},
    "aws_s3_bucket_cors_configuration": BUCKET
    | {"cors_rule": {"allowed_methods": ["GET"], "allowed_origins": ["*"]}},
    "aws_s3_bucket_server_side_encryption_configuration": BUCKET
    | {"rule": {"apply_server_side_encryption_by_default": {"sse_algorithm": "AES256"}}},
    "aws_s3_bucket_public_access_block": BUCKET | {"block_public_acls": True},
    "aws_iam_user": {"name": "app"},
    "aws_iam_user_policy": USER | {"policy": json.dumps(POLICY)},
    "aws_iam_access_key": USER,
}


def use_installed_provider(prefix, settings_file):
    """An override needs no `init`, which would copy and hash the large provider."""
    files = prefix.glob("**/terraform-provider-aws*")
    provider = max(files, key=lambda path: path.stat().st_size)
    settings_file.write_text(
        'provider_installation {\n dev_overrides {\n'
        f' "hashicorp/aws" = "{provider.parent}"\n }}\n}}\n'
    )


@containers.needs_micromamba
class Terraform(DeclaredServerTest):
    @classmethod
    def setUpClass(cls):
        cls.prefix = containers.conda_prefix("terraform")

    def terraform(self, *words):
        variables = {
            "HOME": self.base,
            "TF_CLI_CONFIG_FILE": self.base / "terraformrc",
            "CHECKPOINT_DISABLE": "1",
            "AWS_EC2_METADATA_DISABLED": "true",
            "AWS_ACCESS_KEY_ID": ROOT_KEY["PREDASTORE_ROOT_ACCESS_KEY"],
            "AWS_SECRET_ACCESS_KEY": ROOT_KEY["PREDASTORE_ROOT_SECRET_KEY"],
        }
        command = (self.prefix / "bin/terraform", *words, "-no-color", "-input=false")
        return output(*command, env=environment(variables), cwd=self.base)

    def test_the_second_plan_is_empty(self):
        require_loopback_only()
        self.spawn([BINARY, "server", "s3"], ROOT_KEY)
        self.wait_for("healthy", lambda: fetch(ADDRESS, "/-/health")[0] == 200)
        accounts = output(BINARY, "account", "ls", "--json", "--dir", self.base / "s3")
        account = json.loads(accounts)["accounts"][0]["id"]
        (self.base / "hosts").write_text(f"127.0.0.1 localhost {account}.localhost\n")
        disks.enter_mount_namespace()
        disks.mount("--bind", self.base / "hosts", "/etc/hosts")

        use_installed_provider(self.prefix, self.base / "terraformrc")
        (example,) = manual.blocks("applications/terraform.md", "Manage users and policies", "hcl")
        (self.base / "main.tf").write_text(example)
        resources = {kind: {"more": fields} for kind, fields in FURTHER_RESOURCES.items()}
        (self.base / "more.tf.json").write_text(json.dumps({"resource": resources}))

        self.terraform("apply", "-auto-approve")
        tags = s3_client(ADDRESS).get_bucket_tagging(Bucket="photos")["TagSet"]
        self.assertEqual(tags, [{"Key": "team", "Value": "web"}])
        self.assertIn("No changes.", self.terraform("plan", "-detailed-exitcode"))


if __name__ == "__main__":
    outcomes.main()

#!/usr/bin/env python3
"""The recipe for Terraform's state."""

import re
import signal

import harness
import recipes
from iam_clients import outcome

STATE = {"Bucket": "terraform", "Key": "production.tfstate"}
APPLY = "terraform apply -auto-approve -no-color"
FIRST = 'resource "terraform_data" "first" {}\n'
ENDLESS = """resource "terraform_data" "endless" {
  provisioner "local-exec" { command = "touch started; while [ -e started ]; do sleep 1; done" }
}
"""


class TerraformState(recipes.RecipeTest):
    page = "applications/terraform_state.md"
    programs = (recipes.conda("terraform_cli"),)

    def test_the_state_is_shared_locked_and_versioned(self) -> None:
        self.app.env["CHECKPOINT_DISABLE"] = "1"  # no check for updates
        self.follow("Set up")
        self.perform(recipes.File("main.tf", FIRST))
        self.app.run(APPLY)

        self.app.run("rm -r .terraform")
        self.perform(recipes.actions(self.page, "Set up")[-1])
        self.assertEqual(self.follow("Check the state"), "terraform_data.first\n")

        self.perform(recipes.File("main.tf", FIRST + ENDLESS))
        running, started = self.start(APPLY), self.app.directory / "started"
        self.wait_for("a run holds the lock", started.exists)
        self.stop(running, signal.SIGKILL)
        started.unlink()
        self.perform(recipes.File("main.tf", ""))
        rejected = self.app.run(APPLY, codes=(1,))
        self.assertIn("Error acquiring the state lock", rejected)
        self.assertIn("PreconditionFailed", rejected)
        lock = re.search(r"(?m)^ +ID: +(\S+)", rejected)[1]
        self.app.run(f"terraform force-unlock -force {lock} && {APPLY}")
        self.assertEqual(self.follow("Check the state"), "")

        versions = self.s3.list_object_versions(Bucket="terraform", Prefix=STATE["Key"])["Versions"]
        _, earlier, *_ = (each["VersionId"] for each in versions if each["Key"] == STATE["Key"])
        self.assertIn(b'"first"', self.s3.get_object(**STATE, VersionId=earlier)["Body"].read())
        removal = outcome(self.client(*self.keys[0]).delete_object, **STATE, VersionId=earlier)
        self.assertEqual(removal, "403 AccessDenied")


if __name__ == "__main__":
    harness.main()

#!/usr/bin/env python3
"""The recipe for Terraform. test_terraform_provider.py runs the page's example with IAM."""

import harness
import recipes
from test_terraform_provider import use_installed_provider


class Terraform(recipes.RecipeTest):
    page = "applications/terraform.md"
    programs = (recipes.conda("terraform"),)

    def test_a_bucket_is_created_with_its_settings(self) -> None:
        use_installed_provider(self.programs[0].parent, self.app.directory / ".terraformrc")
        self.app.env["CHECKPOINT_DISABLE"] = "1"
        self.follow("Set up")
        self.follow("Check")
        tags = self.s3.get_bucket_tagging(Bucket="photos")["TagSet"]
        self.assertEqual(tags, [{"Key": "team", "Value": "web"}])
        self.assertEqual(self.s3.get_bucket_versioning(Bucket="photos")["Status"], "Enabled")


if __name__ == "__main__":
    harness.main()

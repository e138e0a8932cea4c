#!/usr/bin/env python3
"""The recipe for the AWS SDK for JavaScript."""

import harness
import node_packages
import sdk_recipes

MODULES = node_packages.install_sdk().with_name("node_modules")


class JavaScript(sdk_recipes.SdkTest):
    page = "applications/javascript.md"

    def test_the_program_stores_and_shares_an_object(self) -> None:
        (self.app.directory / "node_modules").symlink_to(MODULES)
        self.check_program("JavaScript")


if __name__ == "__main__":
    harness.main()

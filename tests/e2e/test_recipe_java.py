#!/usr/bin/env python3
"""The recipe for the AWS SDK for Java. The page's project file pins the SDK."""

import harness
import manual
import maven_packages
import sdk_recipes

PAGE = "applications/java.md"


class Java(sdk_recipes.SdkTest):
    page = PAGE

    def test_the_program_stores_and_shares_an_object(self) -> None:
        self.app.env["MAVEN_ARGS"] = "--offline"
        self.check_program("Java")


if __name__ == "__main__":
    # Fills the local repository of Maven before the test, which has no network access.
    maven_packages.install("sdk", *manual.blocks(PAGE, "Set up", "xml"))
    harness.main()

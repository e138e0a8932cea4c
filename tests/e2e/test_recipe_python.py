#!/usr/bin/env python3
"""The recipe for boto3, with the release of tests/requirements.txt."""

import harness
import sdk_recipes


class Python(sdk_recipes.SdkTest):
    page = "applications/python.md"
    programs = (harness.ROOT / "build/venv/bin",)

    def test_the_program_stores_and_shares_an_object(self) -> None:
        self.assertEqual(self.app.run("command -v python3").strip(), f"{self.programs[0]}/python3")
        self.check_program("Python")


if __name__ == "__main__":
    harness.main()

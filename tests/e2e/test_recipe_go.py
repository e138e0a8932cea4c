#!/usr/bin/env python3
"""The recipe for the AWS SDK for Go. go/go.mod pins the modules."""

import os
import shutil
import subprocess

import harness
import manual
import sdk_recipes

PAGE = "applications/go.md"
PINS = harness.ROOT / "tests/e2e/go"
WORK = harness.ROOT / "build/recipes/go"
VARIABLES = {
    "GOMODCACHE": str(WORK / "modules"),
    "GOCACHE": str(WORK / "cache"),
    "GOFLAGS": "-modcacherw -buildvcs=false",
    "GOTOOLCHAIN": "local",
    "CGO_ENABLED": "0",
}


def install() -> None:
    """Downloads and compiles the SDK, which may take longer than a step of a page may."""
    project = shutil.copytree(PINS, WORK / "project", dirs_exist_ok=True)
    (program,) = manual.blocks(PAGE, "Set up", "go")
    (project / "main.go").write_text(program)
    subprocess.run(["go", "build"], cwd=project, env=os.environ | VARIABLES, check=True)


class Go(sdk_recipes.SdkTest):
    page = PAGE

    def test_the_program_stores_and_shares_an_object(self) -> None:
        shutil.copytree(PINS, self.app.directory, dirs_exist_ok=True)
        self.app.env |= VARIABLES | {"GOPROXY": "off"}
        self.check_program("Go")


if __name__ == "__main__":
    install()  # before the test, which has no network access
    harness.main()

#!/usr/bin/env python3
"""The recipe for the AWS SDK for Rust. rust/Cargo.lock pins the crates of the page's manifest."""

import os
import shutil
import subprocess

import harness
import manual
import sdk_recipes

PAGE = "applications/rust.md"
LOCK = harness.ROOT / "tests/e2e/rust/Cargo.lock"
WORK = harness.ROOT / "build/recipes/rust"
VARIABLES = {
    # The application's shell has another home directory.
    "CARGO_HOME": os.environ.get("CARGO_HOME", os.path.expanduser("~/.cargo")),
    "RUSTUP_HOME": os.environ.get("RUSTUP_HOME", os.path.expanduser("~/.rustup")),
    "CARGO_TARGET_DIR": str(WORK / "target"),
    "CARGO_PROFILE_DEV_DEBUG": "false",
    "CARGO_INCREMENTAL": "0",
}


def install() -> None:
    """Downloads and compiles the SDK, which takes longer than a step of a page may."""
    (WORK / "src").mkdir(parents=True, exist_ok=True)
    (manifest,) = manual.blocks(PAGE, "Set up", "toml")
    (WORK / "Cargo.toml").write_text(manifest)
    shutil.copy(LOCK, WORK)
    (program,) = manual.blocks(PAGE, "Set up", "rust")
    (WORK / "src/main.rs").write_text(program)
    command = ["nice", "cargo", "build", "--locked", "--quiet"]
    subprocess.run(command, cwd=WORK, env=os.environ | VARIABLES, check=True)


class Rust(sdk_recipes.SdkTest):
    page = PAGE

    def test_the_program_stores_and_shares_an_object(self) -> None:
        shutil.copy(LOCK, self.app.directory)
        self.app.env |= VARIABLES | {"CARGO_NET_OFFLINE": "true"}
        self.check_program("Rust")


if __name__ == "__main__":
    install()  # before the test, which has no network access
    harness.main()

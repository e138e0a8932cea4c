"""The command line of a benchmark."""

import argparse
import pathlib
import sys

from common import BINARY, ROOT


class Parser(argparse.ArgumentParser):
    def __init__(self, description: str | None) -> None:
        super().__init__(
            prog=f"scripts/bench {pathlib.Path(sys.argv[0]).stem}",
            description=description,
            formatter_class=argparse.RawDescriptionHelpFormatter,
        )

    def add_binary(self) -> None:
        text = "the program to measure (default: from scripts/build, or in PREDASTORE_BUILD)"
        self.add_argument("--binary", type=program, default=str(BINARY), help=text)

    def add_directory(self) -> None:
        text = "a directory on the disk to measure (default: build)"
        self.add_argument("--dir", type=pathlib.Path, default=ROOT / "build", help=text)

    def add_count(self, name: str, default: int, meaning: str) -> None:
        text = f"{meaning} (default: {default})"
        self.add_argument(name, type=count, default=default, metavar="N", help=text)


def program(text: str) -> pathlib.Path:
    path = pathlib.Path(text).resolve()
    if not path.is_file():
        raise argparse.ArgumentTypeError(f"{path} not found. Run scripts/build, or fix the path.")
    return path


def count(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError("must be at least 1")
    return int(text)

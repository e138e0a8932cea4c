"""Runs the commands of the manual, and compares their output with the output that a page shows.

    reader = manual.Reader.of_cluster(cluster, {"/mnt/d": directory})
    reader.follow("guides/drives.md", "Add a drive")

    create, check = manual.steps("guides/access.md", "Create a key")
    output = reader.run(create)
    reader.wait(check)

Commands are in `sh` blocks. A `text` block shows the output of the `sh` block before it.
MANUAL_TRANSCRIPT=FILE appends all commands and their output to a file, for updating a page.
"""
import dataclasses
import os
import pathlib
import re
import subprocess
import textwrap
import time
from collections.abc import Mapping

import harness

DOCS = harness.ROOT / "docs"
FENCE = re.compile(r"(?ms)^( *)```(\w*)\n(.*?)^\1```$")
UNIT = r"(?: (?:[KMGT]iB|B|bytes?|ms|s|min|h|d|seconds?|minutes?|hours?|days?)\b\S*)?"
# Numbers with their units, times, paths, addresses, ids and secrets.
VARIABLE = re.compile(rf"[^\s=]*(?:[\d/]|[A-Za-z+]{{32}}|[A-Z]{{16}}|\b[a-f]{{8}})\S*{UNIT}")


@dataclasses.dataclass
class Step:
    commands: str
    shown: str = ""


def section(page: str, title: str | None = None) -> str:
    """A page below docs/, or one section of it with its subsections."""
    text = (DOCS / page).read_text(encoding="utf-8")
    if title is None:
        return text
    prose = FENCE.sub(lambda block: " " * len(block[0]), text)  # Comments look like headings.
    heading = re.search(rf"(?m)^(#+) {re.escape(title)}$", prose)
    assert heading, f"{page} has no section {title!r}"
    end = re.compile(rf"(?m)^#{{1,{len(heading[1])}}} |\Z").search(prose, heading.end())
    return text[heading.end():end.start()]


def blocks(page: str, title: str | None = None, language: str = "sh") -> list[str]:
    found = FENCE.findall(section(page, title))
    return [textwrap.dedent(body) for _, kind, body in found if kind == language]


def steps(page: str, title: str | None = None) -> list[Step]:
    found = []
    for _, kind, body in FENCE.findall(section(page, title)):
        if kind == "sh":
            found.append(Step(textwrap.dedent(body)))
        elif kind == "text" and found:
            found[-1].shown += textwrap.dedent(body)
    assert found, f"{page} has no commands in {title!r}"
    return found


def shape(text: str) -> str:
    """The words of a text, with `#` in place of those that differ between runs."""
    words = " ".join(VARIABLE.sub("#", text).split())
    return re.sub(r"\b(chunk|key|marker|object|shard|version|action)s\b", r"\1", words)  # counted


def missing_line(shown: str, output: str) -> str | None:
    """The first shown line whose shape is not in the output, in this order.

    A page may omit lines, wrap them, and replace a part of a line by `...`."""
    rest = f" {shape(output)} "
    for line in shown.splitlines():
        for part in filter(None, map(shape, line.split("..."))):
            position = rest.find(f" {part} ")
            if position < 0:
                return line
            rest = rest[position + len(part) + 1:]
    return None


class Reader:
    """A shell in `directory`. `values` replaces the examples and placeholders of a page.

    Each step has a new shell, so put exported variables into `env`."""

    def __init__(self, directory: pathlib.Path, env: Mapping[str, str],
                 values: Mapping[str, object] | None = None) -> None:
        self.directory, self.values = directory, dict(values or {})
        self.programs = directory / ".bin"
        self.programs.mkdir(parents=True, exist_ok=True)
        if not (self.programs / "predastore").exists():
            (self.programs / "predastore").symlink_to(harness.BINARY.resolve())
        self.env = {**env, "PATH": f"{self.programs}:{env.get('PATH', os.environ['PATH'])}",
                    "AWS_EC2_METADATA_DISABLED": "true"}

    @classmethod
    def of_cluster(cls, cluster: harness.Cluster,
                   values: Mapping[str, object] | None = None) -> "Reader":
        """An operator of the cluster who also has its root key."""
        env = cluster.client_env() | {"PREDASTORE_DEMO_DIR": str(cluster.dir)}
        if cluster.tls:
            env["AWS_CA_BUNDLE"] = str(cluster.s3_ca)
        return cls(cluster.base / "reader", env, values)

    def command_line(self, script: str) -> list[str]:
        """Override it to run the commands on another machine."""
        return ["bash", "-e", "-o", "pipefail", "-c", script]

    def run(self, step: Step | str, codes: tuple[int, ...] = (0,)) -> str:
        """Checks the exit code and the shown output. Returns standard output and error."""
        step = Step(step) if isinstance(step, str) else step
        script = self._fill_in(step.commands)
        done = subprocess.run(self.command_line(script), cwd=self.directory, env=self.env,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=300, check=False)
        transcript = f"$ {script.strip()}\n{done.stdout}"
        if path := os.environ.get("MANUAL_TRANSCRIPT"):
            with open(path, "a", encoding="utf-8") as file:
                file.write(transcript)
        assert done.returncode in codes, f"exit code {done.returncode}:\n{transcript}"
        line = missing_line(step.shown, done.stdout)
        assert line is None, f"the page shows {line!r}, but:\n{transcript}"
        return done.stdout

    def wait(self, step: Step | str, codes: tuple[int, ...] = (0,), seconds: float = 120) -> str:
        """Repeats a step that changes nothing until it has the shown output."""
        deadline, pause = time.monotonic() + seconds, 0.5
        while True:
            try:
                return self.run(step, codes)
            except AssertionError:
                if time.monotonic() > deadline:
                    raise
                time.sleep(pause)
                pause = min(pause * 1.5, 4)

    def follow(self, page: str, title: str | None = None) -> str:
        """Runs each step of a section once."""
        return "".join(self.run(step) for step in steps(page, title))

    def _fill_in(self, commands: str) -> str:
        if not self.values:
            return commands
        names = sorted(self.values, key=len, reverse=True)
        # The placeholder KEY_ID must not match in AWS_ACCESS_KEY_ID.
        patterns = [rf"\b{name}\b" if name.isidentifier() else re.escape(name) for name in names]
        return re.sub("|".join(patterns), lambda found: str(self.values[found[0]]), commands)

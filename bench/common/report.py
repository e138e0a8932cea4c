"""Results go to standard output as Markdown, and progress goes to standard error."""

import statistics
import sys
import time
from collections.abc import Iterable, Sequence


def say(*words: object) -> None:
    print(time.strftime("%H:%M:%S"), *words, file=sys.stderr, flush=True)


def table_row(cells: Iterable[str]) -> str:
    return "| " + " | ".join(cells) + " |"


def table_header(*cells: str) -> str:
    return table_row(cells) + "\n" + "|---" * len(cells) + "|"


def print_row(*cells: str) -> None:
    print(table_row(cells), flush=True)


def print_header(*cells: str) -> None:
    print(table_header(*cells), flush=True)


def ratio_cell(values: Sequence[float], references: Sequence[float]) -> str:
    """The median and the range of the rounds' ratios."""
    if not all(references):
        return "too short to measure"
    ratios = [value / reference for value, reference in zip(values, references, strict=True)]
    return f"{statistics.median(ratios):.2f} ({min(ratios):.2f}–{max(ratios):.2f})"


def report_missed(goals: Sequence[str]) -> int:
    """Return the exit status."""
    for goal in goals:
        print(f"Missed: {goal}", file=sys.stderr)
    return 1 if goals else 0

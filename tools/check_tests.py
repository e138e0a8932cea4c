#!/usr/bin/env python3
"""Rejects the ways of observing a cluster that make end-to-end tests flaky.

tools/tests_exempt.txt lists legitimate uses, one `path rule` per line. An unused line is a finding.
"""

import ast
import re
import sys
from collections.abc import Iterator

from exemptions import ROOT, project_files

EXEMPTIONS = "tools/tests_exempt.txt"
ADVICE = {
    "status": "one status can be incomplete; use expect_status() or wait_for_status()",
    "rglob": "rglob() fails if a server deletes a directory; use harness.find_files()",
    "log": "a server writes its log after the response; use expect_log() or expect_not_logged()",
}
# Their `status` is a subcommand or an ARIA role.
OTHER_STATUS = re.compile(r"(importer|standby)\.\w+$|\.get_by_role$")
SERVER_LOG = re.compile(r"(^|/)(server|n\d+|n\{.*\})\.log'$")


def literal(node: ast.AST) -> object:
    return node.value if isinstance(node, ast.Constant) else None


def runs_status(words: list[ast.expr]) -> bool:
    """Whether `status` is the first word of a command, after the program or a node number."""
    texts = [text for text in map(literal, words) if isinstance(text, str) and text != "predastore"]
    return texts[:1] == ["status"]


def rule_of_call(call: ast.Call) -> str | None:
    function = ast.unparse(call.func)
    name = function.rpartition(".")[2]
    first = literal(call.args[0]) if call.args else None
    if name == "rglob":
        return "rglob"
    if name == "read_log":  # Another name selects the output of another program.
        return None if isinstance(first, str) and first != "server" else "log"
    if re.search(r"log_file\b.*\.read_(text|bytes)$", function):
        return "log"
    if OTHER_STATUS.search(function) or name == "get" or name.startswith("assert"):
        return None
    is_poll = function.endswith(".status") and not call.args
    return "status" if is_poll or runs_status(call.args) else None


def rule_of(node: ast.AST) -> str | None:
    match node:
        case ast.Call():
            return rule_of_call(node)
        case ast.List(elts=[program, *words]) if runs_status(words):
            return "status" if re.search("BINARY|predastore", ast.unparse(program)) else None
        case ast.BinOp(op=ast.Div(), right=name):
            return "log" if SERVER_LOG.search(ast.unparse(name).partition("'")[2]) else None
    return None


def findings(node: ast.AST) -> Iterator[tuple[int, str]]:
    """Yields lines and rules. An Observer's own read_log() may read files."""
    if isinstance(node, ast.FunctionDef) and node.name == "read_log":
        return
    if isinstance(node, ast.expr) and (rule := rule_of(node)):
        yield node.lineno, rule
    for child in ast.iter_child_nodes(node):
        yield from findings(child)


def check(sources: dict[str, str], exemptions: str) -> list[str]:
    exempt = {line.partition("#")[0].strip() for line in exemptions.splitlines()} - {""}
    messages, found = [], set()
    for path, source in sorted(sources.items()):
        for line, rule in findings(ast.parse(source, path)):
            found.add(f"{path} {rule}")
            if f"{path} {rule}" not in exempt:
                messages.append(f"{path}:{line}: {rule}: {ADVICE[rule]}")
    unused = sorted(exempt - found)
    return messages + [f"{EXEMPTIONS}: remove the unused line `{line}`" for line in unused]


def main() -> int:
    paths = project_files(":(glob)tests/e2e/**/test_*.py")
    sources = {path: (ROOT / path).read_text(encoding="utf-8") for path in paths}
    messages = check(sources, (ROOT / EXEMPTIONS).read_text())
    print(*messages, f"check_tests: {len(messages)} findings", sep="\n")
    return 1 if messages else 0


if __name__ == "__main__":
    sys.exit(main())

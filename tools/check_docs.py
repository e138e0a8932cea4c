#!/usr/bin/env python3
"""Checks that what the documents name exists: files, links, build targets, tests, names in the code, commands, configuration keys.

    tools/check_docs.py [--binary build/release/predastore]     --binary: also asks the program whether it knows each command and option

Looks at README.md, CONTRIBUTING.md, SECURITY.md and docs/, at code spans and code blocks only; and at references to docs/ in the code. Words that
stand for something else are in upper case there (FILE, DIR) or are in IGNORED.

Also rejects `aws` examples without an endpoint, and feature levels and older releases outside the pages in HISTORY_PAGES.
Limits the words in a table cell.
Requires a test to name each section of a guide that has commands in numbered steps.
"""
import argparse
import fnmatch
import pathlib
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parent.parent
CODE_FOLDERS = ("src", "tests", "tools", "scripts", "bench", "packaging", "cmake", ".ci")
SOURCE = r"\.(?:cc|h|py|proto|mjs|md|yaml)"
# Examples, and names that belong to others (system calls, protocols, programs).
IGNORED = set("""
    drive.id drive.key s3.pem s3.key x_test.cc x_fuzz.cc x_bench.cc rmem_max wmem_max gf_gen_cauchy1_matrix https_proxy fail_duration node.pem ListBucket
    CaUsedAsEndEntity
""".split())
# Wrappers, and the files that define their options.
OPTION_SOURCES = {"scripts/test": "tools/ci/pipeline.py", "scripts/soak": "tools/ci/pipeline.py"}
INTERNALS = ("docs/internals/", "docs/invariants.md")
CELL_WORDS_MAX = 30
# Where feature levels and older releases may appear: pages by the start of their path.
HISTORY_PAGES = ("docs/compatibility.md", "docs/reference/releases.md", "docs/guides/upgrade.md",
                 "CONTRIBUTING.md", "SECURITY.md", *INTERNALS)
HISTORY = r"(?i)\bfeature[\s-]+levels?\b|\blevels?\s+\d+\b|\b(?:earlier|older|previous)\s+(?:release|build)s?\b"


def tracked():
    out = subprocess.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], cwd=ROOT, capture_output=True, check=True).stdout
    return [name for name in out.decode().split("\0") if name and (ROOT / name).is_file()]


def slug(heading):
    """The anchor that GitHub gives a heading."""
    text = re.sub(r"[`*]|\[([^\]]*)\]\([^)]*\)", r"\1", heading.strip().lower())
    return re.sub(r"[^\w\- ]", "", text).replace(" ", "-")


def code_of(text):
    """(line number, code, is_block) of every code span and of every line of a code block.

    Indented text in a list item is no block. Blocks of the type `text` show output, and are skipped.
    """
    fence, is_item = "", False
    for number, line in enumerate(text.splitlines(), 1):
        if not fence and re.match(r"\S", line):
            is_item = bool(re.match(r"(\d+\.|[-*])\s", line))
        if line.lstrip().startswith("```"):
            fence = "" if fence else line.strip()
        elif fence or line.startswith("    ") and not is_item:
            if fence != "```text":
                yield number, line.strip(), True
        else:
            for span in re.findall(r"`([^`]+)`", line):
                yield number, span, False


def aws_commands(text: str) -> Iterator[tuple[int, str]]:
    """(line number, command) of every AWS CLI example. In a code span, `aws iam` alone names an API and is no example."""
    pending, first = "", 0
    for number, code, is_block in code_of(text):
        first = first if pending else number
        if is_block and code.endswith("\\"):
            pending += code[:-1]
            continue
        code, pending = re.sub(r"(^|\s)#.*", "", pending + code), ""
        for part in re.split(r"[|&;(]", code):
            found = re.search(r"(?:^|\s)(aws\s+\S+(.*))", part)
            if found and (is_block or re.search(r"\s\S+\s+\S", found[2])):
                yield first, found[1]


def blank(pattern: str, text: str) -> str:
    """Removes the matches of a pattern, and keeps the line numbers."""
    return re.sub(pattern, lambda found: "\n" * found[0].count("\n"), text)


class Repository:
    def __init__(self):
        self.files = tracked()
        self.text = {name: (ROOT / name).read_text(errors="replace") for name in self.files
                     if name.split("/")[0] in (*CODE_FOLDERS, "CMakeLists.txt", "CMakePresets.json") and not name.startswith(("tests/corpus", "tests/golden"))}
        everything = "\n".join(self.text.values())
        self.words = set(re.findall(r"\w+", everything))
        self.targets = self.find_targets()
        cli = "\n".join(text for name, text in self.text.items() if name.startswith("src/program/cli/") and "_test" not in name)
        self.command_words = set(re.findall(r'"([a-z][a-z0-9-]*)"', cli))
        self.options = set(re.findall(r'[",](--[a-z0-9-]+)(?=[",])', cli)) | {"--help", "--version"}
        self.options |= {f"--{name}-file" for name in re.findall(r'"([a-z-]+)", &api::TargetSettings', cli)}
        self.keys = self.find_keys()

    def find_targets(self):
        targets = {"predastore", "predasim", "bench_baseline"}
        for name in self.files:
            match = re.match(r"src/\w+/(\w+)/(?:.*/)?(\w+?)_(test|fuzz|bench)\.cc$", name)
            if match:
                folder, stem, kind = match.groups()
                targets |= {f"test_{folder}", f"unit_{folder}"} if kind == "test" else {f"{kind}_{folder}_{stem}"}
        return targets

    def find_keys(self):
        """Keys of the configuration, as src/program/config/config.cc reads them."""
        source = self.text["src/program/config/config.cc"]
        found = re.findall(r'(?:section|required)\(\s*root,\s*"(\w+)",\s*\{([^}]*)\}', source)
        found += re.findall(r'known_keys\(table, "(\w+)", \{([^}]*)\}', source)
        return {f"{section}.{key}" for section, keys in found for key in re.findall(r'"(\w+)"', keys)}

    def has_file(self, name):
        name = name.removeprefix("./").rstrip("/")
        if any(character in name for character in "*{["):
            options = [name]
            for group in re.findall(r"\{[^}]*\}", name):
                options = [option.replace(group, part, 1) for option in options for part in group[1:-1].split(",")]
            return all(any(fnmatch.fnmatch(path, option) or fnmatch.fnmatch(path, "*/" + option) for path in self.files) for option in options)
        return any(path == name or path.startswith(name + "/") or path.endswith("/" + name) for path in self.files)


class Checker:
    def __init__(self, repository):
        self.repository, self.problems, self.commands, self.checked = repository, [], {}, 0

    def problem(self, page, number, text):
        self.problems.append(f"{page}:{number}: {text}")

    def links(self, page, text):
        for number, line in enumerate(text.splitlines(), 1):
            for target in re.findall(r"\]\(([^)\s]+)\)", line):
                if re.match(r"\w+:", target):
                    continue
                self.checked += 1
                path, _, anchor = target.partition("#")
                file = (ROOT / page).parent / path if path else ROOT / page
                if not file.exists():
                    self.problem(page, number, f"links to {target}, which does not exist")
                elif anchor and anchor not in [slug(h) for h in re.findall(r"(?m)^#+ (.*)$", file.read_text())]:
                    self.problem(page, number, f"links to {target}: no such heading")

    def names(self, page, number, code):
        repository = self.repository
        for word in re.findall(r"[\w./{},*+-]+", code):
            word = word.strip(".,").replace("NAME", "*").removeprefix("/usr/share/predastore/")
            is_path = re.match(rf"({'|'.join(map(re.escape, CODE_FOLDERS))}|docs)/", word) or re.search(SOURCE + "$", word)
            if is_path and word.split("/")[-1] not in IGNORED:
                self.checked += 1
                if not repository.has_file(word):
                    self.problem(page, number, f"{word} does not exist")
            elif re.fullmatch(r"(test|fuzz|bench)_[a-z]\w*|unit_[a-z]\w*", word) and word not in repository.words:
                self.checked += 1
                if word not in repository.targets:
                    self.problem(page, number, f"there is no target or test {word}")

    def identifiers(self, page, number, code):
        """`some_function()`, `Class::member`, `a_test_*`: a word of more than one part must occur in the code."""
        if not re.fullmatch(r"[\w:.<>*]+(\([^)]*\))?", code) or re.search(SOURCE + "$", code):
            return
        for word in re.findall(r"\w+\*?", re.sub(r"\(.*", "", code)):
            if word in IGNORED or not re.search(r"[a-z0-9]_[a-z0-9]|[a-z][A-Z]", word):
                continue
            self.checked += 1
            begin = word.rstrip("*_")
            is_there = any(known.startswith(begin) for known in self.repository.words) if word.endswith(("*", "_")) else \
                word in self.repository.words or word in self.repository.targets
            if not is_there:
                self.problem(page, number, f"`{word}` does not occur in the code")

    def key(self, page, number, code):
        match = re.fullmatch(r"([a-z0-9]+)\.([a-z_]+)", code)
        if match and code not in IGNORED and any(known.startswith(match.group(1) + ".") for known in self.repository.keys):
            self.checked += 1
            if code not in self.repository.keys:
                self.problem(page, number, f"there is no configuration key {code}")

    def command(self, page, number, code):
        """Every `predastore WORD...`, and every script with options."""
        code = re.split(r"\s#|\s{4,}", code)[0]
        for part in re.split(r"&&|;|\||\$\(|\)", code.replace("\\|", "/")):
            match = re.search(r"(?:^|[\s\"/])predastore\s+([a-z].*)", part)
            if match:
                self.predastore(page, number, match.group(1))
            match = re.search(r"(?:^|\s)((?:scripts|tools)/[\w.]+)((?:\s+\S+)*)", part)
            if match and self.repository.has_file(match.group(1)):
                sources = [OPTION_SOURCES.get(match[1], match[1])]
                if match[1] == "scripts/bench":
                    name = re.match(r"\s+([a-z_]+)", match[2])
                    sources += ["bench/common/options.py", f"bench/{name[1] if name else 'overview'}.py"]
                    if not self.repository.has_file(sources[-1]):
                        self.problem(page, number, f"there is no benchmark {sources.pop()}")
                for option in re.findall(r"(?<![\w-])--[a-z][a-z0-9-]*", match.group(2)):
                    self.checked += 1
                    if not any(option in (ROOT / source).read_text() for source in sources):
                        self.problem(page, number, f"{match.group(1)} has no option {option}")

    def predastore(self, page, number, rest):
        rest = rest.replace('"', "").replace("`", "")
        words = []
        for word in rest.split():
            if not re.fullmatch(r"[a-z][a-z-]*", word) or word not in self.repository.command_words:
                if re.fullmatch(r"[a-z][a-z-]*", word) and not words:
                    self.problem(page, number, f"predastore has no command {word}")
                break
            words.append(word)
        options = re.findall(r"(?<![\w-])--[a-z][a-z0-9-]*", rest)
        self.checked += 1 + len(options)
        for option in options:
            if option not in self.repository.options:
                self.problem(page, number, f"predastore has no option {option}")
        if words:
            self.commands.setdefault(tuple(words[:3]), {}).setdefault((page, number), set()).update(options)

    def endpoints(self, page: str, text: str) -> None:
        for number, command in aws_commands(text):
            self.checked += 1
            if "--endpoint-url" not in command:
                self.problem(page, number, "without --endpoint-url, Debian's AWS CLI sends this command to AWS")

    def history(self, page: str, text: str) -> None:
        """The manual describes a new cluster of the current release. Generated regions quote the program, and are exempt."""
        if page.startswith(HISTORY_PAGES):
            return
        text = blank(r"(?s)<!-- generated by .*?<!-- end -->", text)
        releases = re.findall(r"(?m)^## (\d\S+)", (ROOT / "docs/reference/releases.md").read_text())
        older = [rf"(?<![\d.]){re.escape(release)}(?!\.?\d)" for release in releases[1:]]
        for found in re.finditer("|".join([HISTORY, *older]), text):
            self.problem(page, text.count("\n", 0, found.start()) + 1,
                         f'"{" ".join(found[0].split())}" belongs in compatibility.md, releases.md or upgrade.md')

    def cells(self, page: str, text: str) -> None:
        """A code span counts as one word."""
        for number, line in enumerate(blank(r"(?s)```.*?```", text).splitlines(), 1):
            if not line.lstrip().startswith("|"):
                continue
            for cell in re.split(r"(?<!\\)\|", re.sub(r"`[^`]+`", "code", line)):
                count = sum(bool(re.search(r"\w", word)) for word in cell.split())
                if count > CELL_WORDS_MAX:
                    self.problem(page, number,
                                 f"a table cell has {count} words; the limit is {CELL_WORDS_MAX}")

    def procedures(self, page: str, text: str) -> None:
        """One test file must have the title, and the page's name as a string or a constant."""
        if not page.startswith("docs/guides/"):
            return
        stem = pathlib.Path(page).stem
        named = rf'"(guides/{stem}\.md|{stem})"|\({stem.upper()}, "'
        tests = [code for name, code in self.repository.text.items() if name.startswith("tests/")
                 and "manual." in code and re.search(named, code)]
        title = ""
        for number, line in enumerate(blank(r"(?ms)^```.*?^```", text).splitlines(), 1):
            if line.startswith("#"):
                title = line.lstrip("# ")
            elif title and line.strip() == "```sh":
                if not any(f'"{title}"' in code for code in tests):
                    self.problem(page, number, f'no test names the procedure "{title}"')
                title = ""

    def page(self, page):
        text = (ROOT / page).read_text()
        self.links(page, text)
        self.cells(page, text)
        self.endpoints(page, text)
        self.history(page, text)
        self.procedures(page, text)
        is_recipe = page.startswith("docs/applications/")  # It names other programs' files and settings.
        for number, code, is_block in code_of(text):
            self.command(page, number, code)
            if is_recipe:
                continue
            self.names(page, number, code)
            if not is_block:
                self.identifiers(page, number, code)
                self.key(page, number, code)

    def table_of_keys(self):
        """Every key has its row in docs/reference/configuration.md."""
        text = (ROOT / "docs/reference/configuration.md").read_text()
        rows = " ".join(line.split("|")[1] for line in text.splitlines() if line.startswith("| "))
        for key in sorted(self.repository.keys):
            section, name = key.split(".")
            if f"`{key}`" not in rows and not re.search(rf"`\[\[{section}\]\]`[^|]*`{name}`", rows):
                self.problem("docs/reference/configuration.md", 1, f"has no row for {key}")

    def complete(self):
        """Every command of the metadata and every subfolder has its row, every route that the program asks for is described."""
        architecture = (ROOT / "docs/internals/architecture.md").read_text()
        for folder in sorted({"/".join(name.split("/")[:4]) for name in self.repository.files if re.match(r"src/\w+/\w+/\w+/", name)}):
            self.checked += 1
            if not folder.endswith("/testing") and f"`{folder}`" not in architecture:
                self.problem("docs/internals/architecture.md", 1, f"does not say what belongs into {folder}")
        body = re.search(r"message Command \{.*?oneof body \{(.*?)\}", self.repository.text["src/metadata/meta/commands.proto"], re.S).group(1)
        page = (ROOT / "docs/internals/formats/metadata.md").read_text()
        for command in re.findall(r"(?m)^\s+(\w+) \w+ = \d+;", body):
            self.checked += 1
            if not re.search(rf"(?m)^- [^:\n]*`{command}\b", page):
                self.problem("docs/internals/formats/metadata.md", 1, f"has no item for the command {command}")
        paths = re.findall(r"(?m)^  (/[^:]+):", self.repository.text["src/api/admin/openapi.yaml"])
        known = [re.compile(re.sub(r"\{\w+\}", "[^/]+", path) + "$") for path in paths]
        for name, text in self.repository.text.items():
            for route in re.findall(r'"(/v1/[\w/]*\w)"', text) if name.startswith("src/program/cli/") else []:
                self.checked += 1
                if not any(pattern.match(route) for pattern in known):
                    self.problem("src/api/admin/openapi.yaml", 1, f"does not describe {route}, which {name} uses")

    def code(self):
        """References of the code to the documents."""
        rules = re.findall(r"(?m)^## (\d+)\. ", (ROOT / "docs/invariants.md").read_text())
        for name, text in self.repository.text.items():
            for number, line in enumerate(text.splitlines(), 1):
                for page in re.findall(r"(?<![\w/-])docs/[\w/]+\.md", line):
                    self.checked += 1
                    if not (ROOT / page).exists():
                        self.problem(name, number, f"{page} does not exist")
                for rule in re.findall(r"docs/invariants\.md, rule (\d+)|\b[Rr]ules? (\d+) of docs/invariants\.md", line):
                    if "".join(rule) not in rules:
                        self.problem(name, number, f"docs/invariants.md has no rule {''.join(rule)}")

    def messages(self):
        """Every message that the troubleshooting guide quotes occurs in the source."""
        page = "docs/guides/troubleshooting.md"
        source = "".join(text for name, text in self.repository.text.items() if name.startswith("src/") and "_test" not in name)
        source = re.sub(r'"\s+"', "", source)  # joins adjacent string literals
        source = source.replace("{}", "")  # a placeholder can be empty
        for number, line in enumerate((ROOT / page).read_text().splitlines(), 1):
            for message in re.findall(r'"([^"]+)"', line):
                self.checked += 1
                if not all(part in source for part in re.split(r"\b[A-Z]+\b", message)):  # Placeholders are in upper case.
                    self.problem(page, number, f'no message contains "{message}"')

    def release(self):
        """The version that is built is the newest of both lists of changes."""
        built = re.search(r"project\(predastore VERSION (\S+)", self.repository.text["CMakeLists.txt"])[1]
        lists = {"docs/reference/releases.md": r"(?m)^## (?!Unreleased)(\S+)", "packaging/debian/changelog": r"^predastore \(([^)]+)\)"}
        for page, newest in lists.items():
            found = re.search(newest, (ROOT / page).read_text())
            if not found or found[1] != built:
                self.problem(page, 1, f"does not begin with version {built}")

    def ask(self, binary):
        """Does the program know each command, and each option that stands behind it?"""
        for words, places in sorted(self.commands.items()):
            for length in range(len(words), 0, -1):  # later words may be arguments
                run = subprocess.run([binary, *words[:length], "--help"], capture_output=True, text=True, check=False)
                if run.returncode == 0:
                    break
            for (page, number), options in places.items():
                self.checked += 1
                if run.returncode != 0:
                    self.problem(page, number, f"predastore {shlex.join(words)}: no such command")
                for option in options:
                    if not re.search(re.escape(option) + r"(?![\w-])", run.stdout):
                        self.problem(page, number, f"predastore {shlex.join(words[:length])} has no option {option}")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--binary", help="the program")
    options = parser.parse_args()
    checker = Checker(Repository())
    pages = ["README.md", "CONTRIBUTING.md", "SECURITY.md",
             *sorted(str(path.relative_to(ROOT)) for path in (ROOT / "docs").rglob("*.md"))]
    for page in pages:
        checker.page(page)
    checker.table_of_keys()
    checker.complete()
    checker.code()
    checker.messages()
    checker.release()
    if options.binary:
        checker.ask(options.binary)
    for problem in checker.problems:
        print(problem)
    print(f"check_docs: {len(pages)} pages, {checker.checked} names, {len(checker.problems)} problems")
    return 1 if checker.problems else 0


if __name__ == "__main__":
    sys.exit(main())

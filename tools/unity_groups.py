"""Combines source files into larger translation units (PREDASTORE_UNITY).

Most compile time goes into the headers and templates that every file uses. Files in one unit share
that work, but also their anonymous namespaces. A file-local name that collides with another name
is therefore suffixed by a macro while its file is compiled. Files whose collisions cannot be
resolved this way go into different units.

Definitions are recognized by their position at the start of a line, which clang-format ensures.
"""
import dataclasses
import functools
import os
import pathlib
import re
from collections.abc import Iterable

LINES_MAX = 9000

TYPE = re.compile(
    r"(?:template <[^>]*> )?(?:struct|class|enum class|enum|union)\s+(?:\[\[\w+\]\] )?([\w:]+)")
ALIAS = re.compile(r"using (?:(\w+) =|.*\b(\w+);)")
TEST = re.compile(r"(?:TEST\w*|TYPED_TEST\w*|INSTANTIATE_\w+)\(")
DECLARATOR = re.compile(r"(?<![\w:~])([\w:~]+)(?:\(|\{|\[| =|;|$)")
TEMPLATE_ARGUMENTS = re.compile(r"<[^<>]*>")
ANONYMOUS_NAMESPACE = re.compile(r"^namespace \{$.*?^\}  // namespace$", re.M | re.S)
NAMESPACE = re.compile(r"^namespace ([\w:]+) \{$", re.M)
INCLUDE = re.compile(r'^#include (["<][^">]+[">])', re.M)
USING_DIRECTIVE = re.compile(r"^using namespace ", re.M)
CLOSING = "}  // namespace predastore"
# These affect the files that follow in ways that cannot be seen here.
NEEDS_OWN_UNIT = re.compile(r"^(using enum |#define (\w+)\b(?!.*^#undef \2$))", re.M | re.S)
NOT_A_DEFINITION = ("namespace", "using namespace", "extern ", "template class", "template struct",
                    "static_assert", "BOOST_DESCRIBE", " ", "}", "/", "#", ")")

# Maps a name to its line if the definition may be repeated (an alias), and to None otherwise.
Names = dict[str, str | None]


def defined_names(text: str) -> Names:
    names: Names = {}
    for line in text.split("\n"):
        if not line or line.startswith(NOT_A_DEFINITION) or TEST.match(line):
            continue
        if alias := ALIAS.match(line):
            # The same line means different types if it refers to a name of its own file.
            is_local = any(names.get(word, "") is None for word in re.findall(r"\w+", line))
            names[alias[1] or alias[2]] = None if is_local else line
            continue
        plain = line
        while TEMPLATE_ARGUMENTS.search(plain):
            plain = TEMPLATE_ARGUMENTS.sub("", plain)
        name = TYPE.match(line) or DECLARATOR.search(plain)
        if name and name[1].isidentifier() and "operator" not in plain.split("(")[0].split():
            names[name[1]] = None
    return names


@functools.cache
def read_header(path: pathlib.Path) -> tuple[Names, list[str], str]:
    text = path.read_text(encoding="utf-8")
    return defined_names(text), INCLUDE.findall(text), scope_of(text)


@functools.cache
def find_header(src: pathlib.Path, name: str) -> pathlib.Path | None:
    """Each group of `src` is an include directory."""
    return next((group / name for group in src.iterdir() if (group / name).is_file()), None)


def project_headers(src: pathlib.Path, includes: Iterable[str]) -> list[pathlib.Path]:
    """The headers below `src` that `includes` reach, directly or not."""
    pending, found = list(includes), {}
    while pending:
        name = pending.pop()[1:-1]
        if name not in found and (path := find_header(src, name)):
            found[name] = path
            pending += read_header(path)[1]
    return [found[name] for name in sorted(found)]


def scope_of(text: str) -> str:
    """The innermost namespace that encloses all of a file, with a final `::`."""
    if USING_DIRECTIVE.search(text) or not text.rstrip().rpartition("\n")[2].startswith(CLOSING):
        return ""
    names = [f"{name}::" for name in NAMESPACE.findall(text) if name.startswith("predastore")]
    return os.path.commonprefix(names).rpartition("::")[0] + "::" if names else ""


def are_related(scope: str, other: str) -> bool:
    return scope.startswith(other) or other.startswith(scope)


class Source:
    def __init__(self, src: pathlib.Path, path: pathlib.Path) -> None:
        text = path.read_text(encoding="utf-8")
        self.path = path
        self.lines = text.count("\n")
        self.needs_own_unit = NEEDS_OWN_UNIT.search(text) is not None
        self.scope = scope_of(text)
        self.includes: list[str] = INCLUDE.findall(text)
        self.defined = defined_names(text)
        self.included: Names = {}
        self.included_by_scope: dict[str, Names] = {}
        for header in project_headers(src, self.includes):
            names, _, scope = read_header(header)
            self.included.update(names)
            self.included_by_scope.setdefault(scope, {}).update(names)
        self.not_included = self.defined.keys() - self.included.keys()
        local = defined_names("\n".join(ANONYMOUS_NAMESPACE.findall(text)))
        # A macro would also replace members, qualified names and the names of test fixtures.
        fixed = set(re.findall(r"(?:\.|->|::|TEST_[FP]\()(\w+)", text))
        self.renamable = local.keys() - fixed - self.included.keys()
        self.exported = (self.defined.keys() & self.included.keys()) - local.keys()

    def collisions(self, other: "Source") -> set[str]:
        """The names of this file that `other` also defines or brings into scope."""
        visible = {name: names[name] for scope, names in other.included_by_scope.items()
                   if are_related(self.scope, scope) for name in self.not_included if name in names}
        if are_related(self.scope, other.scope):
            visible |= other.defined
        # Overloads that headers declare are already distinct for the linker.
        shared = (self.defined.keys() & visible.keys()) - (self.exported & other.exported)
        return {name for name in shared
                if self.defined[name] is None or visible[name] != self.defined[name]}

    def can_join(self, other: "Source") -> bool:
        if self.needs_own_unit or other.needs_own_unit:
            return False
        collisions = self.collisions(other) | other.collisions(self)
        return collisions <= self.renamable | other.renamable


@dataclasses.dataclass
class Unit:
    src: pathlib.Path
    sources: list[Source]

    def accepts(self, source: Source, lines_max: float) -> bool:
        return (sum(each.lines for each in self.sources) + source.lines <= lines_max
                and all(source.can_join(each) for each in self.sources))

    def includes(self) -> list[str]:
        return list(dict.fromkeys(name for source in self.sources for name in source.includes))

    def text(self) -> str:
        """Uses relative paths only, so that a compiler cache serves other checkouts too."""
        # Headers come first, so that no macro applies to them.
        lines = [f"#include {name}" for name in self.includes()]
        for number, source in enumerate(self.sources):
            renamed = sorted({name for other in self.sources if other is not source
                              for name in source.collisions(other) & source.renamable})
            lines += [f"#define {name} {name}_unity{number}" for name in renamed]
            _group, *parts = source.path.relative_to(self.src).parts
            lines.append(f'#include "{"/".join(parts)}"')
            lines += [f"#undef {name}" for name in renamed]
        return "\n".join(lines) + "\n"

    def write(self, path: pathlib.Path) -> pathlib.Path:
        """Returns the file to compile. An unchanged unit keeps its modification time."""
        if len(self.sources) == 1:
            return self.sources[0].path
        text = self.text()
        if not path.exists() or path.read_text() != text:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        return path


def units_of(src: pathlib.Path, files: Iterable[pathlib.Path],
             lines_max: float = LINES_MAX) -> list[Unit]:
    units: list[Unit] = []
    sources = [Source(src, path) for path in files]
    for source in sources:
        unit = next((unit for unit in units if unit.accepts(source, lines_max)), None)
        if unit:
            unit.sources.append(source)
        else:
            units.append(Unit(src, [source]))
    return units

"""Reads and checks tests/jobs.toml. The comment at the top of that file describes its format."""
import dataclasses
import difflib
import fnmatch
import pathlib
import tomllib
import typing
from collections.abc import Iterable, Iterator
from typing import Any

from ci import times

PATH = "tests/jobs.toml"
MANDATORY_TIERS = ("basic", "required")
TIERS = (*MANDATORY_TIERS, "extended", "soak")
TEST_FILES = ("tests/**/test_*.py", "tests/sim/*.toml", "src/**/*_test.cc", "src/**/*_fuzz.cc")
TYPE_NAMES: dict[Any, str] = {str: "a string", bool: "true or false",
                              list[str]: "a list of strings", dict[str, str]: "a table of strings"}


class ManifestError(Exception):
    pass


class UsageError(Exception):
    pass


def load_toml(root: pathlib.Path, name: str) -> dict[str, Any]:
    try:
        return tomllib.loads((root / name).read_text(encoding="utf-8-sig"))
    except (tomllib.TOMLDecodeError, UnicodeDecodeError) as error:
        raise UsageError(f"{name}: {error}") from None


@dataclasses.dataclass(frozen=True)
class Job:
    """A check, or a step that builds or installs something for checks. A step has no tier."""

    name: str
    command: str
    seconds: float = 0  # this and `cpu` are recorded, not declared
    cpu: float = 0
    tier: str = ""
    paths: list[str] = dataclasses.field(default_factory=list)
    files: list[str] = dataclasses.field(default_factory=list)
    needs: list[str] = dataclasses.field(default_factory=list)
    env: dict[str, str] = dataclasses.field(default_factory=dict)
    leaves: dict[str, str] = dataclasses.field(default_factory=dict)
    lane: str = ""
    alone: bool = False
    virtual_time: bool = False
    reports: bool = False
    seeded: bool = False

    @property
    def kind(self) -> str:
        return self.name.partition("/")[0]

    @property
    def is_background(self) -> bool:
        """It runs at a low priority, on the CPU time that waiting tests leave."""
        return bool(self.lane) or self.virtual_time

    def load(self, cores: int) -> float:
        """The cores that the job reserves. Jobs that mostly wait still need bursts of CPU."""
        if self.is_background:
            return 0
        return cores if self.alone else min(cores, max(0.5, round(2 * self.cpu / self.seconds) / 2))


def with_subject(value: Any, subject: str) -> Any:
    if isinstance(value, str):
        return value.replace("{subject}", subject)
    if isinstance(value, list):
        return [with_subject(each, subject) for each in value]
    if isinstance(value, dict):
        return {key: with_subject(each, subject) for key, each in value.items()}
    return value


def has_type(value: Any, annotation: Any) -> bool:
    """All lists and tables of a job contain strings."""
    if container := typing.get_origin(annotation):
        return isinstance(value, container) and all(
            isinstance(each, str) for each in (value.values() if container is dict else value))
    return isinstance(value, annotation)


def create_job(name: str, defaults: dict[str, Any], entry: dict[str, Any]) -> Job:
    """Lists of the entry extend those of the defaults. Its other values replace them."""
    fields = defaults | entry
    for key, default in defaults.items():
        if isinstance(default, list) and isinstance(entry.get(key), list):
            fields[key] = default + entry[key]
    subject = fields.pop("subject", name.partition("/")[2])
    types = {key: each for key, each in typing.get_type_hints(Job).items() if each in TYPE_NAMES}
    for key in fields.keys() | {"command"}:
        if key not in types or key not in fields:
            raise ManifestError(f"{name}: `{key}` is {'missing' if key in types else 'unknown'}")
        if not has_type(fields[key], types[key]):
            raise ManifestError(f"{name}: `{key}` must be {TYPE_NAMES[types[key]]}")
    job = Job(name, **with_subject(fields, subject))
    if job.tier and not job.paths:
        raise ManifestError(f"{name}: a job needs `paths`")
    return job


class Manifest:
    def __init__(self, root: pathlib.Path) -> None:
        self.root = root
        document = load_toml(root, PATH)
        if unknown := document.keys() - {"settings", "steps", "kinds", *TIERS}:
            raise ManifestError(f"unknown table `{min(unknown)}`; the tiers are {', '.join(TIERS)}")
        self.settings: dict[str, Any] = document.get("settings", {})
        if "quick" not in self.settings:
            raise ManifestError("[settings] lacks `quick`")
        try:
            self._times = times.load(root)
        except ValueError as error:
            raise UsageError(str(error)) from None
        self.jobs: dict[str, Job] = {}
        self.steps: dict[str, Job] = {}
        for tier in TIERS:
            for kind, entries in document.get(tier, {}).items():
                self._add_jobs(tier, kind, document["kinds"].get(kind), entries)
        self._templates: dict[str, Any] = document.get("steps", {})
        for job in self.jobs.values():
            self._add_steps(job, self._templates)

    def tier(self, *tiers: str) -> list[Job]:
        return [job for job in self.jobs.values() if job.tier in tiers]

    def with_common_steps(self, jobs: list[Job]) -> list[Job]:
        """Makes each job wait for the steps of all. The steps of one kind are combined, so that
        their targets compile concurrently."""
        subjects: dict[str, list[str]] = {}
        for name in sorted({name for job in jobs for name in job.needs}):
            kind, _, subject = name.partition("/")
            subjects.setdefault(kind, []).append(subject)
        for kind, words in subjects.items():
            self.steps[kind] = create_job(kind, self._templates[kind], {"subject": " ".join(words)})
        return [dataclasses.replace(job, needs=list(subjects)) for job in jobs]

    def select(self, patterns: Iterable[str]) -> list[Job]:
        """A pattern is `seeded`, or matches the name, kind, tier or test file of a job. None
        selects all jobs."""
        selected: dict[str, Job] = {}
        for pattern in patterns:
            jobs = [job for job in self.jobs.values() if self._matches(job, pattern)]
            if not jobs:
                similar = ([name for name in self.jobs if name.endswith(f"/{pattern}")]
                           or difflib.get_close_matches(pattern, self.jobs, cutoff=0.75))
                hint = f"Did you mean {' or '.join(similar)}?" if similar else "See --list."
                raise UsageError(f"no job matches `{pattern}`. {hint}")
            selected.update((job.name, job) for job in jobs)
        return list((selected or self.jobs).values())

    def steps_of(self, job: Job) -> Iterator[Job]:
        """Everything that `job` needs, prerequisites first. A step may be repeated."""
        for name in job.needs:
            yield from self.steps_of(self.steps[name])
            yield self.steps[name]

    def problems(self) -> Iterator[str]:
        covered: set[pathlib.Path] = set()
        for job in self.jobs.values():
            covered.update(path for pattern in job.files for path in self.root.glob(pattern))
            if job.files and not any(any(self.root.glob(pattern)) for pattern in job.files):
                yield f"{job.name}: its test files do not exist: {', '.join(job.files)}"
            yield from (f"{job.name}: the path {path} does not exist"
                        for path in job.paths if not any(self.root.glob(path)))
            yield from (f"{job.name}: leaves tests to {other}, which is not another job"
                        for other in job.leaves.values()
                        if other not in self.jobs or other == job.name)
        tests = {path for pattern in TEST_FILES for path in self.root.glob(pattern)}
        for path in sorted(tests - covered):
            yield f"no job runs {path.relative_to(self.root)}. Add an entry with its paths"

    def _matches(self, job: Job, pattern: str) -> bool:
        if pattern.endswith((".py", ".cc", ".toml")):
            return any(path.match(pattern) for each in job.files for path in self.root.glob(each))
        if pattern == "required":
            return job.tier in MANDATORY_TIERS
        if pattern == "seeded":
            return job.seeded
        return fnmatch.fnmatchcase(job.name, pattern) or pattern in (job.kind, job.tier)

    def _add_jobs(self, tier: str, kind: str, defaults: dict[str, Any] | None,
                  entries: dict[str, Any]) -> None:
        if defaults is None:
            raise ManifestError(f"[{tier}.{kind}] has no table [kinds.{kind}]")
        needs = self.settings.get("needs", {}).get(tier, [])
        defaults = defaults | {"needs": defaults.get("needs", []) + needs}
        for key, entry in entries.items():
            name = f"{kind}/{key}"
            if name in self.jobs or not isinstance(entry, dict):
                raise ManifestError(f"{name} must be one table in one tier")
            seconds, cpu = self._times.get(name, times.UNKNOWN)
            job = create_job(name, defaults, entry | {"tier": tier})
            self.jobs[name] = dataclasses.replace(job, seconds=seconds, cpu=cpu)

    def _add_steps(self, job: Job, templates: dict[str, Any], dependents: str = "") -> None:
        for name in job.needs:
            template = templates.get(name.partition("/")[0])
            if template is None or "lane" not in template:
                raise ManifestError(f"{job.name} needs {name}, which is not a step with a lane")
            if name in dependents.split():
                raise ManifestError(f"the step {name} needs itself")
            self.steps[name] = create_job(name, template, {})
            self._add_steps(self.steps[name], templates, f"{dependents} {name}")

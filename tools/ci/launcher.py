"""Starts the process of a job, with its environment, log and report directory."""
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import time

from ci import privileges
from ci.manifest import Job, UsageError
from ci.verdict import Judge, Result

SUPERVISOR = pathlib.Path(__file__).with_name("supervisor.py")
# Debian's packages only. A newer client in /usr/local or ~ would hide failures that users get.
SYSTEM_PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
# These come from the caller's PATH: Debian has no micromamba, and older versions of the rest.
BORROWED_PROGRAMS = ("micromamba", "cmake", "node", "npm", "go", "gofmt", "java", "javac",
                     "keytool", "mvn", "cargo", "rustc")
# Left over in a shell, these would silently change what a job tests.
REMOVED_PREFIXES = ("PREDASTORE_", "GTEST_", "ASAN_", "LSAN_", "TSAN_", "UBSAN_", "PYTHON",
                    "VIRTUAL_ENV", "AWS_", "MINIO_", "TEST_STALLS")
KEPT_VARIABLES = ("PREDASTORE_KEEP", "PREDASTORE_THREADS", "PREDASTORE_RELEASE",
                  "PREDASTORE_SCREENSHOTS")


def unpack_program(release: str, target: pathlib.Path) -> str:
    archives = list(pathlib.Path(release).glob("predastore-*-linux-*.tar.gz"))
    if len(archives) != 1:
        raise UsageError(f"PREDASTORE_RELEASE: {release} must have one archive of scripts/release")
    shutil.rmtree(target, ignore_errors=True)
    target.mkdir()
    subprocess.run(["tar", "-xf", archives[0], "-C", target, "--strip-components=1"], check=True)
    return os.path.abspath(target / "bin/predastore")


def job_environment(directory: pathlib.Path, seed: int) -> dict[str, str]:
    borrowed = directory / "bin"
    shutil.rmtree(borrowed, ignore_errors=True)
    borrowed.mkdir(parents=True)
    for name in BORROWED_PROGRAMS:
        if program := shutil.which(name):
            (borrowed / name).symlink_to(os.path.abspath(program))
    inherited = {name: value for name, value in os.environ.items()
                 if name in KEPT_VARIABLES or not name.startswith(REMOVED_PREFIXES)}
    if release := inherited.get("PREDASTORE_RELEASE"):
        inherited["PREDASTORE_RELEASE"] = os.path.abspath(release)
        inherited["PREDASTORE_PROGRAM"] = unpack_program(release, directory / "released")
    # For tools/default_python. A job's python3 is Debian's, which has Debian's boto3.
    inherited.setdefault("DEFAULT_PYTHON", shutil.which("python3") or sys.executable)
    return inherited | {"PATH": f"{borrowed}:{SYSTEM_PATH}", "TEST_SEED": str(seed),
                        "PYTHONUNBUFFERED": "1", "PYTHONDONTWRITEBYTECODE": "1"}


def without_user_settings(environment: dict[str, str], home: pathlib.Path) -> dict[str, str]:
    """A basic job needs no proxy, and must neither read nor change the user's configuration."""
    kept = {name: value for name, value in environment.items()
            if not name.startswith("XDG_") and not name.lower().endswith("_proxy")}
    return kept | {"HOME": str(home)}


class Launcher:
    def __init__(self, root: pathlib.Path, directory: pathlib.Path, seed: int,
                 stalled_tiers: tuple[str, ...]) -> None:
        self.root, self.directory = root, directory
        self.environment = job_environment(directory, seed)
        self.judge = Judge(root)
        self.seed, self.stalled_tiers = seed, stalled_tiers

    def log_of(self, name: str) -> pathlib.Path:
        return self.directory / name / "log"

    def first_log_of(self, name: str) -> pathlib.Path:
        return self.log_of(f"{name}.first")

    def keep_first_attempt(self, name: str) -> None:
        """Moves the logs of a failed job aside, because its retry deletes them."""
        kept = self.first_log_of(name).parent
        shutil.rmtree(kept, ignore_errors=True)
        self.log_of(name).parent.rename(kept)

    def run_on_terminal(self, step: Job) -> None:
        if subprocess.run(["bash", "-ec", step.command], cwd=self.root, env=self.environment,
                          check=False).returncode != 0:
            raise UsageError(f"`{step.command}` failed")

    def start(self, job: Job) -> "Process":
        log = self.log_of(job.name)
        shutil.rmtree(log.parent, ignore_errors=True)
        log.parent.mkdir(parents=True)
        reports = {"TEST_REPORTS": str(log.parent), "GTEST_OUTPUT": f"json:{log.parent}/",
                   "PREDASTORE_TEST_REPORT": str(log.parent / "e2e.json")}
        environment, command = self.environment | reports | job.env, ["bash", "-ec", job.command]
        if job.tier in self.stalled_tiers:
            environment["TEST_STALLS"] = f"{self.seed} {job.name}"
        if job.tier == "basic":
            environment = without_user_settings(environment, home=log.parent)
            command = privileges.without_privileges(command, log.parent)
        # Steps precede other background work, because jobs wait for them.
        niceness = 0 if not job.is_background else 19 if job.tier else 14
        with log.open("ab") as output:
            child = subprocess.Popen(
                [sys.executable, SUPERVISOR, str(niceness), *command],
                cwd=self.root, env=environment, start_new_session=True,
                stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT)
        return Process(job, child, log, self.judge)


class Process:
    def __init__(self, job: Job, child: subprocess.Popen[bytes], log: pathlib.Path,
                 judge: Judge) -> None:
        self.job, self.child, self.log, self.judge = job, child, log, judge
        self.start = time.monotonic()
        self.stopped_as: Result | None = None

    def stop(self, result: Result) -> None:
        """Ends the job with `result`, unless it has already finished by itself."""
        if self.stopped_as is None:
            self.stopped_as = result
            os.kill(self.child.pid, signal.SIGTERM)

    def poll(self) -> Result | None:
        pid, status, usage = os.wait4(self.child.pid, os.WNOHANG)
        if pid == 0:
            return None
        code = self.child.returncode = os.waitstatus_to_exitcode(status)
        was_stopped = code in (128 + signal.SIGTERM, -signal.SIGTERM)
        result = (self.stopped_as if self.stopped_as and was_stopped
                  else self.judge.judge(self.job, code, self.log.parent))
        result.seconds, result.cpu = time.monotonic() - self.start, usage.ru_utime + usage.ru_stime
        with self.log.open("ab") as log:
            for report in sorted(self.log.parent.glob("sanitizer.*")):
                log.write(report.read_bytes())
        return result

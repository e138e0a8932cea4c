#!/usr/bin/env python3
"""Shows that the basic and required tiers detect serious faults.

Puts each fault into a clone of HEAD below build/, and expects a job to fail with it.

  tools/inject_faults.py [--check | FAULT...]     --check only verifies that the faults still apply
"""
import dataclasses
import pathlib
import re
import shutil
import subprocess
import sys

from ci.manifest import MANDATORY_TIERS, Manifest

ROOT = pathlib.Path(__file__).resolve().parent.parent
CLONE = ROOT / "build" / "faults"


@dataclasses.dataclass
class Fault:
    file: str
    before: str
    after: str
    job: str
    evidence: str  # a pattern in the job's log, so that an unrelated failure does not count


FAULTS = {
    "lost_shards": Fault(
        "src/storage/repair/maintenance/audit.cc",
        "scan_(env.clock, options_.self,",
        "scan_(env.clock, NodeId{},", "e2e/reconcile",
        r"outcomes.Unreadable|damaged beyond repair|Error: \d{1,2} != \d{3} : stored shards"),
    "removed_system_call": Fault(
        "src/common/env/posix_files.cc", "::fdatasync(file.writer()) != 0", "file.writer() < 0",
        "unit/env", "FAILED  ] Posix/PowerCut.a_synced_write_survives/threads"),
    "removed_shard_sync": Fault(
        "src/storage/shard/store/drive_group.cc", "bytes, is_at_once,", "bytes, false,",
        "simulator/crashes", "FAILED commit .*: seed "),
    "stale_read": Fault(
        "src/metadata/meta/service/query_client.cc",
        "  if (!is_leader) {\n    if (now < local_again_at_)",
        "  if (!is_leader) co_return Result<void>{};\n"
        "  if (!is_leader) {\n    if (now < local_again_at_)",
        "simulator/crashes", "a read of .* ended with NotFound|no order explains"),
    "double_free": Fault(
        "src/api/s3/logging/access_log.cc", "  put.body = &body;\n",
        "  put.body = &body;\n  std::destroy_at(&batch.text);\n",
        "checked/each_operation", "ERROR: AddressSanitizer"),
}
BASIC_FAULTS = {"lost_shards", "removed_shard_sync", "stale_read"}


def create_clone() -> None:
    shutil.rmtree(CLONE, ignore_errors=True)
    subprocess.run(["git", "clone", "--quiet", "--shared", ROOT, CLONE], check=True)
    (CLONE / "build").mkdir()
    for installed in ("build/venv", "build/venv-debian", "build/conda", "console/node_modules"):
        if (ROOT / installed).exists():
            (CLONE / installed).symlink_to(ROOT / installed)


def is_detected(fault: Fault) -> bool:
    path, log = CLONE / fault.file, CLONE / "build/jobs/test" / fault.job / "log"
    original = path.read_text()
    log.unlink(missing_ok=True)
    try:
        path.write_text(original.replace(fault.before, fault.after))
        done = subprocess.run([CLONE / "scripts/test", fault.job], check=False)
    finally:
        path.write_text(original)
    return (done.returncode == 1 and log.exists()
            and re.search(fault.evidence, log.read_text(errors="replace")) is not None)


def check_faults() -> None:
    manifest = Manifest(ROOT)
    for name, fault in FAULTS.items():
        tiers = ("basic",) if name in BASIC_FAULTS else MANDATORY_TIERS
        if fault.job not in {job.name for job in manifest.tier(*tiers)}:
            sys.exit(f"inject_faults: {name}: {fault.job} is not a {' or '.join(tiers)} job")
        if (ROOT / fault.file).read_text().count(fault.before) != 1:
            sys.exit(f"inject_faults: {name}: {fault.file} has changed. Adapt the fault")


def main(names: list[str]) -> int:
    check_faults()
    if names == ["--check"]:
        return 0
    if not set(names) <= FAULTS.keys():
        sys.exit(f"usage: tools/inject_faults.py [--check | {' | '.join(FAULTS)}]...")
    create_clone()
    results = {name: is_detected(FAULTS[name]) for name in names or FAULTS}
    for name, detected in results.items():
        verdict = "detected" if detected else "MISSED"
        print(f"inject_faults: {name}: {verdict} by {FAULTS[name].job}")
    return 0 if all(results.values()) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

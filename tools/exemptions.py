"""Selects the files that a check applies to. Files that predate a check are exempt from it."""
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent


def project_files(*patterns: str) -> set[str]:
    """Tracked and new files, relative to the root of the repository."""
    command = ["git", "ls-files", "--cached", "--others", "--exclude-standard", *patterns]
    names = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True).stdout
    return {name for name in names.splitlines() if (ROOT / name).is_file()}


def exempt_files(list_name: str) -> set[str]:
    """Reads an exemption list of tools/, and exits if it names a file that does not exist."""
    lines = (ROOT / "tools" / list_name).read_text().splitlines()
    names = {line for line in lines if line and not line.startswith("#")}
    if missing := sorted(name for name in names if not (ROOT / name).is_file()):
        sys.exit(f"tools/{list_name} lists files that do not exist: {', '.join(missing)}. "
                 "Update the lines of moved files, and remove those of deleted files.")
    return names

"""Limits the drives of a cluster, and fills them to a share of that size."""
import re

from harness import MIB
from operator_lab.installation import is_healthy

# The watermarks are 85 % and 95 % of this, as on a drive that is large beside its fixed reserve.
DRIVE_BYTES = 32 * MIB
CAPACITY = 64 * MIB + DRIVE_BYTES * 95 // 100


def fullest_share(site):
    """Of the drives that the first running machine can reach."""
    status = site.wait_until(lambda status: status.get("complete"), is_noted=False)
    drives = [drive for node in status["nodes"] for drive in node.get("drives", [])]
    return max(drive["used_bytes"] for drive in drives) / DRIVE_BYTES


def fill(site, share):
    """Drives that are added later have no limit."""
    site.wait_until(is_healthy)
    site.note(f"fill the drives to {share:.0%}")
    for machine in site.machines:
        machine.stop()
        text, count = re.subn(r"(?m)^\[\[drive]]\n", rf"\g<0>capacity = {CAPACITY}\n",
                              machine.config.read_text())
        if count == 0:
            text = text.replace("[storage]\n", f"[storage]\ndrive_capacity_bytes = {CAPACITY}\n")
        machine.config.write_text(text)
    for machine in site.machines:
        machine.spawn()
    site.wait_until(is_healthy)
    while (missing := share - fullest_share(site)) > 0:
        site.add_objects(count=int(missing * DRIVE_BYTES) // MIB + 1, size=MIB)

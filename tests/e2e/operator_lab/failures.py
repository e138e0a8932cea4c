"""Failures. Each strikes as soon as any node's `status` permits it, reads every object, and then
repairs the hardware as the runbooks describe. None waits for the cluster to heal, so the next
failure tests the first claim that follows.

Where possible, objects are read while the damaged machine is down. A read after its restart would
report the missing shards, and hide that the cluster has not noticed them itself.
"""
import shutil

from disks import Disk
from operator_lab.installation import any_drive_may_be_erased, any_drive_may_fail, any_node_may_fail
from operator_lab.maintenance import start_or_change_nothing


def possible(site, machine):
    steps = [wipe_drive, roll_back_drive, unmount_drive, replace_drive]
    if len(site.machines) > 1:
        steps.append(kill_node)
        if machine.home:  # Otherwise the node's identity is on the disks.
            steps.append(wipe_node)
    return steps


def kill_node(site, machine, _point):
    _power_off(site, machine, any_node_may_fail, f"kill {machine}")
    site.write()
    _test_remaining_claim(site, machine)
    machine.start()


def wipe_node(site, machine, _point):
    _power_off(site, machine, any_node_may_fail, f"wipe all disks of {machine}")
    for point in machine.points:
        machine.exchange(point, Disk(site.root)).discard()
    machine.start()


def wipe_drive(site, machine, point):
    is_verified = _power_off(site, machine, any_drive_may_be_erased, f"wipe {point}")
    machine.exchange(point, Disk(site.root)).discard()
    machine.start()
    if not is_verified:
        site.verify()


def roll_back_drive(site, machine, point):
    site.note(f"take a snapshot of {point}")
    with machine.frozen():
        snapshot = Disk(site.root, copy_of=point)
    site.write()
    claim = any_node_may_fail if len(site.machines) > 1 else any_drive_may_fail
    is_verified = _power_off(site, machine, claim, f"roll back {point}")
    machine.exchange(point, snapshot).discard()
    if is_verified:  # The runbook forbids restoring the replica of one voter among several.
        for replica in list(point.rglob("meta")):
            shutil.rmtree(replica)
    machine.start()
    if not is_verified:
        site.verify()


def unmount_drive(site, machine, point):
    """Boots once without a disk. What the server writes beneath the mount point is hidden later."""
    _power_off(site, machine, any_drive_may_fail, f"boot without {point}")
    disk = machine.detach(point)
    _run_degraded(site, machine, point)
    if machine.is_started and machine is not site.machines[0] and len(site.machines) >= 3:
        _wait_for_other_voters(site, machine)
    site.note(f"  boot with {point}")
    machine.kill()
    machine.attach(point, disk)
    machine.start()


def replace_drive(site, machine, point):
    """Runs with a broken disk, then replaces it: online, unless it held the data directory."""
    is_plain = point in machine.plain_drives()
    _power_off(site, machine, any_drive_may_fail, f"break {point}")
    machine.exchange(point, Disk(site.root, is_broken=True)).discard()
    _run_degraded(site, machine, point)
    if not is_plain:
        machine.kill()
    machine.exchange(point, Disk(site.root)).discard()
    if machine.is_started:
        site.note(f"  drive replace {point}")
        site.administer(machine, "drive", "replace", point)
    else:
        site.note(f"  boot with a new disk at {point}")
        machine.start()


def _power_off(site, machine, claim, step):
    """Waits for the claim and kills the server. If the cluster claims to tolerate that as well,
    verifies all objects and returns True."""
    status = site.wait_until(claim)
    site.note(step)
    machine.kill()
    if not any_node_may_fail(status):
        return False
    site.verify()
    return True


def _wait_for_other_voters(site, machine):
    """Hiding a replica is another failure. A growing cluster has a moment with only two voters."""
    def two_others_vote(status):
        voters = {node["name"] for node in status.get("nodes", []) if node.get("voter")}
        is_known = status.get("complete") and status.get("state") != "unavailable"
        return is_known and len(voters - {str(machine)}) >= 2

    site.wait_until(two_others_vote)


def _run_degraded(site, machine, point):
    if len(site.machines) > 1:  # The node may stay down if the others can serve everything.
        start_or_change_nothing(site, machine)
    else:
        machine.start()
    site.write()
    _test_remaining_claim(site, machine, point)
    site.verify()


def _test_remaining_claim(site, damaged, lost_point=None):
    """If `status` permits a second failure during the first, applies one temporarily."""
    status = site.find_status(any_drive_may_fail)
    if not status:
        return
    machine = next((other for other in site.running() if other is not damaged), damaged)
    machine.kill()
    if any_node_may_fail(status):
        site.note(f"  also kill {machine}")
        site.verify()
    else:
        point = next(point for point in machine.points if point != lost_point)
        site.note(f"  also disconnect {point}")
        disk = machine.exchange(point, Disk(site.root, is_broken=True))
        machine.try_start()
        if not site.running():
            raise AssertionError(f"{machine} failed to start without {point}")
        site.verify()
        machine.kill()
        machine.exchange(point, disk).discard()
    machine.start()

"""Planned changes. None of them may cost data, whatever `status` reports."""
import json

import harness
from joined_cluster import AUTOMATIC_NODES
from operator_lab.installation import MACHINES_MAX, any_node_may_fail

SHARDS_PER_CHUNK = 3


def possible(site, machine):
    if site.hard_disks:
        return [add_drive, add_hard_disk, swap_drives]
    steps = [add_drive]
    if len(machine.points) > 1:
        steps.append(swap_drives)
    # A machine that started with several drives may still hold all shards of a chunk.
    is_first = machine is site.machines[0]
    if len(machine.points) > (SHARDS_PER_CHUNK if is_first else 1):
        steps += [remove_drive] * 2  # Weighted, because it is rarely possible.
    if len(site.machines) < MACHINES_MAX:
        steps.append(add_nodes)
    return steps


def add_drive(site, machine, *options):
    point = machine.add_disk()
    site.note(" ".join([f"drive add {point}", *options]))
    site.administer(machine, "drive", "add", point, *options)


def add_hard_disk(site, machine):
    add_drive(site, machine, "--pool", "hdd")
    site.hard_disks += 1


def remove_drive(site, machine):
    point = site.random.choice(machine.plain_drives())
    site.note(f"drive remove {point}")
    done = site.administer(machine, "drive", "remove", point, check=False)
    if done.returncode == 0:
        machine.points.remove(point)
        machine.detach(point).discard()
    # The drive with the active copy cannot be removed online, and the others may be too full.
    elif "metadata" in done.stderr or "space" in done.stderr:
        site.note(f"  rejected: {done.stderr.strip()}")
    else:
        raise AssertionError(f"failed to remove drive {point}: {done.stderr}")


def swap_drives(site, machine):
    """The server must either run with swapped disks, or exit without changing any of them."""
    first, second = site.random.sample(machine.points, 2)

    def swap():
        machine.attach(first, machine.exchange(second, machine.detach(first)))

    site.note(f"swap {first} and {second}")
    machine.stop()
    swap()
    if not start_or_change_nothing(site, machine):
        swap()
        machine.start()


def add_nodes(site, _machine):
    """Grows one machine to three, or adds a further one to the ring."""
    if len(site.machines) < AUTOMATIC_NODES:
        while len(site.machines) < AUTOMATIC_NODES:
            site.join_machine()
        return
    site.wait_until(any_node_may_fail)
    first, added = site.machines[0], site.join_machine()
    harness.wait_for(f"{added} is up",
                     lambda: site.status(first).get("nodes_up") == len(site.machines), 60)
    site.note(f"ring assign {added}")
    plan = json.loads(site.administer(first, "ring", "assign", added, "--output", "json").stdout)
    site.administer(first, "ring", "apply", "--sum", plan["staged"]["sum"])


def start_or_change_nothing(site, machine):
    """Returns whether the server started. A refused start must leave all files as they were."""
    def files():
        return {(str(file), file.stat().st_size, file.stat().st_mtime_ns)
                for point in machine.points for file in point.rglob("*") if file.is_file()}

    before = files()
    if machine.try_start():
        return True
    site.note(f"  {machine} refused to start")
    if changed := sorted({name for name, _, _ in before ^ files()}):
        raise AssertionError(f"the refused start of {machine} changed {changed}")
    return False

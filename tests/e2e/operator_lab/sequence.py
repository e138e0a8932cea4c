"""Derives a cluster and a sequence of steps from a seed, and runs them."""
import collections
import contextlib
import random

import harness
from operator_lab import builders, failures, fullness, maintenance
from operator_lab.installation import (
    Installation,
    any_drive_may_fail,
    any_node_may_fail,
    is_healthy,
)

ROUNDS = 4
MAINTENANCE_PROBABILITY = 0.5

Target = collections.namedtuple("Target", ["machine", "point"])


def run(seed):
    with contextlib.closing(Installation(seed)) as site:
        try:
            _apply_steps(site)
        except Exception as error:
            error.add_note("\n".join([
                f"Steps of seed {seed}:", *site.history, f"Logs and status: {site.save_logs()}",
                f"Repeat with PREDASTORE_OPERATOR_SEEDS={seed}..{seed}"]))
            raise
        harness.log("\n".join([f"seed {seed} passed:", *site.history]))


def _apply_steps(site):
    builders.ALL[site.seed % len(builders.ALL)](site)
    fullness.fill(site, random.Random(f"fullness {site.seed}").randint(10, 85) / 100)
    site.start_background_writes()
    target = None
    for index in range(ROUNDS):
        if site.random.random() < MAINTENANCE_PROBABILITY:
            site.wait_until(is_healthy)
            machine = _choose_target(site).machine
            site.random.choice(maintenance.possible(site, machine))(site, machine)
        site.write()
        if index == site.seed % ROUNDS:
            site.rotate_master_key()
        target = _choose_target(site, previous=target)
        site.random.choice(failures.possible(site, target.machine))(site, *target)
    # One more failure shows whether the last repair was complete.
    failures.wipe_drive(site, *_choose_target(site, previous=target))
    site.wait_until(any_node_may_fail if len(site.machines) > 1 else any_drive_may_fail)
    site.wait_until(is_healthy)
    site.verify()
    if site.hard_disks:
        drives = site.administer(site.machines[0], "drive", "ls").stdout
        assert drives.split().count("hdd") == site.hard_disks, f"a label has changed:\n{drives}"


def _choose_target(site, previous=None):
    """Avoids the previous failure domain: failing it again would hide an incomplete repair."""
    targets = [Target(machine, point) for machine in site.machines for point in machine.points]
    if previous and len(site.machines) > 1:
        targets = [target for target in targets if target.machine is not previous.machine]
    return site.random.choice([target for target in targets if target != previous])

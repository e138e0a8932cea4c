"""Support for tests of `meta restore --from-drives`."""

import pathlib
import shutil
import subprocess
import time
from collections.abc import Callable
from typing import Any

import harness
from declared_server import kill


def wait_for_recovery_point(status: Callable[[], dict[str, Any]]) -> dict[str, Any]:
    """Waits until `status` claims that the drives have every change made so far."""
    now_ms = time.time() * 1000

    def reached() -> dict[str, Any] | None:
        journal = status().get("journal", {})
        return journal if journal.get("recovery_point_ms", 0) > now_ms else None

    return harness.wait_for("the recovery point passes the last change", reached, 120)


def lose_metadata(cluster: harness.Cluster) -> None:
    for number in range(1, cluster.nodes + 1):
        if cluster.is_running(number):
            cluster.kill(number)
        shutil.rmtree(cluster.dir / f"n{number}/data/meta")


def run_restore(config: pathlib.Path, *words: object) -> subprocess.CompletedProcess[str]:
    """Both output streams are in `stdout`."""
    command = [harness.BINARY, "meta", "restore", "--from-drives", "--config", config, *words]
    done = subprocess.run(
        list(map(str, command)),
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=300,
        check=False,
    )
    harness.log(f"meta restore {' '.join(map(str, words))}:\n{done.stdout}")
    return done


def restore_cluster(cluster: harness.Cluster) -> None:
    restore_on_first_node(cluster)
    cluster.start_all()
    cluster.wait_healthy()


def restore_on_first_node(cluster: harness.Cluster) -> None:
    """The other nodes run only for the duration of the restore."""
    waiting = [
        subprocess.Popen(
            [harness.BINARY, "server", "--config", cluster.config(number)]
            + ["--log-file", cluster.log_file(number)]
        )
        for number in range(2, cluster.nodes + 1)
    ]

    def is_restored() -> bool:
        done = run_restore(cluster.config(1), "--yes")
        assert done.returncode == 0 or "failed to reach" in done.stdout, done.stdout
        return done.returncode == 0

    try:
        cluster.expect_log("meta restore --from-drives", 2)
        harness.wait_for("the restore reaches all nodes", is_restored, 120)
    finally:
        for process in waiting:
            kill(process)

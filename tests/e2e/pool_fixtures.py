"""Installations with two pools, and the pools in which the shards of an object really are."""

import json
import pathlib
import re
import ssl

import harness
import openapi
from joined_cluster import JoinedCluster
from observe import Observer
from one_server import OneServerTest

FAST_EPOCHS = "\n[epochs]\nwrite_epoch_seconds = 1\n"  # Drains wait for write epochs.


def label_of(drive: pathlib.Path) -> str:
    found = re.search(r"(?m)^pool (.+)$", (drive / "drive.id").read_text())
    return found[1] if found else "default"


def wait_for_pools(observer: Observer, **drives: int) -> None:
    """Until the rings have exactly these pools and numbers of drives."""
    observer.wait_for_report(
        "pool ls", lambda found: {each["name"]: each["drives"] for each in found["pools"]} == drives
    )


def shard_pools(homes: dict[str, pathlib.Path], s3_port: int, bucket: str, key: str) -> set[str]:
    """The labels on the drives that hold the object, and the state of each shard that none holds.

    `homes` has the directory of each node. `s3_port` is that of n1."""
    context = ssl.create_default_context(cafile=homes["n1"] / "ca.pem")
    context.load_cert_chain(homes["n1"] / "operator.pem", homes["n1"] / "operator.key")
    client = openapi.Client(s3_port - harness.ADMIN_BELOW, context)
    status, text = client.ask("POST", f"/v1/buckets/{bucket}/placement", {"key": key})
    if status != 200:
        return {text}
    found = set()
    for shard in (each for chunk in json.loads(text)["chunks"] for each in chunk["shards"]):
        if shard["state"] == "ok" and "drive" in shard:
            home = homes[shard["node"]]
            is_counted = shard["drive"].startswith("drives/")  # It has no [[drive]] section.
            found.add(label_of((home / "data" if is_counted else home) / shard["drive"]))
        elif shard["state"] != "empty":
            found.add(shard["state"])
    return found


class PooledMachineTest(OneServerTest):
    """`data`, `ssd2` and `ssd3` are in the default pool, and `hdd1` to `hdd3` in the pool hdd."""

    def start_pools(self) -> None:
        self.start("ssd2", "ssd3", "--pool", "hdd=hdd{1...3}")
        wait_for_pools(self, default=3, hdd=3)

    def pools_of(self, bucket: str, key: str) -> set[str]:
        return shard_pools({"n1": self.config.parent}, self.port, bucket, key)


class PooledCluster(JoinedCluster):
    """Every node has a drive in the default pool. The first three also have one in the pool ssd."""

    def ssd(self, number: int) -> pathlib.Path:
        return self.base / f"ssd{number}"

    def drive_options(self, number: int) -> list[str]:
        return ["--pool", f"ssd={self.ssd(number)}"] if number <= 3 else []

    def pools_of(self, bucket: str, key: str) -> set[str]:
        homes = {f"n{number}": self.config(number).parent for number in range(1, self.nodes + 1)}
        return shard_pools(homes, self.s3_port, bucket, key)

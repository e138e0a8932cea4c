"""The machines of one cluster, the operator's commands, and what `status` claims about them."""
import contextlib
import functools
import http.client
import json
import os
import pathlib
import random
import shutil
import ssl
import subprocess
import tempfile
import time
import tomllib

import disks
import harness
from joined_cluster import address_options
from operator_lab.machine import Machine
from operator_lab.workload import Workload

MACHINES_MAX = 4
RECOVERY_SECONDS = 150


def any_node_may_fail(status):
    return status.get("failures_left", 0) > 0


def any_drive_may_fail(status):
    """Only the text names the drives that `drive_failures_left` excludes."""
    return status.get("drive_failures_left", 0) > 0 and " but " not in status["may_fail"]


def any_drive_may_be_erased(status):
    """A node starts with an empty data directory, and serves the shards on its other drives."""
    return any_drive_may_fail(status) or "with the data directory" in status.get("may_fail", "")


def is_healthy(status):
    return status.get("state") == "healthy"


class Installation:
    def __init__(self, seed, new_disk=disks.Disk):
        harness.enter_ethernet()
        disks.enter_mount_namespace()
        self.seed, self.random = seed, random.Random(seed)
        self.root = pathlib.Path(tempfile.mkdtemp(prefix="predastore-operator-")).resolve()
        disks.mount_tmpfs(self.root)  # The system disk.
        self.new_disk = functools.partial(new_disk, self.root)
        self.machines, self.history = [], []
        self.hard_disks = 0  # The number of drives in the pool hdd.
        self.s3_port = harness.free_s3_port(MACHINES_MAX)
        # Migrations and drive removals wait for write epochs, which last a minute by default.
        self.settings = ("\n[epochs]\nwrite_epoch_seconds = 1\n"
                         f"[server]\nthreads = {self.random.choice([1, 4])}\n")
        self._keys = self.root / "keys"
        self._started_at = time.monotonic()
        self._tls = self._workload = None

    def note(self, step):
        elapsed = time.monotonic() - self._started_at
        self.history.append(f"{elapsed:6.1f} s  {step}".replace(f"{self.root}/", ""))

    def new_machine(self, has_home=True):
        name = f"n{len(self.machines) + 1}"
        home = self.root / "etc" / name if has_home else None
        port = self.s3_port + len(self.machines)
        self.machines.append(Machine(self.root, name, port, home, self.new_disk))
        return self.machines[-1]

    def running(self):
        return [machine for machine in self.machines if machine.is_started]

    def connect(self, directory):
        """Keeps a copy of the new cluster's keys from `directory`, and stores the first objects.
        All later objects are encrypted."""
        self._keys.mkdir()
        for file in [*directory.glob("*.pem"), *directory.glob("*.key")]:
            shutil.copy(file, self._keys)
        self._tls = ssl.create_default_context(cafile=self._keys / "ca.pem")
        self._tls.load_cert_chain(self._keys / "operator.pem", self._keys / "operator.key")
        key = tomllib.loads((directory / "root_key.toml").read_text())
        self._workload = Workload(self.seed, {
            "AWS_ACCESS_KEY_ID": key["access_key_id"], "AWS_DEFAULT_REGION": "us-east-1",
            "AWS_SECRET_ACCESS_KEY": key["secret_access_key"]})
        self.wait_until(is_healthy)
        self._workload.create_bucket(self.machines[0])
        self.write()
        self.administer(self.machines[0], "cluster", "set", "--encryption", "on")
        self._workload.expects_encryption = True

    def rotate_master_key(self):
        """Later failures then need a key that the cluster has only just created."""
        self.wait_until(is_healthy)
        self.note("kms rotate")
        self.administer(self.machines[0], "kms", "rotate")

    def write(self):
        self._workload.write(self._gateway())

    def add_objects(self, count, size):
        self._workload.add_objects(self._gateway(), count, size)

    def start_background_writes(self):
        self._workload.start_background_writes(self.running)

    def verify(self):
        self._workload.verify(self._gateway())

    def run(self, *words, check=True, env=None):
        command = [str(word) for word in (harness.BINARY, *words)]
        done = subprocess.run(command, capture_output=True, text=True, check=False, env=env,
                              timeout=RECOVERY_SECONDS)
        if check and done.returncode != 0:
            raise AssertionError(
                f"{' '.join(command)}: exit {done.returncode}\n{done.stdout}{done.stderr}")
        return done

    def administer(self, machine, *words, check=True):
        env = {**os.environ, "PREDASTORE_OPERATOR": str(self._keys / "operator.pem")}
        return self.run(*words, "--config", machine.config, check=check, env=env)

    def join_machine(self):
        machine, token = self.new_machine(), self.root / "token"
        self.note(f"node join {machine}")
        self.administer(self.machines[0], "node", "token", machine, "--ca", self._keys,
                        *address_options(machine.s3_port), "--out", token)
        self.run("node", "join", "--token", token, "--data", machine.home)
        self.commission(machine)
        return machine

    def commission(self, machine):
        machine.move_data_to_disk()
        machine.configure(self.settings)
        machine.start()

    def status(self, machine):
        """What `predastore status` shows on `machine`, without the cost of a process per poll."""
        machine.check_alive()
        connection = http.client.HTTPSConnection(
            "127.0.0.1", machine.s3_port - harness.ADMIN_BELOW, context=self._tls, timeout=30)
        try:
            with contextlib.closing(connection):
                connection.request("GET", "/v1/status")
                return json.load(connection.getresponse())
        except (OSError, http.client.HTTPException) as error:
            return {"error": repr(error)}

    def find_status(self, claim, is_noted=True):
        """Returns the status of the first node that makes the claim: no node may overstate."""
        for machine in self.running():
            status = self.status(machine)
            if claim(status):
                if is_noted:
                    self.note(f"  status of {machine}: {status['state']}, "
                              f"may fail: {status['may_fail']}")
                return status
        return None

    def wait_until(self, claim, is_noted=True):
        return harness.wait_for(f"status: {claim.__name__}",
                                lambda: self.find_status(claim, is_noted), RECOVERY_SECONDS)

    def save_logs(self):
        kept = harness.KEPT_LOGS / f"seed-{self.seed}-{self.root.name}"
        kept.mkdir(parents=True)
        for machine in self.machines:
            with contextlib.suppress(OSError, AssertionError):
                shutil.copy(machine.log_file, kept)
                (kept / f"{machine}.json").write_text(json.dumps(self.status(machine), indent=1))
        return kept

    def close(self):
        for machine in self.machines:
            machine.kill()
        if self._workload:
            self._workload.stop()
        disks.unmount(self.root)
        self.root.rmdir()

    def _gateway(self):
        # Does not draw from self.random: the number of requests depends on timing.
        running = self.running()
        return running[len(self.history) % len(running)]

"""Hosts with a network of their own on this machine, a cluster on them, and what breaks between hosts. Needs root.

Each host is a network namespace, with a cable to a bridge in the namespace of the test. What runs on a host is ended, and with it the
namespace, when the test ends. Nothing of it is visible outside.
"""
import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import time

import harness
from observe import Observer

S3, CLUSTER, ADMIN = 9000, 7700, 7800


def ip(*words):
    subprocess.run(["ip", *map(str, words)], check=True)


class Network:
    def __init__(self, count):
        harness.enter_ethernet()
        self.count = count
        self.disconnected = set()
        self.holders, self.programs, self.wires = [], [], []
        self.addresses = {i: f"10.77.0.{i}" for i in range(1, count + 1)}
        ip("link", "add", "switch", "mtu", 1500, "type", "bridge", "mcast_snooping", 0)
        ip("link", "set", "switch", "up")
        ip("address", "add", "10.77.0.254/24", "dev", "switch")
        for i in range(1, count + 1):
            holder = subprocess.Popen(["unshare", "--net", "setpriv", "--pdeathsig", "KILL", "sleep", "infinity"],
                                      stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            self.holders.append(holder)
            own = os.readlink("/proc/self/ns/net")
            harness.wait_for("a namespace", lambda pid=holder.pid: os.readlink(f"/proc/{pid}/ns/net") != own, 10)
            ip("link", "add", f"cable{i}", "mtu", 1500, "type", "veth", "peer", "name", "eth0", "address", self.mac(i), "netns", holder.pid)
            ip("link", "set", f"cable{i}", "master", "switch", "up")
            self.on(i, "ip", "link", "set", "lo", "up")
            # Packets leave the host as they would on a wire: none larger than the MTU.
            self.on(i, "ethtool", "-K", "eth0", "tso", "off", "tx-udp-segmentation", "off")
            self.on(i, "ip", "link", "set", "eth0", "up")
            self.on(i, "ip", "address", "add", f"{self.addresses[i]}/24", "dev", "eth0")

    @staticmethod
    def mac(i):
        return f"02:77:00:00:00:{i:02x}"

    def command(self, i, *words):
        return ["nsenter", f"--net=/proc/{self.holders[i - 1].pid}/ns/net", *map(str, words)]

    def on(self, i, *words):
        subprocess.run(self.command(i, *words), check=True, stdout=subprocess.DEVNULL)

    def pull_cable(self, i):
        ip("link", "set", f"cable{i}", "down")
        self.disconnected.add(i)

    def drop(self, sender, receiver):
        """What `sender` sends to `receiver` is lost; the other direction works."""
        self.on(receiver, "nft", f"add table inet cut; add chain inet cut in {{ type filter hook input priority 0; }}; "
                                 f"add rule inet cut in ether saddr {self.mac(sender)} drop")

    def narrow(self, i, payload):
        """Larger packets to and from a host vanish, and nobody is told."""
        subprocess.run(["nft", f"add table bridge narrow{i}; "
                               f"add chain bridge narrow{i} way {{ type filter hook forward priority 0; }}; "
                               f"add rule bridge narrow{i} way iifname cable{i} meta length > {payload} drop; "
                               f"add rule bridge narrow{i} way oifname cable{i} meta length > {payload} drop"], check=True)

    def heal(self):
        self.disconnected.clear()
        for i in range(1, self.count + 1):
            ip("link", "set", f"cable{i}", "up")
            self.on(i, "nft", "add table inet cut; delete table inet cut")
            subprocess.run(["nft", f"add table bridge narrow{i}; delete table bridge narrow{i}"], check=True)

    def slow(self, delay_ms, loss_percent):
        """Delays and loses what hosts send to each other, by programs (Debian's vde-switch and vde-wirefilter), since not every kernel
        has netem. A packet passes the cables of both hosts, so each has half of it."""
        for i in range(1, self.count + 1):
            place = pathlib.Path(tempfile.mkdtemp(prefix=f"predastore-wire{i}-"))
            self.wires.append(place)
            ip("tuntap", "add", f"near{i}", "mode", "tap")
            ip("tuntap", "add", f"far{i}", "mode", "tap")
            ip("link", "add", f"side{i}", "type", "bridge", "mcast_snooping", 0)
            with open(place / "log", "wb") as log:
                quiet = dict(stdout=log, stderr=log)
                # Not as a daemon: so it ends with this test, however that ends.
                self.programs.append(subprocess.Popen(["vde_switch", "--hub", "--tap", f"near{i}", "--sock", place / "hub"],
                                                      stdin=subprocess.PIPE, **quiet))
                harness.wait_for("the switch", (place / "hub" / "ctl").exists, 10)
                self.programs.append(subprocess.Popen(["wirefilter", "-v", f"{place}/hub:tap://far{i}", "-d", f"{delay_ms / 2}",
                                                       "-l", f"{loss_percent / 2}"], stdin=subprocess.PIPE, **quiet))
            ip("link", "set", f"near{i}", "master", f"side{i}", "up")
            ip("link", "set", f"far{i}", "master", "switch", "up")
            ip("link", "set", f"side{i}", "up")
            ip("link", "set", f"cable{i}", "master", f"side{i}")

    def quick(self):
        """No more delay or loss."""
        for program in self.programs:
            program.stdin.close()
            program.kill()
            program.wait()
        for i in range(1, self.count + 1 if self.programs else 1):
            ip("link", "set", f"cable{i}", "master", "switch")
            for name in (f"near{i}", f"far{i}", f"side{i}"):
                ip("link", "delete", name)
        for place in self.wires:
            shutil.rmtree(place, ignore_errors=True)
        self.programs, self.wires = [], []

    def change_address(self, i, address):
        self.on(i, "ip", "address", "del", f"{self.addresses[i]}/24", "dev", "eth0")
        self.on(i, "ip", "address", "add", f"{address}/24", "dev", "eth0")
        self.addresses[i] = address

    def close(self):
        self.quick()
        for holder in self.holders:
            holder.kill()
            holder.wait()
        subprocess.run(["ip", "link", "delete", "switch"], check=False)


class Cluster(Observer):
    """One node a host. Has what harness.Cluster.boto3 needs."""
    tls = False

    def __init__(self, network, settings="", binary=harness.BINARY):
        self.network, self.settings, self.binary = network, settings, binary
        self.base = pathlib.Path(tempfile.mkdtemp(prefix="predastore-hosts-"))
        self.servers = {}
        self.env = {"AWS_ACCESS_KEY_ID": "AKHOSTSHOSTSHOSTS123", "AWS_SECRET_ACCESS_KEY": "a long random text of the tests",
                    "AWS_DEFAULT_REGION": "us-east-1"}
        (self.base / "root_key.toml").write_text(f'access_key_id = "{self.env["AWS_ACCESS_KEY_ID"]}"\n'
                                                 f'secret_access_key = "{self.env["AWS_SECRET_ACCESS_KEY"]}"\n')
        (self.base / "root_key.toml").chmod(0o600)
        self.cluster_id = re.search(r"cluster id +(\w+)", self.run("cert", "init", "--dir", self.base / "ca").stdout)[1]
        self.ids = {}
        for i in network.addresses:
            issued = self.run("cert", "issue", "--dir", self.base / "ca", "--host", network.addresses[i], "--out", self.base / f"n{i}")
            self.ids[i] = re.search(r"node id +(\w+)", issued.stdout)[1]
        for i in network.addresses:
            self.write_config(i)
        for i in network.addresses:
            self.start(i)

    def run(self, *words, check=True, timeout=60):
        done = subprocess.run([str(self.binary), *map(str, words)], capture_output=True, text=True, timeout=timeout)
        if check and done.returncode != 0:
            raise AssertionError(f"predastore {' '.join(map(str, words))}: exit {done.returncode}\n{done.stdout}{done.stderr}")
        return done

    def write_config(self, i):
        """With the addresses of now."""
        text = f"""[cluster]
id = "{self.cluster_id}"
ca = "ca/ca.pem"
certificate = "n{i}.pem"
key = "n{i}.key"
[node]
id = "{self.ids[i]}"
name = "n{i}"
[listen]
s3 = "0.0.0.0:{S3}"
cluster = "0.0.0.0:{CLUSTER}"
admin = "0.0.0.0:{ADMIN}"
[storage]
data_dir = "data{i}"
[s3]
root_key_file = "root_key.toml"
{self.settings}
"""
        for j, address in self.network.addresses.items():
            text += (f'[[nodes]]\nid = "{self.ids[j]}"\nname = "n{j}"\ns3 = "{address}:{S3}"\ncluster = "{address}:{CLUSTER}"\n'
                     f'admin = "{address}:{ADMIN}"\n')
        self.config(i).write_text(text)

    def config(self, i):
        return self.base / f"n{i}.toml"

    def start(self, i):
        with open(self.base / f"n{i}.log", "ab") as out:
            self.servers[i] = subprocess.Popen(self.network.command(i, self.binary, "server", "--config", self.config(i)),
                                               stdin=subprocess.DEVNULL, stdout=out, stderr=out)

    def kill(self, i):
        self.servers[i].kill()
        self.servers[i].wait()

    def endpoint(self, i=1):
        return f"http://{self.network.addresses[i]}:{S3}"

    boto3 = harness.Cluster.boto3

    def run_admin(self, *words):
        return self.run(*words, "--config", self.config(1), check=False)

    def should_respond(self, name):
        i = int(name.removeprefix("n"))
        return self.servers[i].poll() is None and i not in self.network.disconnected

    def use_bulk_transport(self, transport: str) -> None:
        """Returns when every node has applied the setting."""
        self.run("cluster", "set", "--bulk-transport", transport, "--config", self.config(1))
        self.wait_for_status(lambda status: all(
            node.get("bulk_transport") == transport for node in status["nodes"]))

    def read_log(self, node=None):
        numbers = [node] if node else self.servers
        return "".join((self.base / f"n{i}.log").read_text(errors="replace") for i in numbers)

    def cpu_seconds(self, i):
        fields = pathlib.Path(f"/proc/{self.servers[i].pid}/stat").read_text().rsplit(") ", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def close(self, failed=False):
        for server in self.servers.values():
            with contextlib.suppress(ProcessLookupError):
                server.send_signal(signal.SIGTERM)
        end = time.monotonic() + 20
        for server in self.servers.values():
            try:
                server.wait(max(0.1, end - time.monotonic()))
            except subprocess.TimeoutExpired:
                server.kill()
                server.wait()
        if failed or os.environ.get("PREDASTORE_KEEP"):
            kept = harness.KEPT_LOGS / f"hosts-{self.base.name}"
            kept.mkdir(parents=True, exist_ok=True)
            for log in self.base.glob("*.log"):
                shutil.copy(log, kept)
            harness.log(f"logs of the servers: {kept}")
        shutil.rmtree(self.base, ignore_errors=True)

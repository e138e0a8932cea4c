"""Measure the limits of this machine, and then a three-node cluster relative to them.

The machine's own limits first (disk, MD5, TCP, nginx on tmpfs, the floor of a PUT), at this moment; then the cluster of real
processes with `predastore bench`. Results go to bench/results/ with machine and commit. Takes about 25 minutes; --quick takes 4.

    scripts/bench [--quick] [--dir DIR] [--skip-large-lists] [--tls] [--peer NAME=URL[,URL...]]... [--peers-only]

DIR (default: build) must be on the disk under test, with 5 % and 70 GiB free (--quick: 20).

--peer measures a running S3 server beside this one, with the same client and in turn: another store, or another build. Its keys come from
the environment: NAME_ACCESS_KEY_ID and NAME_SECRET_ACCESS_KEY (NAME in capitals), or else AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
For https, AWS_CA_BUNDLE names the authority. --tls lets this cluster serve HTTPS too. --peers-only leaves out everything else (5 minutes
a server):

    MINIO_ACCESS_KEY_ID=minioadmin MINIO_SECRET_ACCESS_KEY=minioadmin scripts/bench --peers-only --peer minio=http://127.0.0.1:9000
"""
import argparse
import collections
import datetime
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import threading
import time

from common import BINARY, BUILD, ROOT, machine
from common.demo import Demo, bench
from common.machine import run
from common.options import Parser
from common.report import (
    say,
)

BASELINE = BUILD / "bench_baseline"
KIB, MIB = 1 << 10, 1 << 20
SIZES = {"4KiB": 4 * KIB, "64KiB": 64 * KIB, "1MiB": MIB, "10MiB": 10 * MIB, "64MiB": 64 * MIB}
S3_PORT, NGINX_PORT = 21900, 21990
# What is compared with peers: (mode, size, concurrency, objects to read).
COMPARED = (("put", "64MiB", 8, 0), ("put", "1MiB", 16, 0), ("put", "4KiB", 64, 0),
            ("get", "64MiB", 8, 16), ("get", "1MiB", 16, 500), ("get", "4KiB", 64, 1000), ("list", "0", 8, 5000))


class Nginx:
    """nginx with its defaults for static files, its files on tmpfs: what a GET costs when there is no store behind it."""

    def __init__(self, base):
        self.base = pathlib.Path(tempfile.mkdtemp(prefix="predastore-bench-", dir="/dev/shm"))
        (self.base / "predastore-bench" / "bench").mkdir(parents=True)
        # The user of its workers must be able to read what it serves.
        for directory in (self.base, self.base / "predastore-bench", self.base / "predastore-bench" / "bench"):
            directory.chmod(0o755)
        config = pathlib.Path(base, "nginx.conf")
        config.write_text(f"""
            worker_processes auto; pid {base}/nginx.pid; error_log {base}/nginx.log;
            events {{ worker_connections 1024; }}
            http {{ access_log off; sendfile on; tcp_nopush on; keepalive_requests 1000000;
              client_body_temp_path {base}/t1; proxy_temp_path {base}/t2; fastcgi_temp_path {base}/t3; uwsgi_temp_path {base}/t4;
              scgi_temp_path {base}/t5;
              server {{ listen 127.0.0.1:{NGINX_PORT}; root {self.base}; }} }}""")
        program = shutil.which("nginx") or "/usr/sbin/nginx"
        self.process = subprocess.Popen([program, "-c", str(config), "-g", "daemon off;"])
        time.sleep(0.5)

    def objects(self, size, count):
        for number in range(count):
            path = self.base / "predastore-bench" / "bench" / f"{number:010}"
            path.write_bytes(os.urandom(min(size, MIB)) * max(size // MIB, 1))

    def close(self):
        self.process.terminate()
        self.process.wait()
        shutil.rmtree(self.base)


class Peer:
    """A running S3 server that this program did not start."""

    def __init__(self, text):
        self.name, _, urls = text.partition("=")
        if not re.fullmatch(r"[A-Za-z][A-Za-z0-9_-]*", self.name) or not urls.startswith(("http://", "https://")):
            raise argparse.ArgumentTypeError("--peer takes NAME=URL, with http:// or https://")
        self.where = ["--endpoint", urls]
        self.is_https = urls.startswith("https://")
        if self.is_https and os.environ.get("AWS_CA_BUNDLE"):
            self.where += ["--ca-file", os.environ["AWS_CA_BUNDLE"]]
        # Not as options: those can be read by everybody on this machine.
        self.environment = dict(os.environ)
        for key in ("ACCESS_KEY_ID", "SECRET_ACCESS_KEY"):
            value = os.environ.get(f"{self.name.upper().replace('-', '_')}_{key}") or os.environ.get(f"AWS_{key}")
            if not value:
                raise argparse.ArgumentTypeError(f"the keys of {self.name} are not in the environment (see --help)")
            self.environment[f"AWS_{key}"] = value

    def bench(self, mode, **options):
        return bench(mode, self.where, self.environment, **options)


class Cluster(Demo):
    name = "predastore"

    def __init__(self, directory, *options):
        self.peaks = {}  # MiB by load
        self.is_https = "--tls" in options
        super().__init__(directory, S3_PORT, *options)

    def thread_seconds(self):
        """CPU time by node and name of a thread. The one that the process began with runs the first event loop."""
        ticks = collections.Counter()
        for number, pid in enumerate(self.pids(), 1):
            for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
                try:
                    name, fields = (task / "stat").read_text().split("(", 1)[1].rsplit(")", 1)
                except FileNotFoundError:
                    continue  # it has ended
                fields = fields.split()
                ticks[f"n{number} {'main' if task.name == str(pid) else name}"] += int(fields[11]) + int(fields[12])
        return collections.Counter({name: count / os.sysconf("SC_CLK_TCK") for name, count in ticks.items()})

    def note_peak(self, load):
        """Keeps the most resident memory of any node since the last call, under the name of the load that it had."""
        self.peaks[load] = machine.memory_mib("VmHWM", *self.pids())
        for pid in self.pids():
            pathlib.Path(f"/proc/{pid}/clear_refs").write_text("5")  # begins anew

    def bench(self, mode, **options):
        before, threads_before = self.cpu_seconds(), self.thread_seconds()
        answer = super().bench(mode, **options)
        answer["cpu_s"] = self.cpu_seconds() - before
        answer["thread_s"] = self.thread_seconds() - threads_before
        return answer


class Report:
    def __init__(self):
        self.lines, self.raw = [], {}

    def add(self, line=""):
        self.lines.append(line)
        print(line, flush=True)

    def row(self, name, value, unit, ratio="", target=""):
        self.add(f"| {name} | {value:,.1f} {unit} | {ratio} | {target} |")


def one(answer, operation):
    return answer["operations"].get(operation, {"mib_per_s": 0, "requests_per_s": 0, "items_per_s": 0, "latency_ms": {"p99": 0, "p50": 0}})


def measure_nginx(base, seconds):
    figures = {}
    nginx = Nginx(base)
    try:
        for size, concurrency in (("4KiB", 64), ("64MiB", 8)):
            nginx.objects(SIZES[size], 8)
            answer = json.loads(run(BINARY, "bench", "get", "--endpoint", f"http://127.0.0.1:{NGINX_PORT}", "--access-key", "x", "--secret-key",
                                    "y", "--size", size, "--objects", 8, "--prepared", "--concurrency", concurrency, "--duration",
                                    f"{seconds}s", "--warm-up", "1s", "--output", "json"))
            figures[size] = one(answer, "get")
    finally:
        nginx.close()
    return figures


def matrix(report, cluster, seconds, concurrencies):
    """Every size at every concurrency, PUT and GET; returns {(mode, size, concurrency): answer}."""
    results = {}
    report.add()
    report.add("| size | concurrency | PUT MiB/s | PUT/s | p50 ms | p99 ms | GET MiB/s | GET/s | p50 ms | p99 ms | errors |")
    report.add("|---|---|---|---|---|---|---|---|---|---|---|")
    # The largest first: what they delete is whole files, and goes without the copying that would disturb who comes later.
    for size, size_bytes in reversed(SIZES.items()):
        for concurrency in concurrencies:
            if size_bytes * concurrency > 4096 * MIB:
                continue
            objects = max(8, min(1000, 1024 * MIB // size_bytes))
            put = cluster.bench("put", size=size, concurrency=concurrency, duration=f"{seconds}s", warm_up="1s")
            get = cluster.bench("get", size=size, concurrency=concurrency, duration=f"{seconds}s", warm_up="1s", objects=objects)
            results["put", size, concurrency], results["get", size, concurrency] = put, get
            cluster.note_peak(f"{size} at {concurrency}")
            p, g = one(put, "put"), one(get, "get")
            errors = sum(put["errors"].values()) + sum(get["errors"].values())
            report.add(f"| {size} | {concurrency} | {p['mib_per_s']:.0f} | {p['requests_per_s']:.0f} | {p['latency_ms']['p50']:.1f} | "
                       f"{p['latency_ms']['p99']:.1f} | {g['mib_per_s']:.0f} | {g['requests_per_s']:.0f} | {g['latency_ms']['p50']:.1f} | "
                       f"{g['latency_ms']['p99']:.1f} | {errors} |")
    return results


def cpu_per_gib(cluster, mode, count):
    """CPU seconds of all servers for a GiB in objects of 64 MiB, and those of their threads."""
    options = dict(size="64MiB", concurrency=8, warm_up="0s", keep=True)
    if mode == "get":
        cluster.bench("get", objects=16, requests=48, duration="600s", **options)  # from then on they are in the page cache
        options.update(objects=16, prepared=True)
    # So many requests and not so many seconds: what has cost something counts in full.
    answer = cluster.bench(mode, requests=count, duration="600s", **options)
    if answer["errors"]:
        raise RuntimeError(f"{mode}: {answer['errors']}")
    gib = count * 64 / 1024
    return answer["cpu_s"] / gib, collections.Counter({name: spent / gib for name, spent in answer["thread_s"].items()})


def measure_cpu(cluster, count):
    measured = {mode: cpu_per_gib(cluster, mode, count) for mode in ("put", "get")}
    return {mode: total for mode, (total, _) in measured.items()}, {mode: threads for mode, (_, threads) in measured.items()}


def thread_table(report, threads):
    """`threads`: by mode, as cpu_per_gib gives them."""
    report.add()
    report.add("| CPU of a thread, 64 MiB objects, s/GiB | " + " | ".join(mode.upper() for mode in threads) + " |")
    report.add("|---" * (len(threads) + 1) + "|")
    for name in sorted(set().union(*threads.values())):
        if any(spent[name] >= 0.01 for spent in threads.values()):
            report.add(f"| {name} | " + " | ".join(f"{spent[name]:.2f}" for spent in threads.values()) + " |")


def rate(answer, mode, size):
    figures = one(answer, mode)
    if mode == "list":
        return figures["items_per_s"]
    return figures["requests_per_s"] if size == "4KiB" else figures["mib_per_s"]


def compare(report, base, peers, options):
    """The same loads at a new cluster and at its peers, in turn; medians."""
    with Cluster(base, *(["--tls"] if options.tls else [])) as cluster:
        time.sleep(10)  # as above
        compare_servers(report, cluster, peers, *((2, 1) if options.quick else (5, 3)))


def compare_servers(report, cluster, peers, seconds, rounds):
    servers = [cluster, *peers]
    report.add()
    report.add(f"Beside peers, medians of {rounds} runs in turn, {seconds} s each ("
               + ", ".join(f"{server.name}: {'https' if server.is_https else 'http'}" for server in servers) + "):")
    report.add()
    report.add("| | " + " | ".join(server.name for server in servers) + f" | {cluster.name} to the best peer | errors |")
    report.add("|---" * (len(servers) + 3) + "|")
    for mode, size, concurrency, objects in COMPARED:
        say("beside peers:", mode, size)
        load = dict(size=size, concurrency=concurrency, prefix=f"peers-{mode}-{size}/")
        if objects:
            load["objects"] = objects
            for server in servers:
                server.bench(mode, requests=1, warm_up="0s", keep=True, **load)
        rates, errors = collections.defaultdict(list), collections.Counter()
        for number in range(rounds):
            for server in servers if number % 2 == 0 else servers[::-1]:
                answer = server.bench(mode, duration=f"{seconds}s", warm_up="1s", **load, **({"prepared": True} if objects else {}))
                rates[server.name].append(rate(answer, mode, size))
                errors[server.name] += sum(answer["errors"].values())
        if objects:
            for server in servers:
                server.bench("delete", prepared=True, **load)
        medians = [statistics.median(rates[server.name]) for server in servers]
        what = "LIST 5,000 keys, keys/s" if mode == "list" else f"{mode.upper()} {size} ×{concurrency}, {'/s' if size == '4KiB' else 'MiB/s'}"
        failed = ", ".join(f"{name}: {count}" for name, count in errors.items() if count) or "none"
        best = max(medians[1:])
        report.add(f"| {what} | " + " | ".join(f"{value:,.0f}" for value in medians)
                   + f" | {f'{medians[0] / best:.2f} ×' if best else ''} | {failed} |")


def count_syncs(cluster, size, requests):
    """How many PUTs were acknowledged, and how many syncs strace saw on each node meanwhile."""
    tracers = []
    with tempfile.TemporaryDirectory() as base:
        for pid in cluster.pids():
            tracers.append(subprocess.Popen(["strace", "-f", "-qq", "-e", "trace=fdatasync,fsync,pwritev2", "-o", f"{base}/{pid}", "-p", str(pid)],
                                            stderr=subprocess.DEVNULL))
        time.sleep(1)
        answer = cluster.bench("put", size=size, concurrency=1, requests=requests, warm_up="0s", duration="60s")
        for tracer in tracers:
            tracer.terminate()
            tracer.wait()
        traces = [pathlib.Path(f"{base}/{pid}").read_text().splitlines() for pid in cluster.pids()]
        counts = [sum("sync(" in line or "RWF_DSYNC" in line for line in trace) for trace in traces]
    return one(answer, "put")["requests"], counts


def durability_check(report, base):
    """With one PUT at a time, what is acknowledged has been synced: on every node that stores a shard, and by a majority of the
    voters. Objects in chunks need both, small ones that lie with the metadata the latter. In a cluster of its own that leaves files to
    threads, for strace sees no sync that goes through io_uring."""
    if shutil.which("strace") is None:
        report.add("(no strace here: the syncs were not counted)")
        return
    base.mkdir()
    settings = base / "settings.toml"
    settings.write_text('[io]\nbackend = "threads"\n')
    with Cluster(base, "--settings", settings) as cluster:
        count_all_syncs(report, cluster)


def count_all_syncs(report, cluster):
    puts, counts = count_syncs(cluster, "64KiB", 100)
    verdict = "each was synced on every node" if min(counts) >= puts else "NOT EVERY ONE WAS SYNCED ON EVERY NODE"
    report.add(f"Durability under strace: {puts:.0f} PUTs of 64 KiB one at a time, syncs by node {counts}: {verdict}.")
    puts, counts = count_syncs(cluster, "4KiB", 100)
    verdict = "each was synced on a majority" if sorted(counts)[1] >= puts else "NOT EVERY ONE WAS SYNCED ON A MAJORITY"
    report.add(f"{puts:.0f} PUTs of 4 KiB, with the metadata: syncs by node {counts}: {verdict}.")


def one_node_slow(cluster, seconds):
    """GETs of 1 MiB while one node stands still for 100 ms out of every 200."""
    pid = cluster.pids()[1]
    stop = threading.Event()

    def stutter():
        while not stop.is_set():
            os.kill(pid, signal.SIGSTOP)
            time.sleep(0.1)
            os.kill(pid, signal.SIGCONT)
            time.sleep(0.1)

    thread = threading.Thread(target=stutter)
    endpoints = cluster.endpoints(1, 3)
    options = dict(size="1MiB", concurrency=8, objects=64, duration=f"{seconds}s", warm_up="1s", endpoint=endpoints)
    quiet = one(cluster.bench("get", **options), "get")
    thread.start()
    try:
        slow = one(cluster.bench("get", **options), "get")
    finally:
        stop.set()
        thread.join()
    return quiet, slow


def growth_probe(cluster, seconds):
    """Latencies of small requests, to be compared between few and many objects stored."""
    options = dict(size="4KiB", concurrency=8, duration=f"{seconds}s", warm_up="1s")
    return {"put": one(cluster.bench("put", **options), "put")["latency_ms"], "get": one(cluster.bench("get", objects=1000, **options), "get")["latency_ms"],
            "stat": one(cluster.bench("stat", objects=1000, **options), "stat")["latency_ms"]}


def targets(report, base, nginx, results, cpu, healthy, degraded, listing, stall, peaks, idle):
    def ratio(value, of):
        return value / of if of else 0

    def line(name, value, unit, of, what, target):
        r = ratio(value, of)
        report.row(name, value, unit, f"{r:.2f} × {what}", f"{target} {'✓' if r >= target else '✗'}")

    get = {key[1:]: one(answer, "get") for key, answer in results.items() if key[0] == "get"}
    put = {key[1:]: one(answer, "put") for key, answer in results.items() if key[0] == "put"}
    report.add()
    report.add("| figure | measured | ratio in this run | target |")
    report.add("|---|---|---|---|")
    line("GET 64 MiB at 8", get["64MiB", 8]["mib_per_s"], "MiB/s", nginx["64MiB"]["mib_per_s"], "nginx", 1.0)
    line("PUT 64 MiB at 8", put["64MiB", 8]["mib_per_s"], "MiB/s", base["put_floor_mib_per_s"], "MD5 + RS + 3 files", 0.75)
    line("PUT 64 MiB at 1", put["64MiB", 1]["mib_per_s"], "MiB/s", base["md5_mib_per_s"], "MD5", 0.8)
    line("PUT 4 KiB at 64", put["4KiB", 64]["requests_per_s"], "/s", base["synced_appends_per_s"], "synced appends", 2.0)
    line("GET 4 KiB at 64", get["4KiB", 64]["requests_per_s"], "/s", nginx["4KiB"]["requests_per_s"], "nginx", 0.4)
    line("GET 64 MiB, one node down", degraded["mib_per_s"], "MiB/s", healthy["mib_per_s"], "with it", 0.8)
    for count, keys_per_s in listing.items():
        line(f"list of {count:,} keys", keys_per_s, "keys/s", 300_000, "300 k/s", 1.0)
    report.row("longest PUT while the leader is killed", stall, "ms", "", f"2000 {'✓' if stall < 2000 else '✗'}")
    for load, memory in sorted(peaks.items(), key=lambda item: -item[1])[:3]:
        report.row(f"peak memory of a node, {load}", memory, "MiB", "", f"256 {'✓' if memory <= 256 else '✗'}")
    report.row("CPU of an idle node", 100 * idle, "% of a core", "", f"1 {'✓' if idle < 0.01 else '✗'}")
    for mode, value in cpu.items():
        report.row(f"CPU of all servers, {mode} 64 MiB", value, "s/GiB")


def leader_kill(cluster, seconds):
    """The longest PUT of 4 KiB that was due at a steady rate while the leader was killed and started again."""
    status = json.loads(subprocess.run([str(BINARY), "status", "--dir", str(cluster.directory), "--output", "json"],
                                       capture_output=True, text=True).stdout)
    leader = next(int(node["name"][1:]) for node in status["nodes"] if node.get("leader"))
    endpoints = cluster.endpoints(*(node for node in (1, 2, 3) if node != leader))
    load = cluster.start_bench("put", endpoint=endpoints, size="4KiB", rate=50, concurrency=32, duration=f"{seconds}s", warm_up="1s")
    time.sleep(seconds / 2)
    cluster.run("demo", "kill", leader)
    answer = json.loads(load.communicate()[0])
    cluster.run("demo", "start", leader)
    return one(answer, "put")["latency_ms"]["max"], answer["errors"]


def measure_all(report, base_directory, options, seconds):
    say("the machine's own limits")
    base = json.loads(run(BASELINE, base_directory / "baseline", seconds))
    nginx = measure_nginx(base_directory, seconds)
    report.add("| the machine at this moment | |\n|---|---|")
    for name, value in base.items():
        report.add(f"| {name} | {value:,.0f} |")
    for size, figures in nginx.items():
        report.add(f"| nginx GET {size} | {figures['mib_per_s']:,.0f} MiB/s, {figures['requests_per_s']:,.0f}/s |")
    with Cluster(base_directory) as cluster:
        say("the cluster")
        time.sleep(10)  # what it does once, such as finding out how large a packet may be
        before = cluster.cpu_seconds()
        time.sleep(30)
        idle = (cluster.cpu_seconds() - before) / 30 / len(cluster.pids())
        concurrencies = (1, 8, 64) if options.quick else (1, 8, 32, 64, 128)
        results = matrix(report, cluster, seconds, concurrencies)
        mixed = cluster.bench("mixed", size="4KiB:70,1MiB:30", concurrency=32, duration=f"{seconds}s", warm_up="1s")
        cpu, threads = measure_cpu(cluster, 16 if options.quick else 64)
        listing, latencies = {}, {}
        for count in (10_000,) if options.quick or options.skip_large_lists else (10_000, 100_000, 1_000_000):
            answer = cluster.bench("list", size="0", objects=count, concurrency=8, prefix=f"list{count}/", duration=f"{seconds}s", warm_up="1s", keep=True)
            listing[count] = one(answer, "list")["items_per_s"]
            latencies[count] = growth_probe(cluster, seconds)
            cluster.note_peak(f"making and listing {count:,} objects")
        quiet, slow = one_node_slow(cluster, seconds)
        # Uses a separate prefix, because the objects of the other runs are deleted.
        large = dict(size="64MiB", concurrency=8, objects=16, prefix="degraded/", endpoint=cluster.endpoints(1, 3))
        cluster.bench("get", duration="100ms", warm_up="0s", keep=True, **large)
        healthy = one(cluster.bench("get", duration="8s", warm_up="2s", prepared=True, **large), "get")
        stall, stall_errors = leader_kill(cluster, 10 if options.quick else 20)
        cluster.run("demo", "kill", 2)
        time.sleep(2)
        # Requests of the first second wait for the node that is gone.
        degraded = one(cluster.bench("get", duration="8s", warm_up="4s", prepared=True, **large), "get")
        cluster.run("demo", "start", 2)
        thread_table(report, threads)
        targets(report, base, nginx, results, cpu, healthy, degraded, listing, stall, cluster.peaks, idle)
        report.add()
        report.add(f"One node standing still every other 100 ms: GET 1 MiB at 8 through the others {slow['mib_per_s']:.0f} MiB/s, p50 "
                   f"{slow['latency_ms']['p50']:.1f} ms, p99 {slow['latency_ms']['p99']:.1f} ms; before that {quiet['mib_per_s']:.0f} MiB/s, p50 "
                   f"{quiet['latency_ms']['p50']:.1f} ms, p99 {quiet['latency_ms']['p99']:.1f} ms.")
        report.add()
        report.add("| objects stored, at least | PUT 4 KiB p50 / p99 ms | GET 4 KiB p50 / p99 ms | HEAD p50 / p99 ms |\n|---|---|---|---|")
        for count, probe in latencies.items():
            report.add(f"| {count:,} | " + " | ".join(f"{probe[mode]['p50']:.2f} / {probe[mode]['p99']:.2f}" for mode in ("put", "get", "stat")) + " |")
        report.add()
        report.add("Mixed 4 KiB and 1 MiB at 32: " + ", ".join(f"{name} {figures['requests_per_s']:.0f}/s p99 {figures['latency_ms']['p99']:.0f} ms"
                                                              for name, figures in mixed["operations"].items())
                   + f"; errors while the leader was killed: {stall_errors or 'none'}.")
    report.add()
    durability_check(report, base_directory / "synced")


def main():
    global S3_PORT
    parser = Parser(__doc__)
    parser.add_argument("--quick", action="store_true")
    parser.add_argument("--skip-large-lists", action="store_true")
    parser.add_directory()
    parser.add_argument("--results", type=pathlib.Path, default=ROOT / "bench" / "results", metavar="DIR", help="where the report is written")
    parser.add_argument("--s3-port", type=int, default=S3_PORT, help="of the first node; the others' follow")
    parser.add_argument("--peer", type=Peer, action="append", default=[], metavar="NAME=URL")
    parser.add_argument("--peers-only", action="store_true")
    parser.add_argument("--tls", action="store_true", help="HTTPS beside the peers")
    options = parser.parse_args()
    if (options.peers_only or options.tls) and not options.peer:
        parser.error("--peers-only and --tls are for --peer")
    S3_PORT = options.s3_port
    subprocess.run([ROOT / "scripts" / "install_dependencies", "--bench"], check=True)
    say("building")
    machine.build("predastore", BASELINE.name)
    seconds = 3 if options.quick else 8
    options.dir.mkdir(parents=True, exist_ok=True)
    # What is deleted meanwhile keeps its room until the garbage is collected, long after the run.
    usage = shutil.disk_usage(options.dir)
    free = usage.free >> 30
    # A drive accepts no shards in the last 5 % of its file system.
    needed = (20 if options.quick else 70) + (usage.total // 20 >> 30)
    if free < needed:
        sys.exit(f"scripts/bench: {options.dir} has {free} GiB free and {needed} are needed; --dir names a place on another disk")
    commit = run("git", "-C", ROOT, "rev-parse", "--short=12", "HEAD").strip()
    report = Report()
    report.add(f"# {datetime.date.today()} · {commit}{' · quick' if options.quick else ''}\n")
    report.add(f"{machine.describe()}; load {os.getloadavg()[0]:.1f} before. `{shlex.join(['scripts/bench', *sys.argv[1:]])}`, client on the same cores.\n")
    with machine.scratch_directory(options.dir) as base_directory:
        if not options.peers_only:
            measure_all(report, base_directory, options, seconds)
        if options.peer:
            say("beside peers")
            compare(report, base_directory / "beside", options.peer, options)
    suffix = ("-peers" if options.peers_only else "") + ("-https" if options.tls else "") + ("-quick" if options.quick else "")
    path = options.results / f"{datetime.date.today()}-{commit}{suffix}.md"
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text("\n".join(report.lines) + "\n")
    say("written to", os.path.relpath(path))


if __name__ == "__main__":
    main()

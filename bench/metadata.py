"""Measure metadata commits, reads, restarts and inline objects, relative to the disk.

The report covers commits and
their latency, linearizable reads, listings, what a replica with many objects costs to have and to start, recycled files of the log
against new ones, and small objects with the metadata against small objects in chunks.

    scripts/bench metadata [--quick] [--dir DIR] [--out FILE]

DIR (default: build) must be on the disk under test. FILE (default: build/metadata_benchmarks.md) is a whole Markdown
document. Those of --quick only show that everything works.
Takes about eight minutes and 3 GB; --quick takes one.
"""
import datetime
import json
import os
import pathlib
import re
import shutil
import sys
import time

from common import BINARY, BUILD, ROOT, machine
from common.demo import Demo
from common.machine import run
from common.options import Parser
from common.report import say

RAFT, STATE = BUILD / "src" / "bench_raft_replica", BUILD / "src" / "bench_meta_state"
MIB = 1 << 20
S3_PORT = 24900
IN_FLIGHT = (1, 16, 256, 1024)
HEAD = ["# The metadata plane beside the raw disk", "",
        "Written by `scripts/bench metadata`, in one run: `src/metadata/raft/replica_bench.cc` for the log and the consensus, `src/metadata/meta/state/state_bench.cc` for states with "
        "many objects, `predastore bench` on a `demo` for small objects. The disk is measured in the same run, and ratios are to that.", ""]


# ---- the log and the consensus

RAFT_LINE = re.compile(r"^(?P<what>.+?)\s+(?P<in_flight>\d+)\s+(?P<rate>\d+)/s\s+p50\s+(?P<p50>\d+) us\s+p99\s+(?P<p99>\d+) us"
                       r"(?:\s+(?P<failed>\d+) failed)?$")


def measure_raft(directory, seconds):
    """{(what, in flight): {rate, p50, p99, failed}}, the raw disk among them."""
    figures = {}
    for line in run(RAFT, directory, seconds).splitlines():
        found = RAFT_LINE.match(line)
        if found is None:
            sys.exit(f"bench_raft_replica said what this does not understand: {line}")
        figures[found["what"], int(found["in_flight"])] = {name: int(found[name] or 0) for name in ("rate", "p50", "p99", "failed")}
    return figures


def raft_tables(figures):
    raw = figures["4 KiB append and sync", 1]["rate"]
    over = figures["4 KiB over and sync", 1]["rate"]
    lines = ["## Commits", "",
             "| one after the other, each made durable | a second | p50 ms | p99 ms | of raw appends |", "|---|---|---|---|---|"]
    for what, name in (("4 KiB append and sync", "the disk: 4 KiB appended to a file that grows"),
                       ("4 KiB over and sync", "the disk: 4 KiB over what was written before"),
                       ("log, a growing file", "the log: an entry of 256 B, files that are new"),
                       ("log, recycled files", "the log: an entry of 256 B, files that are recycled")):
        figure = figures[what, 1]
        lines.append(f"| {name} | {figure['rate']:,} | {figure['p50'] / 1000:.2f} | {figure['p99'] / 1000:.2f} | {figure['rate'] / raw:.2f} |")
    growing, recycled = (figures[what, 1]["rate"] for what in ("log, a growing file", "log, recycled files"))
    lines += ["", f"Recycled files of the log take {recycled / growing:.2f} times as many entries a second as new ones; the disk by itself takes "
              f"{over / raw:.2f} times as many writes over what is there as appends.", "",
              "Commands of 256 B; all voters on one loop and one disk.", "",
              "| in flight | 1 voter: commits/s | p50 ms | p99 ms | of raw | 3 voters: commits/s | p50 ms | p99 ms | of raw |",
              "|---|---|---|---|---|---|---|---|---|"]
    for in_flight in IN_FLIGHT:
        cells = []
        for voters in ("1 voter", "3 voters"):
            figure = figures[voters, in_flight]
            cells.append(f"{figure['rate']:,} | {figure['p50'] / 1000:.2f} | {figure['p99'] / 1000:.2f} | {figure['rate'] / raw:.1f}")
        lines.append(f"| {in_flight} | {' | '.join(cells)} |")
    lines += ["", "## Linearizable reads", "", "Read barriers (ReadIndex) of three voters; what is read after one is not counted.", "",
              "| in flight | 1 voter, reads/s | at the leader of 3, reads/s | p50 ms | p99 ms | at a follower, reads/s | p50 ms | p99 ms | of the leader's |",
              "|---|---|---|---|---|---|---|---|---|"]
    for in_flight in IN_FLIGHT:
        alone, leader, other = (figures[what, in_flight] for what in ("1 voter, reads", "3 voters, reads", "3 voters, reads at another"))
        lines.append(f"| {in_flight} | {alone['rate']:,} | {leader['rate']:,} | {leader['p50'] / 1000:.2f} | {leader['p99'] / 1000:.2f} | {other['rate']:,} | "
                     f"{other['p50'] / 1000:.2f} | {other['p99'] / 1000:.2f} | {other['rate'] / max(leader['rate'], 1):.2f} |")
    failed = sum(figure["failed"] for figure in figures.values())
    if failed:
        lines += ["", f"{failed} calls failed."]
    return lines


# ---- a replica with many objects

def allocator():
    """The binary's allocator for the benchmark as well, so that resident memory means the same."""
    for line in run("ldd", BINARY).splitlines():
        if "jemalloc" in line and "=>" in line:
            return {**os.environ, "LD_PRELOAD": line.split("=>")[1].split()[0]}
    return dict(os.environ)


def measure_states(directory, counts):
    """{(shape, count): figures} of states that were made through the log of one voter, and killed."""
    figures, environment = {}, allocator()

    def ask(*words):
        return json.loads(run(STATE, *words, env=environment))

    for count in counts:
        for shape in ("flat", "prefixes"):
            say(f"a state of {count:,} objects, {shape}")
            where = directory / f"{shape}-{count}"
            figure = ask("fill", where, count, shape)
            if shape == "flat":
                figure["killed"] = ask("open", where)
                figure["stopped"] = ask("open", where)
                if figure["stopped"]["objects"] != count:
                    sys.exit(f"{count} objects were put, {figure['stopped']['objects']} are there")
            figure["list"] = ask("list", where)
            if figure["list"]["listed"] != count:
                sys.exit(f"{count} names were put, {figure['list']['listed']} were listed")
            figures[shape, count] = figure
            shutil.rmtree(where)
    return figures


def state_tables(figures, counts):
    lines = ["## Listings", "", "The state machine on RocksDB, pages of 1,000 with the delimiter `/`: keys under one prefix, or as many common prefixes with "
             "one key in each. The second of two passes.", "", "| names | keys/s | common prefixes/s | prefixes of keys |", "|---|---|---|---|"]
    for count in counts:
        flat, prefixes = (figures[shape, count]["list"]["keys_ps"] for shape in ("flat", "prefixes"))
        lines.append(f"| {count:,} | {flat:,.0f} | {prefixes:,.0f} | {prefixes / flat:.2f} |")
    few, many = counts[0], counts[-1]
    ratio = figures["flat", many]["list"]["keys_ps"] / figures["flat", few]["list"]["keys_ps"]
    lines += ["", f"With {many:,} keys a listing has {ratio:.2f} of the speed that it has with {few:,}.", "",
              "## Starting, and memory", "",
              "One voter, opened as a node opens it, until it leads and a query after a read barrier is answered. Killed: what was not flushed (up to 8 MiB "
              "of commands) is applied again from the log.", "",
              "| objects | put, objects/s | killed: state open, s | serves, s | stopped: state open, s | serves, s | resident, MiB | peak, MiB | process before, MiB |",
              "|---|---|---|---|---|---|---|---|---|"]
    for count in counts:
        figure = figures["flat", count]
        killed, stopped = figure["killed"], figure["stopped"]
        lines.append(f"| {count:,} | {figure['objects_ps']:,.0f} | {killed['opened_s']:.2f} | {killed['serves_s']:.2f} | {stopped['opened_s']:.2f} | "
                     f"{stopped['serves_s']:.2f} | {killed['resident_kib'] / 1024:.0f} | {killed['peak_kib'] / 1024:.0f} | {killed['before_kib'] / 1024:.0f} |")
    return lines


# ---- small objects with the metadata, or in chunks

class Cluster(Demo):
    def used_bytes(self):
        return sum(node["used_bytes"] for node in self.query("status")["nodes"])

    def sizes(self):
        """Of the metadata of all three, when they are stopped."""
        total = {}
        for number in (1, 2, 3):
            meta = self.directory / f"n{number}" / "data" / "meta"
            for name, value in json.loads(run(STATE, "sizes", meta, meta / "raft")).items():
                total[name] = total.get(name, 0) + value
        return total


def measure_small(directory, limit, puts, seconds):
    with Cluster(directory, S3_PORT) as demo:
        demo.run("cluster", "set", "--inline-max", limit)
        demo.checked_bench("put", size="4KiB", concurrency=8, duration="2s", warm_up="0s", prefix="warm-up/")
        time.sleep(2)  # what a gateway knows of the limit is as old as a second
        put_before = demo.used_bytes()
        put = demo.checked_bench("put", size="4KiB", concurrency=32, requests=puts, duration="10m", warm_up="0s", keep=True)
        alone = demo.checked_bench("put", size="4KiB", concurrency=1, duration=f"{seconds}s", warm_up="0s", keep=True, prefix="alone/")
        get = demo.checked_bench("get", size="4KiB", concurrency=32, objects=1000, duration=f"{seconds}s", warm_up="1s", keep=True, prefix="read/")
        get_alone = demo.checked_bench("get", size="4KiB", concurrency=1, objects=100, duration=f"{seconds}s", warm_up="1s", keep=True, prefix="read/")
        figures = {"put": put, "put_alone": alone, "get": get, "get_alone": get_alone, "resident_mib": machine.memory_mib("VmRSS", *demo.pids()),
                   "drives_bytes": demo.used_bytes() - put_before, "objects": put["requests"] + alone["requests"] + 1100}
    figures.update(demo.sizes())
    shutil.rmtree(directory)
    return figures


def small_tables(chunks, inline):
    lines = ["## Small objects", "", "Objects of 4 KiB on three nodes with RS(2,1), the client on the same CPUs, `cluster set --inline-max` 0 and 8192: in chunks, and "
             "with the metadata.", "", "| | in chunks | with the metadata | ratio |", "|---|---|---|---|"]

    def row(name, value_of, digits=0):
        first, second = value_of(chunks), value_of(inline)
        lines.append(f"| {name} | {first:,.{digits}f} | {second:,.{digits}f} | {second / first:.2f} |" if first else
                     f"| {name} | {first:,.{digits}f} | {second:,.{digits}f} | |")

    for mode, name in (("put", "PUT"), ("get", "GET")):
        row(f"{name}/s, 32 at a time", lambda f: f[mode]["requests_per_s"])
        row("  p50 ms", lambda f: f[mode]["latency_ms"]["p50"], 2)
        row("  p99 ms", lambda f: f[mode]["latency_ms"]["p99"], 2)
        row(f"{name}/s, one at a time", lambda f: f[mode + "_alone"]["requests_per_s"])
        row("  p50 ms", lambda f: f[mode + "_alone"]["latency_ms"]["p50"], 2)
        row("  p99 ms", lambda f: f[mode + "_alone"]["latency_ms"]["p99"], 2)
    for field, name in (("log_written_bytes", "log written, bytes an object, three voters together"), ("database_bytes", "database, the same"),
                        ("snapshot_bytes", "snapshot, the same"), ("drives_bytes", "drives, the same")):
        row(name, lambda f: f[field] / f["objects"])
    row("resident memory of the largest node afterwards, MiB", lambda f: f["resident_mib"])
    lines += ["", f"{chunks['objects']:,.0f} and {inline['objects']:,.0f} objects. The log goes in files of 8 MiB that are kept until a flush of the database has passed "
              "them; what was written to it is counted whole, what is kept of it is bounded."]
    return lines


def main():
    parser = Parser(__doc__)
    parser.add_argument("--quick", action="store_true")
    parser.add_directory()
    parser.add_argument("--out")
    options = parser.parse_args()
    if options.out is None:
        options.out = str(ROOT / "build" / "metadata_benchmarks.md")
    say("building")
    machine.build("predastore", RAFT.name, STATE.name)
    counts = (1_000, 20_000) if options.quick else (10_000, 1_000_000)
    seconds, puts = (1, 500) if options.quick else (4, 8_000)
    commit = run("git", "-C", ROOT, "rev-parse", "--short=12", "HEAD").strip()
    begun, load = time.monotonic(), os.getloadavg()[0]
    say("the disk, the log, commits and reads")
    with machine.scratch_directory(options.dir) as directory:
        raft = measure_raft(directory, seconds)
        states = measure_states(directory, counts)
        small = {}
        for limit in (0, 8192):
            say(f"small objects, --inline-max {limit}")
            small[limit] = measure_small(directory / f"demo-{limit}", limit, puts, 1 if options.quick else 6)
    lines = [*HEAD, f"Commit {commit}, {datetime.date.today()}, `scripts/bench metadata{' --quick' if options.quick else ''}`: {machine.describe()}, one disk; load {load:.1f} before. "
             f"It took {(time.monotonic() - begun) / 60:.0f} minutes.", ""]
    lines += raft_tables(raft) + [""] + state_tables(states, counts) + [""] + small_tables(small[0], small[8192])
    pathlib.Path(options.out).write_text("\n".join(lines) + "\n")
    print("\n".join(lines))
    say("written to", options.out)


if __name__ == "__main__":
    main()

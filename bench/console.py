"""Measure what open consoles cost a node, and how fast the first page loads under S3 load.

Starts three nodes in a private network. Each simulated console has its own session and connection
to the first node, and polls the routes of one page at the page's interval. The cost is that node's
CPU time, minus its time in a phase without consoles. The page is loaded in Chromium with an empty
cache. Finally, a folder of 10,000 objects is scrolled. Exits with 1 if a page costs 5 % of a core,
or the first page takes a second.
"""
import argparse
import concurrent.futures
import contextlib
import http.client
import json
import statistics
import subprocess
import sys
import time
import urllib.parse
from collections.abc import Iterator
from typing import Any

from common import machine
from common.options import Parser

import console_browser as browser  # type: ignore[import-not-found]
import harness  # type: ignore[import-not-found]

CORE_PERCENT_MAX, FIRST_PAGE_SECONDS_MAX = 5, 1
BACKGROUND_RATE = 10  # requests per second, so that charts and traces have content
POLL_SECONDS = 2  # POLL_MS in console/src/lib/hooks.ts
# The routes that each page polls.
PAGES = {"Overview": ["status", "activity"], "Jobs": ["jobs", "heal"], "Live requests": ["trace"]}
# Milliseconds from the start of the navigation until the cluster's state and a chart are visible.
WAIT_FOR_OVERVIEW = """async () => {
  while (!document.querySelector("canvas") || !/healthy/i.test(document.body.textContent)) {
    if (performance.now() > 60000) throw new Error("the Overview page did not appear");
    await new Promise(requestAnimationFrame);
  }
  return performance.now();
}"""

ROWS = 10_000
# The milliseconds of each frame while the list scrolls to its end, loading pages as it goes.
SCROLL_TO_END = """async (rows) => {
  const grid = document.querySelector("[role=grid]"), frames = [];
  let last = await new Promise(requestAnimationFrame);
  while (!grid.querySelector(`[aria-rowindex="${rows + 1}"]`)) {
    if (frames.length > rows) throw new Error("the list did not reach its last row");
    grid.scrollBy(0, grid.clientHeight);
    const now = await new Promise(requestAnimationFrame);
    frames.push(now - last);
    last = now;
  }
  return frames;
}"""


class Console:
    def __init__(self, url: str, key: tuple[str, str]) -> None:
        self.connection = http.client.HTTPConnection(urllib.parse.urlsplit(url).netloc, timeout=30)
        self.headers = {"Origin": url.rstrip("/"), "Content-Type": "application/json"}
        session = self.call("/session", {"access_key_id": key[0], "secret_access_key": key[1]})
        self.headers["X-Predastore-Csrf"] = json.loads(session)["user"]["csrf_token"]

    def call(self, path: str, body: dict[str, str] | None = None) -> bytes:
        self.connection.request("GET" if body is None else "POST", path,
                                None if body is None else json.dumps(body).encode(), self.headers)
        response = self.connection.getresponse()
        content = response.read()
        if response.status != 200:
            raise RuntimeError(f"{path} returned {response.status}: {content!r}")
        if cookie := response.getheader("Set-Cookie"):
            self.headers["Cookie"] = cookie.partition(";")[0]
        return content

    def poll(self, routes: list[str], start: float, seconds: int) -> None:
        cursor = ""
        for second in range(0, seconds, POLL_SECONDS):
            time.sleep(max(0, start + second - time.monotonic()))
            for route in routes:
                if route == "trace":
                    cursor = json.loads(self.call("/v1/trace", {"cursor": cursor}))["cursor"]
                else:
                    self.call(f"/v1/{route}")


@contextlib.contextmanager
def s3_load(cluster: Any, *options: str) -> Iterator[None]:
    command = [harness.BINARY, "bench", "get", "--bucket=bench", "--size=4KiB", "--objects=100",
               "--duration=3600s", "--keep", *options,
               *(f"--endpoint={cluster.endpoint(node)}" for node in (1, 2, 3))]
    with subprocess.Popen(command, env=cluster.client_env(), stdout=subprocess.DEVNULL) as process:
        try:
            time.sleep(3)
            yield
            if process.poll() is not None:
                raise RuntimeError("the S3 load ended before the measurement")
        finally:
            process.kill()


def core_percent(pid: int, consoles: list[Console], routes: list[str], seconds: int) -> float:
    cpu, start = machine.cpu_seconds(pid), time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(len(consoles)) as pool:
        polls = [pool.submit(console.poll, routes, start + POLL_SECONDS * i / len(consoles),
                             seconds)
                 for i, console in enumerate(consoles)]
        for poll in polls:
            poll.result()
    time.sleep(max(0, start + seconds - time.monotonic()))
    return 100 * (machine.cpu_seconds(pid) - cpu) / seconds


def first_page_seconds(url: str, key: tuple[str, str]) -> float:
    page = browser.new_page()
    with contextlib.closing(page.context):
        browser.sign_in(page, url, key)
        page.goto(url, wait_until="commit")
        return float(page.evaluate(WAIT_FOR_OVERVIEW)) / 1000


def scroll_frame_ms(cluster: Any, url: str, key: tuple[str, str]) -> list[float]:
    cluster.run("bench", "stat", "--bucket=rows", "--prefix=r", "--size=1", f"--objects={ROWS}",
                "--concurrency=64", "--duration=1s", "--warm-up=0s", "--keep", "--dir", cluster.dir,
                timeout=600)
    page = browser.new_page()
    with contextlib.closing(page.context):
        browser.sign_in(page, url, key)
        page.goto(f"{url}#/buckets/rows")
        page.get_by_role("grid").wait_for()
        return list(page.evaluate(SCROLL_TO_END, ROWS))


def measure(cluster: Any, arguments: argparse.Namespace) -> bool:
    url = browser.console_url(cluster.config(1))
    key = cluster.env["AWS_ACCESS_KEY_ID"], cluster.env["AWS_SECRET_ACCESS_KEY"]
    is_within_limits = True
    print(f"| Page in {arguments.consoles} consoles | CPU of the node, % of a core |\n|---|---|")
    with s3_load(cluster, f"--rate={BACKGROUND_RATE}"):
        consoles = [Console(url, key) for _ in range(arguments.consoles)]
        idle = core_percent(cluster.pid(1), consoles, [], arguments.seconds)
        for name, routes in PAGES.items():
            cost = core_percent(cluster.pid(1), consoles, routes, arguments.seconds) - idle
            print(f"| {name} | {cost:.1f} |", flush=True)
            is_within_limits &= cost < CORE_PERCENT_MAX
    if arguments.loads == 0:
        return is_within_limits
    print("\n| 4 KiB GETs | First page, median | Slowest |\n|---|---|---|")
    for name, option in (("2,000 per second", "--rate=2000"),
                         ("64 connections, unlimited", "--concurrency=64")):
        with s3_load(cluster, option):
            times = [first_page_seconds(url, key) for _ in range(arguments.loads)]
        print(f"| {name} | {statistics.median(times):.2f} s | {max(times):.2f} s |", flush=True)
        is_within_limits &= statistics.median(times) < FIRST_PAGE_SECONDS_MAX
    frames = scroll_frame_ms(cluster, url, key)
    median, p99 = statistics.median(frames), statistics.quantiles(frames, n=100)[-1]
    print(f"\nFrame time while {ROWS:,} rows scroll: median {median:.0f} ms, p99 {p99:.0f} ms")
    return is_within_limits


def main() -> int:
    parser = Parser(__doc__)
    parser.add_argument("--consoles", type=int, default=100)
    parser.add_argument("--seconds", type=int, default=16, help="duration of each polling phase")
    parser.add_argument("--loads", type=int, default=7, help="page loads per S3 load; 0 skips them")
    arguments = parser.parse_args()
    harness.enter_ethernet()
    with contextlib.closing(harness.Cluster()) as cluster:
        cluster.wait_healthy()
        return 0 if measure(cluster, arguments) else 1


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""The kernel counts no request to idle hard disks, which are loop devices with ext4."""

import os
import pathlib
import subprocess
import time

import disks
import harness
from declared_server import fetch
from one_server import ROOT, OneServerTest
from pool_fixtures import wait_for_pools

IDLE_SECONDS = 600
SETTLE_SECONDS = 240  # for the second checkpoint, and for the kernel's writeback
DAY_SECONDS = 86_400
# A node polls a few cached files. If the kernel reclaims memory, as some VMs always do, this test
# allows a few reads per disk instead of none. An uncached poll each minute would cause ten.
REREADS_MAX = 5


def count_requests(disk):
    """Completed reads, writes, discards and flushes."""
    device = disk.stat().st_dev
    stat = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")
    fields = stat.read_text().split()
    return [int(fields[index]) for index in (0, 4, 11, 15) if index < len(fields)]


def count_reclaimed_pages():
    lines = pathlib.Path("/proc/vmstat").read_text().splitlines()
    return sum(int(line.split()[1]) for line in lines if line.startswith("pgsteal_"))


def avoid_the_daily_burst():
    until_midnight = -time.time() % DAY_SECONDS
    if until_midnight < 2 * (SETTLE_SECONDS + IDLE_SECONDS):
        time.sleep(until_midnight + 1)


class IdleDisks(OneServerTest):
    def hard_disk(self, name):
        point, image = self.base / name, self.base / f"{name}.img"
        point.mkdir()
        eager = "lazy_itable_init=0,lazy_journal_init=0"
        subprocess.run(["truncate", "-s", "1G", image], check=True)
        subprocess.run(["mkfs.ext4", "-q", "-E", eager, image], check=True)
        # Shows within minutes what the default, relatime, would write once a day.
        disks.mount("-o", "loop,strictatime", image, point)
        self.addCleanup(disks.unmount, point)
        return point

    def test_ten_idle_minutes_with_prometheus_and_the_console(self):
        avoid_the_daily_burst()
        for name in ("data", "ssd2"):
            disks.mount_tmpfs(self.base / name)
            self.addCleanup(disks.unmount, self.base / name)
        hard_disks = [self.hard_disk(f"hdd{number}") for number in (1, 2, 3)]
        metrics = f"127.0.0.1:{self.port + 1}"
        self.start("ssd2", "--pool", "hdd=hdd{1...3}", PREDASTORE_METRICS_LISTEN=metrics)
        self.addCleanup(self.stop)
        wait_for_pools(self, default=2, hdd=3)
        self.cli("bucket", "create", "cold", "--pool", "hdd")
        ledger = harness.Ledger()
        for index in range(8):
            ledger.put(self.s3, "cold", f"k{index}", harness.Pattern(index, 300_000))
        unused_key = self.cli_key("key", "create", "--root")  # the metadata records its first use
        browsers = [self.console(ROOT)]  # the first sign-in stores a token key
        self.wait_healthy()
        reclaimed = count_reclaimed_pages()
        time.sleep(SETTLE_SECONDS)
        subprocess.run(["sync", "--file-system", *hard_disks], check=True)

        before = [count_requests(disk) for disk in hard_disks]
        browsers.append(self.console(unused_key))
        started = time.monotonic()
        while (elapsed := time.monotonic() - started) < IDLE_SECONDS:
            self.assertEqual(fetch(metrics, "/metrics")[0], 200)
            for browser in browsers:
                for page in ("status", "pools", "buckets", "scrub", "jobs"):
                    self.assertEqual(browser.request("GET", f"v1/{page}").status, 200, page)
            self.report("drive ls")
            time.sleep(10)
            for disk, earlier in zip(hard_disks, before, strict=True):
                reads, *changes = count_requests(disk)
                rereads = REREADS_MAX if count_reclaimed_pages() > reclaimed else 0
                where = f"{disk.name} after {elapsed:.0f} idle seconds"
                self.assertEqual(changes, earlier[1:], where)
                self.assertLessEqual(reads - earlier[0], rereads, where)

        self.wait_healthy()
        ledger.put(self.s3, "cold", "later", harness.Pattern(9, 300_000))
        ledger.verify(self.s3, "after the rest")
        for disk, earlier in zip(hard_disks, before, strict=True):
            self.assertNotEqual(count_requests(disk)[1:], earlier[1:])


if __name__ == "__main__":
    harness.main()

#!/usr/bin/env python3
"""What both sites report when a standby or a replication stops, or omits objects."""

import functools
import http.client
import json
import ssl
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import harness
from harness import wait_for
from observe import EXIT_DEGRADED
from replication_pair import TIMEOUT, Pair
from source_proxy import SourceProxy, error_reply, respond
from standby_lab import SiteTest, Standby


def put_rule(pair, prefix):
    pair.local.configure(
        pair.name,
        "replication",
        f"<ReplicationConfiguration><Role/><Rule><Status>Enabled</Status><Prefix>{prefix}</Prefix>"
        f"<Destination><Bucket>arn:aws:s3:::{pair.target}</Bucket></Destination>"
        "</Rule></ReplicationConfiguration>",
    )


def wait_for_probes(site, *paths):
    address = site.endpoint().removeprefix("https://")
    trust = ssl.create_default_context(cafile=site.s3_ca)

    def succeeds(path):
        with closing(http.client.HTTPSConnection(address, timeout=TIMEOUT, context=trust)) as link:
            link.request("GET", path)
            return link.getresponse().status == 200

    wait_for(f"{paths} succeed", lambda: all(map(succeeds, paths)), TIMEOUT)


class SecondCopy(SiteTest):
    def test_a_stopped_standby_degrades_both_sites_until_it_ends(self):
        first, second = self.site(nodes=3), self.site()
        first.store().create_bucket("data")
        key = first.create_key("--standby")
        standby, source_standby = Standby(second, key), Standby(first, key)
        standby.run("start", "--wait")
        own = second.wait_for_status(state="healthy")
        self.assertEqual(own["standby"]["source"], key.endpoint)

        standby.run("pause")
        standby.run("status", code=EXIT_DEGRADED)
        second.wait_for_status(state="degraded")
        first.wait_for_problem(f"standby {own['cluster_id']} is paused")
        listed = source_standby.run("status", code=EXIT_DEGRADED).stdout
        self.assertIn(own["cluster_id"], listed)
        leader = first.leader()
        first.kill(leader)
        first.start(leader)
        first.wait_healthy()
        for number in 1, 2, 3:
            first.through(number).wait_for_problem("is paused", code="remote_standby")
        for site, code in (first, "remote_standby"), (second, "standby"):
            wait_for_probes(site, "/-/health", "/-/ready", "/minio/health/cluster")
            mute = functools.partial(site.run_admin, "health", "mute", code, "--for", "1h")
            wait_for("the mute", mute, TIMEOUT, until=lambda done: done.returncode == 0)
            site.wait_for_status(state="healthy")
            site.query("health", "unmute", code)
        wait_for_probes(first, "/minio/health/cluster?maintenance=true")

        first.query("key", "disable", key.access_key)
        standby.run("resume")
        standby.wait("it fails", lambda status: status["state"] == "failing")
        standby.run("status", code=EXIT_DEGRADED)
        second.wait_for_status(state="degraded")
        self.assertEqual(source_standby.query("forget", own["cluster_id"])["standbys"], [])
        source_standby.run("forget", own["cluster_id"], code=4)

        first.query("key", "enable", key.access_key)
        standby.catch_up()
        source_standby.wait("the standby reports again", lambda status: status["standbys"])
        standby.run("promote", "--yes")
        self.assertNotIn("standby", second.wait_for_status(state="healthy"))
        first.wait_for_status(state="healthy", standbys=[])

    def test_the_source_lists_a_standby_from_its_start(self):
        source = self.site()
        key = source.create_key("--standby")
        Standby(self.site(), key).run("start")
        self.assertEqual(len(source.report("standby status")["standbys"]), 1)

    def test_a_rule_that_omits_existing_objects_says_so(self):
        site = self.site(tls=False)
        pair = Pair(site, site.store(), "data")
        pair.set_target(pair.remote)
        for key in "db/old", "db/older", "other":
            pair.put(key)
        for prefix, coverage in ("db/*", "unmatched"), ("db/", "not_sent"):
            put_rule(pair, prefix)
            pair.wait(state="incomplete", coverage=coverage)
            self.assertIn("existing object", pair.run("replication", "status").stdout)
            self.assertEqual(pair.run("replication", "verify", "data", check=False).returncode, 1)
            site.wait_for_problem("bucket data", code="replication_uncopied")

        # The remaining object is beyond the first page of the listing.
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(pair.put, [f"db/new-{number}" for number in range(1010)]))
        pair.put("db/old")
        put_rule(pair, "db")
        pair.wait(pending=0, coverage="not_sent")
        pair.delete("db/older")
        pair.wait(state="current")
        verified = json.loads(pair.run("replication", "verify", "data", "--json").stdout)
        self.assertEqual(verified["destinations"][0]["unselected"], 1)

        put_rule(pair, "")
        pair.wait(coverage="not_sent")
        pair.start()
        pair.wait(state="current")
        self.assertEqual(pair.replica("other"), b"data")

    def test_a_destination_that_is_lost_while_idle_or_denies_writes_degrades_the_source(self):
        site = self.site(tls=False)
        proxy = SourceProxy(site.store(), site)
        self.addCleanup(proxy.close)
        idle, denied = pairs = [Pair(site, site.store(), name) for name in ("idle", "denied")]
        for pair in pairs:
            pair.start(proxy.store)
            pair.put("first")
            pair.wait(state="current", sent=1)
        with proxy.applying(
            respond(lambda request: request.bucket == idle.copy, error_reply(503, "Unavailable")),
            respond(lambda request: request.method == "PUT", error_reply(403, "AccessDenied")),
        ):
            denied.put("second")
            denied.wait(state="incomplete", degraded=True)
            site.wait_for_status(state="degraded")
            idle.wait(state="failing", degraded=True)
            done = idle.run("replication", "status", "idle", check=False)
            self.assertEqual(done.returncode, EXIT_DEGRADED)
        denied.run("replication", "retry", "denied")
        site.wait_for_status(state="healthy", seconds=TIMEOUT)


if __name__ == "__main__":
    harness.main()

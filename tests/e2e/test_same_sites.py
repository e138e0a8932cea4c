"""Two sites with the same apply file and the same pools."""

import http.client
import os
import socket
import ssl
from contextlib import closing
from unittest import mock

import harness
from pool_fixtures import shard_pools, wait_for_pools
from standby_lab import TIMEOUT, Site, SiteTest, Standby

DECLARED = """
[targets.hook]
url = "http://127.0.0.1:PORT/"
signed = false

[buckets.data]
versioning = true
lifecycle.old = {prefix = "tmp/", expire_days = 90}
notifications.gone = {target = "hook", events = ["s3:ObjectRemoved:*"]}

[users.app]
read_write = ["data"]
"""


def declared_key(name):
    return f'[keys.{name}]\nuser = "app"\nsecret = "secret-of-{name}"\n'


def wait_for_upload(site, name, status):
    store = site.store().replace(access_key=name, secret_key=f"secret-of-{name}")
    harness.wait_for(
        f"key {name} gets {status}",
        lambda: store.request("PUT", "data", "k").status == status,
        TIMEOUT,
    )


def restart_with(site, text):
    file = site.base / "apply.toml"
    file.write_text(text)
    site.stop()
    with mock.patch.dict(os.environ, {"PREDASTORE_APPLY": str(file)}):
        site.start_all()
    return file


def wait_for_probes(site, writable):
    address = site.endpoint().removeprefix("https://")
    trust = ssl.create_default_context(cafile=site.s3_ca)

    def status_of(name):
        with closing(http.client.HTTPSConnection(address, timeout=TIMEOUT, context=trust)) as link:
            link.request("GET", f"/-/{name}")
            return link.getresponse().status

    harness.wait_for(
        f"/-/writable returns {writable}, and the other probes succeed",
        lambda: [status_of(name) for name in ("live", "health", "writable", "ready")],
        TIMEOUT,
        until=lambda found: found == [200, 200, writable, 200],
    )


class PooledSite(Site):
    def drive_options(self, number):
        return ["--pool", f"hdd={self.base / 'hdd'}"]

    def pools_of(self, bucket, key):
        return shard_pools({"n1": self.config(1).parent}, self.s3_port, bucket, key)


class SameSites(SiteTest):
    def test_one_apply_file_serves_both_sites_and_a_revoked_key_stays_revoked(self):
        first, second = self.site(), self.site()
        unused = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        text = DECLARED.replace("PORT", str(unused.getsockname()[1]))
        text += declared_key("kept") + declared_key("leaked")
        for site in first, second:
            restart_with(site, text)
        there = Standby(second, first.create_key("--standby"))
        back = Standby(first, second.create_key("--standby"))
        self.assertEqual(there.query("start", "--wait")["problems"], [])
        self.assertEqual(second.store().request("GET", "data", query={"lifecycle": ""}).status, 404)
        wait_for_probes(first, 200)
        wait_for_probes(second, 503)

        text += declared_key("later")
        applied = second.query("apply", restart_with(second, text))
        self.assertEqual(applied["changes"], [])
        self.assertCountEqual(
            applied["followed"], ["user app", "key kept", "key leaked", "key later", "bucket data"]
        )
        first.query("key", "disable", "leaked")
        back.run("demote", "--yes")
        restart_with(first, text)
        wait_for_probes(first, 503)
        there.catch_up()
        there.run("promote", "--yes")
        self.expect_active(second)

        back.run("start", "--wait")
        wait_for_probes(first, 503)
        there.run("demote", "--yes")
        back.catch_up()
        back.run("promote", "--yes")
        self.expect_active(first)

    def expect_active(self, site):
        wait_for_probes(site, 200)
        for name, status in ("kept", 200), ("later", 200), ("leaked", 403):
            wait_for_upload(site, name, status)
        for setting, expected in ("lifecycle", b"tmp/"), ("notification", b"ObjectRemoved"):
            self.assertIn(expected, site.store().call("GET", "data", query={setting: ""}).body)

    def test_a_bucket_follows_the_pool_of_its_source_until_the_operator_selects_one(self):
        first, second = self.site(PooledSite), self.site(PooledSite)
        for site in first, second:
            wait_for_pools(site, default=1, hdd=1)
        first.query("bucket", "create", "cold", "--pool", "hdd")
        standby = Standby(second, first.create_key("--standby"))
        standby.run("start", "--wait")

        def copy(key):
            first.store().put("cold", key, os.urandom(300_000))
            standby.catch_up()
            return second.pools_of("cold", key)

        def expect_pool(key, pool):
            """Writers cache a bucket's pool for a moment."""
            standby.catch_up()
            harness.wait_for(f"a copy in the pool {pool}", lambda: copy(key) == {pool}, 60)

        expect_pool("a", "hdd")
        first.query("bucket", "set", "cold", "--pool", "default")
        expect_pool("b", "default")
        second.query("bucket", "set", "cold", "--pool", "hdd")
        first.query("bucket", "set", "cold", "--quota", "1GiB")
        expect_pool("c", "hdd")


if __name__ == "__main__":
    harness.main()

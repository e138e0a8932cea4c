#!/usr/bin/env python3
"""A standby never combines a grant with an object that it did not cover at the source."""

import re
import ssl
import unittest

import harness
from console_client import fetch
from containers import HAS_MICROMAMBA
from harness import MIB, wait_for
from minio_server import MinioServer
from one_server import policy, statement
from source_proxy import Gate, SourceProxy
from standby_lab import TIMEOUT, SiteTest, Standby, iso, now_ms
from test_standby_access import client

SECRET = b"private"
REDACTED = bytes(8 * MIB)  # takes 17 minutes at the standby's rate
PUBLIC = policy(statement("Allow", "s3:GetObject", "arn:aws:s3:::data/*", Principal="*"))


def read_anonymously(site, number=1):
    tls = ssl.create_default_context(cafile=site.s3_ca) if site.tls else None
    return fetch(f"{site.endpoint(number)}/data/k", tls=tls)


class GrantTest(SiteTest):
    def wait_for_status(self, read, status):
        """No response until then has the secret."""

        def has_status():
            response = read()
            self.assertNotEqual(response.body, SECRET)
            return response.status == status

        wait_for(f"status {status}", has_status, TIMEOUT)


class WithFeed(GrantTest):
    def setUp(self):
        self.origin = self.site()
        self.source = self.origin.store()
        self.source.create_bucket("data")
        self.source.put("data", "k", SECRET)

    def fall_behind(self, site):
        standby = Standby(site, self.origin.create_key("--standby"))
        standby.run("start", "--rate", "8KiB", "--wait")
        self.source.put("data", "k", REDACTED)
        return standby

    def publish(self):
        self.origin.query("bucket", "set", "data", "--public")

    def wait_for_policy(self, site):
        def has_policy():
            return site.store().request("GET", "data", query={"policy": ""}).status == 200

        wait_for("the policy arrives", has_policy, TIMEOUT)

    def test_new_keys_and_policies_wait_for_the_overwrite_while_nodes_fail(self):
        self.origin.query("account", "create", "tenant")
        tenant = self.origin.create_key("--root", "--account", "tenant")
        tenant.create_bucket("theirs")
        tenant.put("theirs", "k", b"theirs")
        site = self.site(nodes=3)
        standby = self.fall_behind(site)
        key = self.origin.create_key("--read", "data")
        reader = site.with_key_of(key)
        self.wait_for_status(lambda: reader.request("GET", "data", "k"), 503)
        self.assertIn(b"withholds bucket data", reader.request("GET", "data").body)
        self.assertEqual(read_anonymously(site).status, 403)
        self.assertEqual(site.with_key_of(tenant).call("GET", "theirs", "k").body, b"theirs")
        self.assertEqual(site.store().call("GET", "data", "k").body, SECRET)
        self.assertRegex(standby.run("problems").stdout, "data.*withheld")

        self.publish()
        self.wait_for_policy(site)
        for number in 1, 2, 3:  # One of them is the leader.
            site.kill(number)
            self.wait_for_status(lambda other=number % 3 + 1: read_anonymously(site, other), 503)
            site.start(number)
            site.wait_healthy()
        self.assertIn("access to bucket data", standby.run("promote", "--yes", code=1).stderr)

        site.kill(3)
        standby.wait("a leader is elected", bool)
        standby.run("set", "--rate", "1GiB")
        self.wait_for_status(lambda: read_anonymously(site), 200)
        standby.catch_up()
        self.assertEqual(standby.query("promote", "--yes")["problems"], [])
        self.assertTrue(reader.call("GET", "data", "k").body == REDACTED)

    def test_the_refusal_of_a_promotion_names_a_time_with_the_former_grants(self):
        site = self.site()
        standby = self.fall_behind(site)
        self.publish()
        self.wait_for_policy(site)
        self.origin.kill(1)
        refusal = standby.run("promote", "--yes", code=1).stderr
        safe = re.search(r"--to (\S+)`", refusal)[1]
        for words in ("rewind", "--to", safe), ("promote", "--yes"):
            self.assertNotIn("withheld", standby.run(*words).stdout)
            self.assertEqual(read_anonymously(site).status, 403)
            self.assertEqual(site.with_key_of(self.source).call("GET", "data", "k").body, SECRET)

    def test_a_forced_promotion_opens_the_bucket(self):
        site = self.site()
        standby = self.fall_behind(site)
        self.publish()
        self.wait_for_policy(site)
        standby.run("promote", "--force", "--yes")
        wait_for("the bucket is open", lambda: read_anonymously(site).body == SECRET, TIMEOUT)
        self.assertNotIn("withheld", standby.run("problems").stdout)

    def test_a_rewind_avoids_the_time_between_a_revocation_and_its_arrival(self):
        self.source.delete("data", "k")
        self.publish()
        iam = client("iam", self.source)
        iam.create_user(UserName="dan")
        grant = policy(statement("Allow", "s3:*", "*"))
        iam.put_user_policy(UserName="dan", PolicyName="all", PolicyDocument=grant)
        site = self.site()
        standby = Standby(site, self.origin.create_key("--standby"))
        standby.run("start", "--wait")

        def has_arrived_unread():
            has_arrived = site.store().request("HEAD", "data", "k").status == 200
            self.assertNotEqual(read_anonymously(site).body, SECRET)
            return has_arrived

        for revoke in (
            lambda: self.source.call("DELETE", "data", query={"policy": ""}),
            lambda: iam.delete_user_policy(UserName="dan", PolicyName="all"),
        ):
            standby.run("pause")
            standby.run("verify")  # when it ends, the follower has stopped
            revoke()
            self.source.put("data", "k", SECRET)
            written = iso(now_ms())
            read_anonymously(site)  # fills the node's cache
            standby.run("resume")
            wait_for("the object arrives", has_arrived_unread, TIMEOUT)
            standby.catch_up()
            self.assertIn("never had", standby.run("rewind", "--to", written, code=1).stderr)
        standby.run("promote", "--to", iso(standby.catch_up()), "--yes")

    def test_a_revoked_key_withholds_nothing(self):
        key = self.origin.create_key("--read", "data")
        site = self.site()
        standby = self.fall_behind(site)
        self.origin.query("key", "disable", key.access_key)
        reader = site.with_key_of(key)
        wait_for("the revocation", lambda: reader.request("GET", "data").status == 403, TIMEOUT)
        self.origin.kill(1)
        standby.run("promote", "--yes")

    def test_a_standby_of_the_standby_waits_too(self):
        middle, last = self.site(), self.site()
        standby = self.fall_behind(middle)
        chained = Standby(last, middle.create_key("--standby"))
        chained.run("start", "--wait")
        self.publish()
        reader = last.with_key_of(self.origin.create_key("--read", "data"))
        self.wait_for_policy(middle)
        self.wait_for_status(lambda: reader.request("GET", "data", "k"), 503)
        self.wait_for_status(lambda: read_anonymously(last), 503)
        withheld_ms = chained.catch_up()
        standby.run("set", "--rate", "1GiB")
        self.wait_for_status(lambda: read_anonymously(last), 200)
        self.assertIn("never had", chained.run("rewind", "--to", iso(withheld_ms), code=1).stderr)

    def test_a_new_standby_of_a_withheld_bucket_withholds_it(self):
        middle, last = self.site(), self.site()
        self.fall_behind(middle)
        self.publish()
        self.wait_for_policy(middle)
        Standby(last, middle.create_key("--standby")).run("start", "--wait")
        self.assertEqual(read_anonymously(last).status, 503)


@unittest.skipUnless(HAS_MICROMAMBA, "needs micromamba")
class FromMinio(GrantTest):
    def test_a_policy_waits_for_the_listing_and_a_rewind_avoids_that_period(self):
        minio = MinioServer()
        self.addCleanup(minio.close)
        source, site = minio.store, self.site(tls=False)
        proxy = SourceProxy(source, site)
        self.addCleanup(proxy.close)
        source.create_bucket("data")
        source.put("data", "k", SECRET)
        standby = Standby(site, proxy.store)
        standby.run("start", "--wait")
        standby.run("pause")
        standby.run("verify")  # when it ends, the last pass has stopped
        source.delete("data", "k")
        source.configure("data", "policy", PUBLIC)
        gate = Gate(lambda request: request.is_listing)
        with proxy.applying(gate):
            standby.run("resume")
            gate.wait()
            self.wait_for_status(lambda: read_anonymously(site), 503)
            listing_ms = now_ms()
        standby.catch_up()
        self.assertIn("never had", standby.run("rewind", "--to", iso(listing_ms), code=1).stderr)
        self.assertEqual(standby.query("promote", "--yes")["problems"], [])
        self.assertEqual(site.store().versions("data"), [])


if __name__ == "__main__":
    harness.main()

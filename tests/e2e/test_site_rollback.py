"""A site returns to a snapshot of all its disks, and those who follow it notice."""

import shutil
import ssl
import subprocess
import time

import harness
import manual
from console_client import Browser
from feed_clients import changes, keys_of, request_changes
from replication_pair import Pair
from scripted_provider import ScriptedProvider, xml_fields
from standby_lab import Site, SiteTest, Standby

GUIDE = "guides/lost_site.md"


class RestorableSite(Site):
    def take_snapshot(self):
        self.stop()
        subprocess.run(["cp", "-a", self.dir / "n1", self.base / "snapshot"], check=True)
        self.start_all()

    def roll_back(self):
        self.stop()
        shutil.rmtree(self.dir / "n1")
        subprocess.run(["cp", "-a", self.base / "snapshot", self.dir / "n1"], check=True)
        self.start_all()


def contents(store, bucket="data"):
    return {each.key: store.call("GET", bucket, each.key).body for each in store.versions(bucket)}


class SourceRollback(SiteTest):
    NEWER = {"changed": b"newer", "undone": b"newer"}
    RESTORED = {"changed": b"old", "after0": b"after", "after1": b"after", "after2": b"after"}

    def setUp(self):
        """The source's feed passes the standby's position before the standby looks again."""
        self.first, self.second = self.site(RestorableSite), self.site()
        self.source, self.copy = self.first.store(), self.second.store()
        self.source.create_bucket("data")
        self.source.put("data", "changed", b"old")
        self.leaked = self.first.create_key("--read", "data")
        self.add_people()
        self.standby = Standby(self.second, self.first.create_key("--standby"))
        self.standby.run("start", "--wait")
        self.source.put("data", "changed", b"old")
        self.common_token = changes(self.source, "data")["token"]
        self.first.take_snapshot()
        for key, body in self.NEWER.items():
            self.source.put("data", key, body)
        self.undone = changes(self.source, "data", token=self.common_token)
        self.newer = self.first.create_key("--read", "data")
        self.first.query("key", "disable", self.leaked.access_key)
        self.at_source("user", "disable", "bob")
        self.sign_in("ann", ["guests"], age_seconds=10)
        self.standby.catch_up()
        self.standby.run("pause")
        self.first.roll_back()
        for index in range(3):
            self.source.put("data", f"after{index}", b"after")

    def at_source(self, *words):
        self.first.run(*words, "--dir", self.first.dir)

    def add_people(self):
        self.provider = self.enterContext(ScriptedProvider())
        self.addCleanup(self.provider.shutdown)
        self.first.query("sso", "set", self.provider.url, "--client-id=app")
        self.at_source("group", "create", "staff", "--sso-group=staff", "--read=data")
        self.at_source("group", "create", "guests", "--sso-group=guests")
        self.sign_in("bob", ["staff"])
        key = xml_fields(self.sign_in("ann", ["staff", "guests"], 20).iam("CreateAccessKey"))
        self.ann = self.source.replace(
            access_key=key["AccessKeyId"], secret_key=key["SecretAccessKey"]
        )

    def sign_in(self, name, groups, age_seconds=0):
        url = self.first.query("sso", "show")["redirect_uri"]
        browser = Browser(url, tls=ssl.create_default_context(cafile=self.first.s3_ca))
        issued = int(time.time()) - age_seconds
        response = self.provider.sign_in(browser, sub=name, groups=groups, iat=issued)
        self.assertTrue(browser.user, response)
        return browser

    def expect_revocations(self):
        problems = self.standby.run("problems").stdout
        self.assertIn(f"{self.leaked.access_key}: is revoked", problems)
        self.assertIn("bob: is disabled here, but was enabled at the other site", problems)
        self.assertIn("ann: has lost groups", problems)

    def expect_pause(self):
        self.standby.run("resume", code=None)  # does not accept a rollback that it has not seen
        status = self.standby.wait("it pauses", lambda status: status["source_rolled_back"])
        self.assertEqual(status["state"], "paused")
        self.assertEqual(contents(self.copy), self.NEWER)
        self.expect_revocations()

    def diverged(self, standby):
        """Restores them to another bucket, and returns its contents."""
        store = standby.site.store()
        store.create_bucket("saved")
        for each in standby.query("deleted", "data")["versions"]:
            if each.get("is_diverged"):
                selection = ("--key", each["key"], "--id", each["id"])
                standby.run("restore", "data", "--to-bucket", "saved", *selection)
        return contents(store, "saved")

    def test_following_the_source_keeps_the_newer_versions_and_revocations(self):
        expired = request_changes(self.source, "data", token=self.undone["token"])
        self.assertEqual(expired.status, 410)
        page = changes(self.source, "data", token=self.common_token)
        self.assertEqual(keys_of(page), ["after0", "after1", "after2"])
        self.assertGreater(page["changes"][0]["sequencer"], self.undone["changes"][-1]["sequencer"])

        self.expect_pause()
        for site in self.first, self.second:
            site.wait_for_status(lambda status: "restored to an earlier" in str(status["reasons"]))
            standby = Standby(site, self.source)
            done = standby.run("status", code=10)
            self.assertRegex(done.stdout + done.stderr, "(?s)promote --diverged.*standby resume")
        added = self.first.create_key("--read", "data")
        manual.Reader.of_cluster(self.second).follow(GUIDE, "Follow the source")
        self.assertEqual(contents(self.copy), self.RESTORED)
        self.assertEqual(self.diverged(self.standby), self.NEWER)
        readers = [self.second.with_key_of(key) for key in (added, self.leaked, self.ann)]
        harness.wait_for(
            "only the new key can read",
            lambda: [each.request("GET", "data", "changed").status for each in readers],
            until=lambda found: found == [200, 403, 403],
        )
        self.at_source("group", "create", "later")  # The standby compares its users again.
        self.standby.catch_up()
        self.expect_revocations()
        self.sign_in("ann", ["staff"])
        harness.wait_for(
            "a later sign-in counts",
            lambda: readers[2].request("GET", "data", "changed").status == 200,
        )
        for site in self.first, self.second:
            site.wait_for_status(lambda status: "standby_revoked_keys" in str(status))
        Standby(self.first, self.source).run("demote", "--yes")
        self.assertIn("rewind", self.standby.run("promote", "--diverged", "--yes", code=1).stderr)
        self.assertEqual(self.standby.query("promote", "--yes")["source_role"], "demoted")

    def test_bringing_the_newer_data_back_keeps_the_later_writes_of_the_source(self):
        demote, promote = manual.steps(GUIDE, "Bring the newer data back")
        rejected = self.standby.run("promote", "--diverged", "--yes", code=1)
        self.assertIn("still accepts writes", rejected.stderr)
        manual.Reader.of_cluster(self.first).run(demote)
        self.assertIn("different histories", self.standby.run("promote", "--yes", code=1).stderr)
        self.expect_pause()
        manual.Reader.of_cluster(self.second).run(promote)

        back = Standby(self.first, self.second.create_key("--standby"))
        back.run("start", "--yes", "--wait")
        self.assertEqual(contents(self.source), self.NEWER)
        self.assertRegex(back.run("problems").stdout, f"{self.newer.access_key}: .* lacked it")
        self.standby.run("demote", "--yes")
        back.run("promote", "--yes")
        self.assertEqual(self.diverged(back), self.RESTORED)
        self.assertEqual(self.leaked.request("GET", "data", "changed").status, 403)


class DestinationRollback(SiteTest):
    def test_replication_pauses_and_then_sends_the_lost_replicas(self):
        site, destination = self.site(tls=False), self.site(RestorableSite, tls=False)
        pair = Pair(site, destination.store(), "plain")
        destination.take_snapshot()
        pair.start()
        pair.put("undone")
        pair.assert_equal()
        site.stop()  # A new sender stores the destination's position before it sends.
        site.start_all()
        pair.put("later")
        pair.assert_equal()
        site.stop()
        destination.roll_back()
        site.start_all()
        pair.wait("the destination was restored", state="paused")
        pair.run("replication", "resume", pair.name)
        pair.assert_equal()


if __name__ == "__main__":
    harness.main()

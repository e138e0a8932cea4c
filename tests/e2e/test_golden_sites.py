#!/usr/bin/env python3
"""This build continues a standby and a replication that feature level 18 stored.

The first site wrote three rounds of changes. The second was down during the last one. As the
archive ages, the first site can expire these changes from its feed, and the standby then compares
listings.
"""

import disks
import golden
import golden_sites
import harness
from golden_sites import PLAIN, PUSHED, ROOT, StoredSite, contents
from replication_pair import Pair
from standby_lab import SiteTest, Standby, iso


class StoredSites(SiteTest):
    def setUp(self) -> None:
        golden_sites.enter_root()
        self.addCleanup(disks.unmount, ROOT.parent)
        self.manifest = golden.unpack("sites_23dc52b.tar.xz", ROOT)
        self.rounds = self.manifest["rounds"]
        self.second = self.site(StoredSite, name="second")
        key = self.manifest["root_key"]
        self.copy = self.second.store().replace(
            access_key=key["AWS_ACCESS_KEY_ID"], secret_key=key["AWS_SECRET_ACCESS_KEY"]
        )
        self.standby = Standby(self.second, self.copy)

    def test_the_standby_is_promoted_to_an_earlier_time_without_its_source(self) -> None:
        status = self.standby.wait("the standby reports its status", bool)
        self.assertEqual(contents(self.copy), self.rounds["two"]["contents"])
        complete = status["complete_until_ms"]
        self.assertGreaterEqual(complete, self.rounds["two"]["complete_until_ms"])
        self.assertLess(complete, self.rounds["three"]["started_ms"])
        retained = self.standby.query("deleted", PLAIN)["versions"]
        self.assertEqual([each["key"] for each in retained], ["inline", "one", "sharded"])
        self.assertEqual(retained, self.manifest["retained"])

        self.standby.run("promote", "--to", iso(self.rounds["one"]["complete_until_ms"]), "--yes")
        self.assertEqual(contents(self.copy), self.rounds["one"]["contents"])
        self.copy.put(PLAIN, "promoted", b"data")

    def test_both_copies_receive_their_backlog_once(self) -> None:
        first = self.site(StoredSite, name="first")
        self.standby.catch_up()
        self.assertEqual(contents(self.copy), self.rounds["three"]["contents"])
        pair = Pair(first, self.second.store(), PUSHED, exists=True)
        pair.assert_equal()
        self.assertEqual(pair.replica("three"), b"three")


if __name__ == "__main__":
    harness.main()

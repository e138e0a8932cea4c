#!/usr/bin/env python3
"""The command-line tools of the client guide, with a key for one bucket and without HTTPS."""

import re

import harness
import manual
import recipes

PAGE = "guides/clients.md"
S5CMD = recipes.conda("s5cmd")


class Clients(harness.ClusterTest):
    cluster_options = {"nodes": 1, "rs": "1+0"}

    def test_each_tool_lists_the_uploaded_file(self) -> None:
        operator = manual.Reader.of_cluster(self.cluster)
        created = operator.run("predastore key create --read-write photos")
        key_id, secret = re.findall(r"(?m)^(?:access_key_id|secret_access_key) +(\S+)", created)
        home = self.cluster.base / "client"
        client = recipes.Shell(home, {"HOME": str(home), "PATH": f"{S5CMD}:/usr/bin:/bin"})
        address = self.cluster.endpoint().removeprefix("http://")
        client.values = {"10.0.0.1:9000": address, "KEY_ID": key_id, "SECRET": secret}
        client.run("mkdir photos; echo purr >photos/cat.jpg")

        client.follow(PAGE, "Settings")
        client.follow(PAGE, "AWS CLI")
        listings = client.follow(PAGE, "Other command-line tools")
        self.assertRegex(listings, r" 5 +cat\.jpg\n.* 5 +s3://photos/cat\.jpg\n")


if __name__ == "__main__":
    harness.main()

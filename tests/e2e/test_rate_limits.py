#!/usr/bin/env python3
"""Rate limits of users, on one node."""
import concurrent.futures
import os
import time
import unittest

import harness
from declared_server import s3_client
from harness import MIB
from iam_clients import allow, client, outcome
from joined_cluster import JoinedCluster
from outcomes import timing


class RateLimits(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = JoinedCluster(nodes=1, rs="1+0", settings=(
            '[limits]\nconnections = 128\nget_memory_bytes = "16MiB"'))
        cls.addClassCleanup(cls.cluster.close)
        cls.root = client(cls.cluster, "s3")
        cls.root.create_bucket(Bucket="data")

    def user(self, name, *limits):
        """Two clients with different keys, and without retries."""
        self.cluster.run("user", "create", name, *limits, "--dir", self.cluster.dir)
        iam = client(self.cluster, "iam")
        iam.put_user_policy(UserName=name, PolicyName="all", PolicyDocument=allow("s3:*"))
        keys = [iam.create_access_key(UserName=name)["AccessKey"] for _ in range(2)]
        return [s3_client(f"127.0.0.1:{self.cluster.s3_port}", key["AccessKeyId"],
                          key["SecretAccessKey"]) for key in keys]

    def test_all_keys_and_connections_of_a_user_share_the_request_limit(self):
        clients = self.user("busy", "--requests-per-second", "2")
        start = time.monotonic()
        results = [outcome(s3.list_buckets) for s3 in clients * 15]
        self.assertLessEqual(results.count("ok"), 2 + 2 * (time.monotonic() - start))
        self.assertEqual(set(results), {"ok", "503 SlowDown"})
        self.cluster.run("user", "set", "busy", "--requests-per-second", "0",
                         "--dir", self.cluster.dir)
        self.assertEqual({outcome(s3.list_buckets) for s3 in clients * 5}, {"ok"})

    def test_an_upload_and_a_download_share_the_bandwidth(self):
        reader, writer = self.user("paced", "--bytes-per-second", "1MiB")
        body = os.urandom(3 * MIB // 2)
        self.root.put_object(Bucket="data", Key="down", Body=body)
        start = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            upload = pool.submit(writer.put_object, Bucket="data", Key="up", Body=body)
            self.assertEqual(reader.get_object(Bucket="data", Key="down")["Body"].read(), body)
            upload.result()
        self.assertGreaterEqual(time.monotonic() - start, 1.99)
        self.assertEqual(self.root.get_object(Bucket="data", Key="up")["Body"].read(), body)

    def test_paced_downloads_leave_connections_and_memory_for_others(self):
        s3, _ = self.user("slow", "--bytes-per-second", "10KiB")
        body = os.urandom(4 * MIB)
        self.root.put_object(Bucket="data", Key="large", Body=body)

        def start_download():
            self.addCleanup(s3.get_object(Bucket="data", Key="large")["Body"].close)

        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            results = set(pool.map(outcome, [start_download] * 48))
        self.assertEqual(results, {"ok", "503 SlowDown"})
        self.assertEqual(outcome(s3.list_buckets), "ok")
        start = time.monotonic()
        self.assertEqual(self.root.get_object(Bucket="data", Key="large")["Body"].read(), body)
        with timing():
            self.assertLess(time.monotonic() - start, 5)


if __name__ == "__main__":
    harness.main()

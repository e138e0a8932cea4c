#!/usr/bin/env python3
"""Concurrent runs share no port or directory."""

import concurrent.futures

import harness
from temporary_server import TemporaryServerTest, store_of


class ManyRuns(TemporaryServerTest):
    def store_an_object(self, number):
        bucket = f"bucket-{number}"
        process, variables = self.start("--bucket", bucket, PREDASTORE_THREADS=1 + number % 2)
        store = store_of(variables)
        store.put(bucket, "key", b"data")
        self.assertEqual(store.buckets(), [bucket])
        self.finish(process)

    def test_200_runs_succeed_and_leave_nothing(self):
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            list(pool.map(self.store_an_object, range(200)))
        self.assert_nothing_remains()


if __name__ == "__main__":
    harness.main()

#!/usr/bin/env python3
"""DuckDB from PyPI writes and queries Parquet files in a bucket, through the fsspec file system that it offers to Python for storage that its
own package cannot reach. Its packages have 60 MB, so it runs with PREDASTORE_SOAK=1 only."""
import os
import subprocess
import unittest

import harness
from python_packages import install_duckdb

ROWS, GROUPS = 2_000_000, 5
# Its arguments are the bucket and the endpoint; keys come from the environment.
PROGRAM = """
import sys, duckdb, fsspec
bucket, endpoint = sys.argv[1:]
files = fsspec.filesystem("s3", endpoint_url=endpoint)
db = duckdb.connect()
db.register_filesystem(files)
db.sql("create table made as select i as id, i %% %d as part, md5(i::varchar) as text from range(%d) as t(i)")
db.sql(f"copy made to 's3://{bucket}/whole.parquet' (format parquet)")
size = files.size(f"{bucket}/whole.parquet")
assert size > 50_000_000, size  # several parts of a multipart upload, and reads of ranges
for part in range(%d):
    db.sql(f"copy (from made where part = {part}) to 's3://{bucket}/parts/part={part}/rows.parquet' (format parquet)")
same = "select count(*), sum(id), bit_xor(hash(id, text)) from "
expected = db.sql(same + "made").fetchall()
assert db.sql(same + f"'s3://{bucket}/whole.parquet'").fetchall() == expected
listed = f"read_parquet('s3://{bucket}/parts/*/*.parquet', hive_partitioning = true)"
assert db.sql(same + listed).fetchall() == expected
few = db.sql(f"select text from 's3://{bucket}/whole.parquet' where id = 1234567").fetchall()
assert few == db.sql("select md5('1234567')").fetchall(), few
by_part = db.sql(f"select part, count(*) from {listed} group by part order by part").fetchall()
assert by_part == [(part, %d) for part in range(%d)], by_part
""" % (GROUPS, ROWS, GROUPS, ROWS // GROUPS, GROUPS)


class DuckDb(harness.ClusterTest):
    @classmethod
    def setUpClass(cls):
        if not os.environ.get("PREDASTORE_SOAK"):
            raise unittest.SkipTest("needs 60 MB of packages: only with PREDASTORE_SOAK=1")
        super().setUpClass()

    def test_parquet_files_are_written_and_queried(self):
        bucket = self.bucket()
        done = subprocess.run([install_duckdb(), "-c", PROGRAM, bucket, self.cluster.endpoint(2)], env=self.cluster.client_env(2), capture_output=True,
                              text=True, timeout=600)
        self.assertEqual(done.returncode, 0, done.stderr[-3000:])


if __name__ == "__main__":
    if os.environ.get("PREDASTORE_SOAK"):
        install_duckdb()  # before the tests, whose network has no way out
    harness.main()

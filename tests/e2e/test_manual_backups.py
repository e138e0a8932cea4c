#!/usr/bin/env python3
"""The guide to immutable backups, on two clusters with HTTPS."""

import datetime
import os
import pathlib
import re
import shutil
import tempfile
import unittest

import harness
import manual
from iam_clients import outcome

GUIDE = "guides/immutable_backups.md"
PGBACKREST = "Back up PostgreSQL with pgBackRest"
POSTGRES = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin"), default=None)
SITE = {"nodes": 1, "rs": "1+0", "tls": True}


def printed_key(output: str) -> dict[str, str]:
    fields = dict(re.findall(r"(?m)^(\w+) +(\S+)$", output))
    return {"KEY_ID": fields["access_key_id"], "SECRET": fields["secret_access_key"]}


class DatabaseUser(manual.Reader):
    """PostgreSQL does not run as root."""

    def command_line(self, script: str) -> list[str]:
        switch = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
        return (switch if os.geteuid() == 0 else []) + super().command_line(script)


class BackupTest(harness.ClusterTest):
    cluster_options = SITE

    def setUp(self) -> None:
        self.first = manual.Reader.of_cluster(self.cluster)
        bucket, rule, key, check = manual.steps(GUIDE, "Protect the bucket")
        self.first.run(bucket)
        self.first.run(rule)
        self.key = printed_key(self.first.run(key))
        self.first.values |= self.key
        self.first.run(check, codes=(1,))


class TwoSites(BackupTest):
    def test_a_backup_survives_its_stolen_key_at_both_sites(self) -> None:
        site = harness.Cluster(**SITE)
        self.addCleanup(site.close)
        first, second = self.first, manual.Reader.of_cluster(site)
        bucket, key, start, status, verify = manual.steps(GUIDE, "Copy it to a second site")
        second.run(bucket)
        first.values |= printed_key(second.run(key))
        first.values["s3.example.com"] = site.endpoint().removeprefix("https://")
        (first.directory / "secret.txt").write_text(str(first.values["SECRET"]))
        shutil.copy(site.s3_ca, first.directory / "s3.pem")
        first.run(start)

        self.cluster.env["AWS_ACCESS_KEY_ID"] = self.key["KEY_ID"]
        self.cluster.env["AWS_SECRET_ACCESS_KEY"] = self.key["SECRET"]
        tool, remote = self.cluster.boto3(), site.boto3()
        dump = {"Bucket": "backups", "Key": "dump"}
        version = tool.put_object(**dump, Body=b"dump")["VersionId"]
        first.wait(status)
        first.run(verify)
        before = datetime.datetime.now(datetime.UTC).isoformat(timespec="milliseconds")

        for client in tool, self.s3:
            removal = outcome(lambda s3=client: s3.delete_object(**dump, VersionId=version))
            self.assertEqual(removal, "403 AccessDenied")
        tool.put_object(**dump, Body=b"ransom")
        tool.delete_object(**dump)
        first.wait(status)
        self.assertEqual(remote.list_objects_v2(Bucket="backups-copy")["KeyCount"], 0)

        def assert_restored(reader: manual.Reader, name: str) -> None:
            reader.run(f"predastore lifecycle pause {name}")
            reader.run(f"predastore bucket restore {name} --at {before} --wait")
            first.wait(status)
            restored = remote.get_object(Bucket="backups-copy", Key="dump")
            self.assertEqual(restored["Body"].read(), b"dump")
            reader.run(f"predastore lifecycle resume {name}")

        assert_restored(first, "backups")
        tool.delete_object(**dump)
        first.wait(status)
        assert_restored(second, "backups-copy")


@unittest.skipUnless(POSTGRES and shutil.which("pgbackrest"), "needs pgbackrest and postgresql")
class PgBackRest(BackupTest):
    def test_a_database_is_backed_up_and_restored(self) -> None:
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        variables = {
            "PATH": f"{POSTGRES}:{os.environ['PATH']}",
            "PGDATA": f"{home}/main",
            "PGHOST": str(home),
            "PGCTLTIMEOUT": "240",
            "PGBACKREST_CONFIG": f"{home}/pgbackrest.conf",
            "PGBACKREST_LOCK_PATH": str(home),
            "PGBACKREST_LOG_PATH": str(home),
            "PGBACKREST_SPOOL_PATH": str(home),
            "PGBACKREST_PROCESS_MAX": "2",
        }
        values = self.key | {
            "s3.example.org": "localhost",
            "port=9000": f"port={self.cluster.s3_port}",
            "/etc/ssl/certs": home,
            "/var/lib/postgresql/15": home,
            "/usr/lib/postgresql/15/bin": POSTGRES,
        }
        user = DatabaseUser(home, variables, values)
        shutil.copyfile(self.cluster.s3_ca, home / "s3.pem")
        if os.geteuid() == 0:
            shutil.chown(home, "postgres")
        repository, archiving = manual.blocks(GUIDE, PGBACKREST, "ini")
        user.run(f"cat >pgbackrest.conf <<'END'\n{repository}END")
        local = f"listen_addresses = ''\nunix_socket_directories = '{home}'\nfsync = off\n"
        user.run(f"initdb --no-sync && cat >>main/postgresql.conf <<'END'\n{archiving}{local}END")
        for name in "main", "restored":
            self.addCleanup(user.run, f"pg_ctl stop -D {name} --mode immediate", codes=(0, 1))
        user.run("pg_ctl start --log postgres.log")
        user.run("psql -c 'create table orders as select generate_series(1, 1234)'")
        user.follow(GUIDE, PGBACKREST)

        output = user.follow(GUIDE, "Rehearse a restore of PostgreSQL")
        self.assertRegex(output, r"count\s+-+\s+1234\n")


if __name__ == "__main__":
    harness.main()

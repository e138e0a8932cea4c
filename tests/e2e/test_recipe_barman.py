#!/usr/bin/env python3
"""The recipe for Barman Cloud, with Debian's PostgreSQL."""

import pathlib
import pwd

import harness
import manual
import recipes

POSTGRES = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin"))
PACKAGES = ("barman==3.21.1", "psycopg2-binary==2.9.13", *recipes.boto3_packages())
ARCHIVED = "select last_archived_wal >= '{}' from pg_stat_archiver"


class DatabaseUser(recipes.Shell):
    """PostgreSQL does not run as root. In a user namespace, it can still read the checkout."""

    def command_line(self, script: str) -> list[str]:
        user = pwd.getpwnam("postgres")
        switch = ["unshare", f"--map-user={user.pw_uid}", f"--map-group={user.pw_gid}"]
        return switch + super().command_line(script)


class Barman(recipes.RecipeTest):
    page = "applications/barman.md"
    programs = (recipes.pypi("barman", *PACKAGES), POSTGRES)

    def query(self, statement: str) -> str:
        return self.app.run(f'psql -Atq -c "{statement}"').strip()

    def test_a_restore_has_the_changes_after_the_backup(self) -> None:
        home = self.app.directory
        self.app = DatabaseUser(home, self.app.env | {"PGHOST": str(home)})
        self.app.values = self.values
        self.values |= {"/etc/postgresql/15": home, "/usr/lib/postgresql/15/bin": POSTGRES}
        self.app.env["PGCTLTIMEOUT"] = "240"
        for name in "main", "restored":
            self.addCleanup(self.app.run, f"pg_ctl stop -D {name} -m immediate", codes=(0, 1))
        self.app.run("initdb --no-sync main")
        local = f"listen_addresses = ''\nunix_socket_directories = '{home}'\nfsync = off\n"
        self.perform(recipes.File("main/postgresql.auto.conf", local))
        self.follow("Set up")
        # Debian keeps the configuration outside the data directory, and so out of the backup.
        self.app.run("mkdir etc && mv main/postgresql.conf etc")
        self.app.run("pg_ctl start -D main -o '-c config_file=etc/postgresql.conf' -l main.log")

        self.query("create table orders as select generate_series(1, 1000) as id")
        self.follow("Back up")
        self.query("insert into orders select generate_series(1001, 1234)")
        segment = self.query("select pg_walfile_name(pg_switch_wal())")
        self.app.wait(manual.Step(f'psql -At -c "{ARCHIVED.format(segment)}"', "t"))
        self.assertEqual(self.query("select failed_count from pg_stat_archiver"), "0")

        stored = self.object_keys("postgres")
        self.assertRegex(self.follow("Check a restore"), r"count\s+-+\s+1234\n")
        self.assertEqual(self.object_keys("postgres"), stored)


if __name__ == "__main__":
    harness.main()

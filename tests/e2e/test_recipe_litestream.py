#!/usr/bin/env python3
"""The recipe for Litestream."""

import contextlib
import signal
import sqlite3

import harness
import recipes

POLL = "rm -f poll.db; litestream restore -config /etc/litestream.yml -o poll.db /srv/app.db"


class Litestream(recipes.RecipeTest):
    page = "applications/litestream.md"
    programs = (recipes.conda("litestream"),)
    paths = ("/etc/litestream.yml", "/srv")

    def rows(self, name: str) -> list[tuple[bytes]]:
        with contextlib.closing(sqlite3.connect(self.app.directory / name)) as database:
            return database.execute("select body from notes order by rowid").fetchall()

    def test_a_lost_database_is_restored_with_its_last_changes(self) -> None:
        for directory in "/etc", "/srv":
            self.path(directory).mkdir()
        source = self.path("/srv/app.db")
        database = sqlite3.connect(source, timeout=120, isolation_level=None)
        self.addCleanup(database.close)
        database.executescript("pragma journal_mode = wal; create table notes (body)")
        self.follow("Set up")
        (replicate,) = recipes.actions(self.page, "Replicate")
        process = self.start(replicate)

        def is_replicated() -> bool:
            self.app.run(POLL, codes=(0, 1))
            return (self.app.directory / "poll.db").exists() and self.rows("poll.db") == rows

        for size in 100, 12 * harness.MIB, 100:
            database.execute("insert into notes values (randomblob(?))", (size,))
            rows = self.rows(str(source))
            self.wait_for(f"a row of {size} bytes is replicated", is_replicated)

        self.stop(process, signal.SIGKILL)
        database.close()
        self.app.run("rm -r /srv")
        self.follow("Check a restore")
        self.assertTrue(self.rows("restored.db") == rows, "the restored rows differ")


if __name__ == "__main__":
    harness.main()

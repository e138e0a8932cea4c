#!/usr/bin/env python3
"""The recipe for ClickHouse, with its engine in chDB."""

import harness
import manual
import recipes

PACKAGES = ("chdb==4.6.0", "chdb-core==26.12.0")
CLIENT = """import sys, chdb.session
with chdb.session.Session(sys.argv[1]) as session:
    for statement in sys.stdin.read().split(";"):
        print(session.query(statement, "CSV"), end="")
"""
ORDERS = """CREATE DATABASE shop;
CREATE TABLE shop.orders ENGINE MergeTree ORDER BY id
AS SELECT number AS id, randomString(400) AS note FROM numbers(100000)"""
CHECKSUM = "SELECT sum(cityHash64(id, note)) FROM {}.orders"


class ClickHouse(recipes.RecipeTest):
    page = "applications/clickhouse.md"
    programs = (recipes.pypi("clickhouse", *PACKAGES),)

    def query(self, machine: str, statements: str) -> str:
        return self.app.run(f"python client.py {machine} <<'END'\n{statements}\nEND")

    def test_a_database_is_restored_on_another_machine(self) -> None:
        self.perform(recipes.File("client.py", CLIENT))
        self.follow("Set up")
        backup, restore, check = manual.blocks(self.page, language="sql")
        checksum = self.query("first", f"{ORDERS};{CHECKSUM.format('shop')}")
        self.assertRegex(checksum, r"^\d+\n$")
        self.assertIn("BACKUP_CREATED", self.query("first", backup))

        self.assertIn("RESTORED", self.query("second", restore))
        self.assertEqual(self.query("second", CHECKSUM.format("restored")), checksum)
        self.assertEqual(self.query("second", check), "100000\n")


if __name__ == "__main__":
    harness.main()

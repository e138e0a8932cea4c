#!/usr/bin/env python3
"""The recipe for restic, with the latest release and with Debian's."""

import datetime

import harness
import recipes


class Restic(recipes.RecipeTest):
    page = "applications/restic.md"
    programs = (recipes.conda("restic"),)
    paths = ("/etc/restic", "/srv")

    def test_a_backup_is_restored_after_its_key_has_deleted_it(self) -> None:
        source = self.path("/srv")
        self.values["restored/srv"] = f"restored{source}"
        self.write_files(source)
        self.follow("Set up")
        self.follow("Back up")
        files = self.write_files(source)
        self.follow("Back up")

        self.values["2026-01-31T12:00:00Z"] = datetime.datetime.now(datetime.UTC).isoformat()
        attacker = self.client(*self.keys[0])
        for key in self.object_keys("restic"):
            attacker.delete_object(Bucket="restic", Key=key)
        attacker.put_object(Bucket="restic", Key="config", Body=b"ransom")
        self.follow("Undo an attack")

        self.forget_local_state()
        self.follow("Check a restore")
        self.assertEqual(harness.sha256_of_tree(f"{self.app.directory}/restored{source}"), files)


class DebianRestic(Restic):
    programs = ()


if __name__ == "__main__":
    harness.main()

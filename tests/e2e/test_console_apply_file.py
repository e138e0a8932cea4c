#!/usr/bin/env python3
"""The console warns when it changes a setting that the node's apply file declares."""

import harness
from console_browser import ConsoleTest, button, expect, field
from console_machine import Machine


class DeclaredSettings(ConsoleTest):
    cluster_class = Machine

    def test_a_change_through_the_s3_api_names_the_file(self):
        file = self.cluster.base / "store.toml"
        file.write_text("[buckets.mail]\nversioning = false")
        self.cluster.restart("", PREDASTORE_APPLY=file)
        page = self.open("buckets/mail/settings")
        page.get_by_role("tab", name="Versioning and lock").click()
        field(page, "Enable versioning").check()
        button(field(page, "Versioning"), "Save").click()
        expect(page.locator(".toast.tone-warning")).to_contain_text(f"the apply file {file} ")


if __name__ == "__main__":
    harness.main()

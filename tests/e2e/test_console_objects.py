"""The Objects pages of the web console: browsing, names, preview, tags, versions and deletion."""
import base64

import harness
from console_browser import PHONE, SOAK, button, expect, field, go, review
from console_storage import StorageTest, downloaded, names, route

MARKUP = "<img src=x onerror=alert(1)>"
# A key, and the names on which a user clicks to reach it.
HOSTILE_KEYS = {
    MARKUP: [MARKUP],
    "..": [".."],
    "../up": ["../", "up"],
    "a//b": ["a/", "/", "b"],
    "%2e": ["%2e"],
    "a%20b+/c d/x": ["a%20b+/", "c d/", "x"],
    "__proto__": ["__proto__"],
    "line\r\nend\x01": ["line⟨U+000D⟩⟨U+000A⟩end⟨U+0001⟩"],
    "tab\tand\rreturn": ["tab⟨U+0009⟩and⟨U+000D⟩return"],
    "cat\u202egpj.exe": ["cat⟨U+202E⟩gpj.exe"],
    " ?a=b&key=c#d ": ["␣?a=b&key=c#d␣"],
    "é" * 512: ["é" * 512],
}
PNG = base64.b64decode("iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk"
                       "YPhfDwAChwGA60e6kgAAAABJRU5ErkJggg==")


def entry(page, name):
    return names(page).and_(page.get_by_title(name, exact=True))


class Objects(StorageTest):
    def test_c6_hostile_names_are_text_and_can_be_opened_downloaded_and_deleted(self):
        bucket = self.bucket("names")
        self.put(bucket, {key: key.encode() for key in HOSTILE_KEYS})
        page = self.open(route(bucket))
        expect(names(page)).to_have_count(len(HOSTILE_KEYS))
        review(page, "objects-names")
        for key, path in HOSTILE_KEYS.items():
            for name in path:
                entry(page, name).click()
                expect(page.get_by_role("heading", level=1)).to_have_text(name)
            if key == "a%20b+/c d/x":
                page.reload()
            self.assertEqual(downloaded(page, button(page, "Download")), key.encode())
            expect(page.locator("main img")).to_have_count(0)
            page.locator(".breadcrumbs").get_by_role("link", name=bucket).click()
        field(page, "Select all").check()
        button(page, "Delete").click()
        review(page, "delete-names")
        button(page.get_by_role("dialog"), "Delete").click()
        expect(page.get_by_text("This bucket is empty")).to_be_visible()
        self.assertEqual(self.keys(bucket), [])

    def test_contents_metadata_and_tags_never_become_markup(self):
        bucket = self.bucket("preview")
        svg = '<svg xmlns="http://www.w3.org/2000/svg" onload="alert(1)"/>'
        self.put(bucket, {"page.html": MARKUP.encode()}, ContentType="text/html", Metadata={
            "note": MARKUP, "__proto__": "x", "author": "=?UTF-8?Q?Zo=C3=AB=E2=80=AE?="})
        self.put(bucket, {"drawing.svg": svg.encode()}, ContentType="image/svg+xml")
        self.put(bucket, {"photo": PNG, "zeros": bytes(100), "long": b"0123456789\n" * 30000})
        page = self.open(route(bucket, key="photo"))
        expect(page.get_by_alt_text("Preview of photo")).to_have_js_property("naturalWidth", 1)
        review(page, "object-image")
        for key, text in [("drawing.svg", svg), ("zeros", "No preview"), ("page.html", MARKUP),
                          ("long", "Showing the first 256 KiB of 322 KiB.")]:
            go(page, route(bucket, key=key))
            expect(page.get_by_role("tabpanel")).to_contain_text(text)
            expect(page.locator("main img, main svg:not(.icon)")).to_have_count(0)
        go(page, route(bucket, key="absent"))
        expect(page.get_by_text("Object not found")).to_be_visible()

        go(page, route(bucket, key="page.html"))
        metadata = page.locator(".card", has=page.get_by_role("heading", name="Metadata"))
        expect(metadata.locator("dt, dd")).to_have_text(
            ["__proto__", "x", "author", "Zoë⟨U+202E⟩", "note", MARKUP])
        review(page, "object-text")
        page.get_by_role("tab", name="Tags").click()
        button(page, "Edit tags").click()
        tags = {"__proto__": "../a//b+c d", "Größe": "cat\u202egpj.exe"}
        for number, (key, value) in enumerate(tags.items(), 1):
            field(page, f"Key {number}").fill(key)
            field(page, f"Value {number}").fill(value)
            button(page, "Add tag").click()
        field(page, "Key 3").fill(MARKUP)
        button(page, "Save").click()
        expect(page.get_by_role("dialog").get_by_role("alert")).to_be_visible()
        review(page, "tags-edit")
        button(page, "Remove tag 3").click()
        button(page, "Save").click()
        expect(page.get_by_role("cell")).to_have_text(
            ["Größe", "cat⟨U+202E⟩gpj.exe", "__proto__", "../a//b+c d"])
        review(page, "object-tags")
        stored = self.s3.get_object_tagging(Bucket=bucket, Key="page.html")["TagSet"]
        self.assertEqual({tag["Key"]: tag["Value"] for tag in stored}, tags)

    def test_c1_deleting_a_folder_deletes_exactly_its_prefix(self):
        bucket = self.bucket("folders")
        self.put(bucket, dict.fromkeys(["a", "d/e", "d/x", "d/e/x", "d/e2/x"], b"x"))
        page = self.open(route(bucket, prefix="d/"), viewport=PHONE, dark=True)
        field(page, "Select e/").check()
        review(page, "objects-selected")
        button(page, "Delete").click()
        dialog = page.get_by_role("dialog")
        expect(dialog.get_by_role("listitem")).to_have_text(["d/e/"])
        button(dialog, "Delete").click()
        expect(names(page)).to_have_text(["e2/", "e", "x"])
        self.assertEqual(self.keys(bucket), ["a", "d/e", "d/e2/x", "d/x"])

    def test_c5_delete_follows_wildcards_and_variables_and_reports_denied_keys(self):
        bucket = self.bucket("homes")
        self.put(bucket, dict.fromkeys(["alice/a", "alice/d/b", "alice/d/keep", "bob/a"], b"x"))
        page = self.open(route(bucket, prefix="bob/"), self.user(
            "alice", {"Action": ["s3:ListBucket", "s3:GetObject"], "Resource": "*"},
            {"Action": "s3:DeleteObject*", "Resource": "arn:aws:s3:::homes/${aws:username}/*"},
            {"Effect": "Deny", "Action": "s3:DeleteObject", "Resource": "arn:aws:s3:::*/keep"}))
        field(page, "Select all").check()
        expect(button(page, "Download")).to_be_visible()
        expect(button(page, "Delete")).to_have_count(0)
        go(page, route(bucket, prefix="alice/"))
        expect(names(page)).to_have_text(["d/", "a"])
        field(page, "Select all").check()
        button(page, "Delete").click()
        dialog = page.get_by_role("dialog")
        button(dialog, "Delete").click()
        expect(dialog.get_by_role("alert")).to_contain_text("Failed to delete 1 object; 2 deleted")
        expect(dialog.get_by_role("alert")).to_contain_text("alice/d/keep")
        review(page, "delete-denied")
        self.assertEqual(self.keys(bucket), ["alice/d/keep", "bob/a"])

    def test_c9_a_long_list_is_virtualized_and_works_by_keyboard(self):
        bucket, count = self.bucket("long"), 10_000 if SOAK else 1050
        # Stores logs/0000000000 and so on, much faster than boto3 does.
        self.command("bench", "stat", "--bucket", bucket, "--prefix=logs/", "--size=1", "--keep",
                     f"--objects={count}", "--concurrency=32", "--requests=1", "--warm-up=0s")
        page = self.open(route(bucket, prefix="logs/"))
        grid, last = page.get_by_role("grid"), f"{count - 1:010}"
        expect(page.get_by_text("1,000 objects (1,000 B). Scroll down")).to_be_visible()
        review(page, "objects-long")
        for loaded in range(1000, count, 1000):
            grid.press("End")
            expect(page.locator(".object-footer")).to_contain_text(
                f"{min(loaded + 1000, count):,} objects")
        expect(grid).to_have_attribute("aria-rowcount", str(count + 1))
        grid.press("End")
        expect(entry(page, last)).to_be_in_viewport()
        self.assertLess(grid.get_by_role("row").count(), 60)

        grid.press("Enter")
        expect(page.get_by_role("heading", level=1)).to_have_text(last)
        page.go_back()
        expect(entry(page, last)).to_be_in_viewport()
        for key in "ArrowUp", "Space", "Delete":
            grid.press(key)
        dialog = page.get_by_role("dialog")
        expect(dialog.get_by_role("listitem")).to_have_text([f"logs/{count - 2:010}"])
        page.keyboard.press("Escape")
        expect(grid).to_be_focused()

        field(page, "Search by prefix").fill("000000102")
        expect(names(page)).to_have_text([f"000000102{digit}" for digit in range(10)])
        button(grid, "Name").click()
        expect(names(page).first).to_have_text("0000001029")
        field(page, "Search by prefix").fill("x")
        expect(page.get_by_text("No matching objects")).to_be_visible()

        go(page, route(bucket))
        field(page, "Select logs/").check()
        button(page, "Delete").click()
        batches = []

        def hold_the_second(batch):
            batches.append(batch)
            if len(batches) != 2:
                batch.continue_()
        page.route("**/s3?*delete=*", hold_the_second)
        button(dialog, "Delete").click()
        expect(dialog.get_by_text("1,000 objects deleted")).to_be_visible()
        review(page, "delete-progress")
        # Playwright delivers events only during its calls.
        harness.wait_for("the second batch", lambda: page.evaluate("0") or len(batches) == 2, 90)
        batches[1].continue_()
        expect(page.get_by_text("This bucket is empty")).to_be_visible()
        self.assertEqual(self.keys(bucket), [])

    def test_versions_are_restored_and_deleted_also_for_a_deleted_object(self):
        bucket, key = self.versioned_bucket("versions"), "a b+?.txt"
        self.put(bucket, {key: b"first"}, Metadata={"n": "1"}, StorageClass="STANDARD_IA")
        self.put(bucket, {key: b"second", f"{key}.bak": b"other"})
        self.s3.delete_object(Bucket=bucket, Key=key)
        page = self.open(route(bucket))
        expect(names(page)).to_have_text([f"{key}.bak"])
        field(page, "Show deleted").check()
        expect(names(page)).to_have_text([key, f"{key}.bak"])
        review(page, "objects-deleted")
        entry(page, key).click()
        rows, dialog = page.locator("tbody tr"), page.get_by_role("dialog")
        expect(rows).to_contain_text(["Delete marker", "6 B", "5 B"])
        expect(page.locator(".page-header .badge")).to_have_text("Deleted")
        review(page, "object-deleted")
        self.assertEqual(downloaded(page, button(rows.nth(1), "Download this version")), b"second")

        button(rows.last, "Restore").click()
        review(page, "version-restore")
        button(dialog, "Restore").click()
        expect(rows).to_contain_text(["Current", "Delete marker", "6 B", "5 B"])
        expect(button(page, "Share")).to_be_visible()
        review(page, "object-versions")
        restored = self.s3.get_object(Bucket=bucket, Key=key)
        self.assertEqual((restored["Body"].read(), restored["Metadata"], restored["StorageClass"]),
                         (b"first", {"n": "1"}, "STANDARD_IA"))
        for label, count in ("Delete permanently", 3), ("Remove marker", 2):
            button(rows.first, "Delete this version").click()
            button(dialog, label).click()
            expect(rows).to_have_count(count)
        self.assertEqual(self.get(bucket, key), b"second")
        rows.last.get_by_role("link").click()
        expect(field(page, "Contents")).to_have_text("first")
        page.get_by_role("link", name="Show the current version").click()
        expect(field(page, "Contents")).to_have_text("second")

        button(page, "Delete").click()
        field(dialog, "Delete all versions permanently").check()
        button(dialog, "Delete permanently").click()
        expect(names(page)).to_have_text([f"{key}.bak"])
        left = self.s3.list_object_versions(Bucket=bucket)
        self.assertEqual([version["Key"] for version in left["Versions"]], [f"{key}.bak"])
        self.assertNotIn("DeleteMarkers", left)


if __name__ == "__main__":
    harness.main()

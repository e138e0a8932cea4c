#!/usr/bin/env python3
"""The object browser loses no data, drops no queued work, and publishes nothing unnoticed."""

import re

import harness
from console_browser import button, confirm, expect, field, go, review, sign_in
from console_settings import bucket_action
from console_storage import (
    StorageTest,
    choose,
    expect_toast,
    more,
    names,
    route,
    task,
    unsigned,
    upload,
    wait_until,
)

NAME_FIELD = "Type the bucket name to confirm"


def files(count):
    return [
        {"name": f"{number:02}", "mimeType": "text/plain", "buffer": b"%d" % number}
        for number in range(count)
    ]


def hold(page, pattern, method):
    """Returns the list in which the matching requests wait."""
    held = []
    page.route(
        re.compile(pattern),
        lambda sent: held.append(sent) if sent.request.method == method else sent.continue_(),
    )
    return held


def release(page, held):
    page.unroute_all(behavior="ignoreErrors")
    held.clear()


class DataSafety(StorageTest):
    cluster_options = {"nodes": 1, "rs": "1+0"}

    def locked_bucket(self, name):
        """`deleted` and `replaced` have a locked version below a marker and a newer version."""
        self.s3.create_bucket(Bucket=name, ObjectLockEnabledForBucket=True)
        self.put(
            name, {"deleted": b"locked", "replaced": b"locked"}, ObjectLockLegalHoldStatus="ON"
        )
        self.put(name, {"replaced": b"newer", "free": b"free"})
        self.s3.delete_object(Bucket=name, Key="deleted")
        return name

    def test_deleting_all_versions_makes_no_locked_version_current(self):
        actions = ["s3:ListBucket*", "s3:GetObject*", "s3:GetBucket*", "s3:DeleteObject*"]
        page = self.open("buckets", self.user("cleaner", {"Action": actions, "Resource": "*"}))
        dialog = page.get_by_role("dialog")
        for bucket in map(self.locked_bucket, ("selected", "emptied")):
            if bucket == "selected":
                go(page, route(bucket, deleted="true"))
                field(page, "Select all").check()
                button(page, "Delete").click()
                field(dialog, "Delete all versions permanently").check()
            else:
                go(page, f"buckets/{bucket}/settings")
                bucket_action(page, "Empty bucket")
                field(dialog, NAME_FIELD).fill(bucket)
            expect(dialog).to_contain_text("Object Lock keeps 2 versions")
            review(page, f"locked-{bucket}")
            dialog.locator("[type=submit]").click()
            deletion = task(page, "Delete")
            expect(deletion.get_by_role("heading")).to_have_text("Deleted 2 of 5 versions")
            expect(deletion.get_by_role("listitem")).to_have_count(2)
            review(page, "task-failed")
            self.assertEqual(self.keys(bucket), [])
            self.assertEqual(
                self.versions(bucket), [("deleted", b"locked"), ("replaced", b"locked")]
            )
            if bucket == "selected":
                button(deletion, "Close task").click()
                expect(deletion).to_have_count(0)

        for version in self.s3.list_object_versions(Bucket=bucket)["Versions"]:
            self.s3.put_object_legal_hold(
                Bucket=bucket,
                Key=version["Key"],
                VersionId=version["VersionId"],
                LegalHold={"Status": "OFF"},
            )
        button(deletion, "Retry failed").click()
        expect_toast(page, "Deleted 5 versions")
        self.s3.delete_bucket(Bucket=bucket)

    def test_the_job_that_empties_a_bucket_makes_no_locked_version_current(self):
        bucket = self.locked_bucket("job")
        page = self.open(f"buckets/{bucket}/settings")
        bucket_action(page, "Empty bucket")
        dialog = page.get_by_role("dialog")
        expect(dialog).to_contain_text("Object Lock keeps 2 versions")
        expect(dialog).to_contain_text("No older version becomes current.")
        field(dialog, NAME_FIELD).fill(bucket)
        review(page, "locked-job")
        button(dialog, "Empty bucket").click()
        expect(dialog).to_contain_text("is done")
        self.assertEqual(self.keys(bucket), [])
        self.assertEqual(self.versions(bucket), [("deleted", b"locked"), ("replaced", b"locked")])

    def test_a_retried_deletion_spares_a_version_null_that_was_rewritten(self):
        bucket = self.bucket("rewritten")
        self.s3.put_bucket_versioning(
            Bucket=bucket, VersioningConfiguration={"Status": "Suspended"}
        )
        self.put(bucket, {"a": b"old", "b": b"old"})
        page = self.open(route(bucket, deleted="true"))
        field(page, "Select all").check()
        button(page, "Delete").click()
        field(page, "Delete all versions permanently").check()
        page.route(re.compile(r"/s3\?.*delete="), lambda sent: sent.fulfill(status=400))
        page.get_by_role("dialog").locator("[type=submit]").click()
        deletion = task(page, "Delete")
        expect(deletion).to_contain_text("2 failed")
        page.unroute_all()
        self.put(bucket, {"a": b"newer"})
        button(deletion, "Retry failed").click()
        wait_until(page, "b is deleted", lambda: "b" not in self.keys(bucket))
        expect(deletion).to_contain_text("Another client has written")
        self.assertEqual(self.contents(bucket), {"a": b"newer"})

    def test_deleting_all_versions_spares_a_version_null_rewritten_after_the_listing(self):
        bucket = self.bucket("raced")
        versioning = self.s3.put_bucket_versioning
        self.put(bucket, {"d/older": b"old"})
        versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
        self.put(bucket, {"d/older": b"numbered"})
        versioning(Bucket=bucket, VersioningConfiguration={"Status": "Suspended"})
        self.put(bucket, {"d/object": b"old", "d/same": b"old", "d/control\x01": b"old"})
        for key in ("d/marker", "d/same-marker", "d/control\x01"):
            self.s3.delete_object(Bucket=bucket, Key=key)
        # This user may list the ETags, but not read the objects.
        actions = ["s3:ListBucket*", "s3:GetBucket*", "s3:DeleteObject*"]
        user = self.user("blind", {"Action": actions, "Resource": "*"})
        page = self.open(route(bucket, deleted="true"), user)
        field(page, "Select all").check()
        button(page, "Delete").click()
        field(page, "Delete all versions permanently").check()
        rewritten = {}

        def rewrite_before(sent):
            if not rewritten:
                rewritten.update(dict.fromkeys(("d/marker", "d/object", "d/older"), b"new"))
                self.put(bucket, rewritten)
            sent.continue_()

        page.route(re.compile(r"/s3\?.*delete="), rewrite_before)
        page.get_by_role("dialog").locator("[type=submit]").click()
        failures = task(page, "Delete").get_by_role("listitem")
        expect(failures.filter(has_text="Another client has written")).to_have_count(3)
        self.assertEqual(self.contents(bucket), rewritten)
        self.assertNotIn("DeleteMarkers", self.s3.list_object_versions(Bucket=bucket))

    def test_a_reload_reports_an_unanswered_question(self):
        bucket = self.bucket("unanswered")
        self.put(bucket, {"00": b"stored"})
        page = self.open(route(bucket))
        upload(page, files(1))
        expect(button(task(page, "Upload"), "Overwrite").first).to_be_visible()
        page.on("dialog", lambda question: question.accept())
        page.reload()
        expect_toast(page, "0 done, 1 not overwritten")

    def start_upload(self, bucket):
        """Returns a page that is sending the first of twelve files, and those requests."""
        page = self.open(route(self.bucket(bucket)))
        held = hold(page, r"/s3\?.*key=0[0-3]", "PUT")
        upload(page, files(12))
        wait_until(page, "four files are being sent", lambda: len(held) == 4)
        return page, held

    def sign_out_elsewhere(self, page):
        url = f"{self.url()}session"
        token = page.request.get(url).json()["user"]["csrf_token"]
        headers = {"Origin": self.url().rstrip("/"), "X-Predastore-Csrf": token}
        self.assertTrue(page.request.delete(url, headers=headers).ok)

    def submit_key(self, page, key):
        field(page, "Access key ID").fill(key[0])
        field(page, "Secret access key").fill(key[1])
        button(page, "Sign in").click()

    def finish_upload(self, page, bucket, cause):
        expect(page.get_by_text(f"{cause} The remaining work is paused.")).to_be_visible()
        review(page, "task-paused")
        self.assertLess(len(self.keys(bucket)), 12)
        button(page, "Resume").click()
        expect(task(page, "Upload").get_by_role("heading")).to_have_text("Uploaded 12 of 12 files")
        self.assertEqual(
            self.contents(bucket), {each["name"]: each["buffer"] for each in files(12)}
        )

    def test_uploads_resume_after_a_sign_out_in_another_tab(self):
        page, held = self.start_upload("signed-out")
        self.sign_out_elsewhere(page)
        release(page, held)
        expect(page.get_by_text("other tasks are unfinished")).to_be_visible()
        review(page, "sign-in-unfinished")
        self.submit_key(page, self.root_key())
        self.finish_upload(page, "signed-out", "The session ended.")

    def test_uploads_resume_after_a_new_sign_in_in_another_tab(self):
        page, held = self.start_upload("renewed")
        sign_in(page, self.url(), self.root_key())
        release(page, held)
        self.finish_upload(page, "renewed", "The session ended.")

    def test_uploads_resume_after_a_lost_connection(self):
        page, held = self.start_upload("offline")
        page.route(re.compile(r"/(s3\?|session)"), lambda sent: sent.abort())
        for sent in held:
            sent.abort()
        expect(task(page, "Upload").get_by_text("Waiting")).not_to_have_count(0)
        expect(task(page, "Upload").get_by_role("heading")).to_have_text("Uploading (paused)")
        expect(
            task(page, "Upload").get_by_role("listitem").get_by_role("progressbar")
        ).to_have_count(0)
        release(page, held)
        self.finish_upload(page, "offline", "The connection to the server was lost.")

    def test_work_never_continues_as_another_user_and_a_reload_reports_it(self):
        other = self.user("other", {"Action": "s3:*", "Resource": "*"})
        page, held = self.start_upload("foreign")
        self.sign_out_elsewhere(page)
        release(page, held)
        self.submit_key(page, other)
        expect_toast(page, "tasks of the previous user were cancelled")
        expect(task(page, "Upload")).to_have_count(0)
        self.assertLessEqual(set(self.keys("foreign")), {"00", "01", "02", "03"})

        page, held = self.start_upload("reloaded")
        page.on("dialog", lambda question: question.accept())
        page.reload()
        expect_toast(page, "Leaving the page stopped these tasks")

    def test_a_range_starts_at_the_selected_file_after_sorting(self):
        bucket = self.bucket("ranges")
        self.put(bucket, {name: bytes(5 - size) for size, name in enumerate("abcde")})
        page = self.open(route(bucket))
        field(page, "Select a").check()
        button(page.get_by_role("grid"), "Size").click()
        expect(names(page)).to_have_text(list("edcba"))
        field(page, "Select b").click(modifiers=["Shift"])
        button(page, "Delete").click()
        confirm(page, "Delete")
        expect_toast(page, "Deleted 2 objects")
        self.assertEqual(self.keys(bucket), list("cde"))

    def test_a_public_folder_of_the_same_bucket_is_announced(self):
        bucket = self.bucket("site")
        self.put(bucket, {"secret": b"secret"})
        page = self.open(route(bucket))
        dialog = choose(page, "secret", "Copy")
        field(dialog, "Destination key").fill("images-private/")
        self.command("bucket", "set", bucket, "--public-folder=images/")
        confirm(page, "Copy")
        expect_toast(page, "Copied 1 object")

        for action, label in ("Copy", "Destination key"), ("Rename", "New key"):
            choose(page, "secret", action)
            expect(button(dialog, "Cancel")).to_be_visible()
            # The user confirms before the warning has arrived.
            held = hold(page, "/v1/public-access/", "GET")
            field(dialog, label).fill(f"images/{action}")
            button(dialog, action).click()
            release(page, held)
            expect(dialog).to_contain_text("The destination is public")
            expect(dialog.get_by_role("alert")).to_contain_text("Review the warning")
            review(page, "transfer-public")
            self.assertNotIn(f"images/{action}", self.keys(bucket))
            confirm(page, action)
            url = f"{self.cluster.endpoint()}/{bucket}/images/{action}"
            wait_until(page, "the object is public", lambda url=url: unsigned(url)[0] == 200)
        self.assertEqual(
            unsigned(f"{self.cluster.endpoint()}/{bucket}/images-private/secret")[0], 403
        )

    def test_a_move_deletes_only_what_it_has_copied(self):
        source, target = self.bucket("from"), self.bucket("into")
        self.put(
            source,
            {f"d/{name}": name.encode() for name in ("ok", "denied", "taken", "raced", "stuck")},
        )
        self.put(target, {"d/taken": b"theirs"})
        mover = self.user(
            "mover",
            {"Action": "s3:*", "Resource": "*"},
            {"Effect": "Deny", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::into/d/denied"},
        )
        page = self.open(route(source), mover)

        def interfere(sent):
            if sent.request.method != "DELETE":
                sent.continue_()
            elif sent.request.url.endswith("stuck"):
                sent.fulfill(status=409, body="<Error><Message>Refused</Message></Error>")
            else:
                self.put(source, {"d/raced": b"rewritten"})
                sent.continue_()

        page.route(re.compile("key=d%2F(raced|stuck)$"), interfere)
        dialog = choose(page, "d/", "Move")
        field(dialog, "Destination bucket").fill("absent")
        button(dialog, "Move").click()
        expect(dialog.get_by_role("alert")).to_contain_text("bucket does not exist")
        field(dialog, "Destination bucket").fill(target)
        review(page, "move-folder")
        confirm(page, "Move")
        move = task(page, "Move")
        expect(move.get_by_role("heading")).to_have_text("Moved 1 of 5 objects")
        expect(move.get_by_role("listitem")).to_contain_text(
            ["s3:PutObject", "Another client changed it", "Refused", "Already exists"]
        )
        review(page, "move-failed")
        button(move, "Show causes").click()
        expect(dialog).to_contain_text("d/raced: Copied the object, but failed to delete")
        review(page, "task-causes")
        confirm(page, "Close")
        left = {"d/denied": b"denied", "d/raced": b"rewritten"}
        self.assertEqual(self.contents(source), left | {"d/stuck": b"stuck", "d/taken": b"taken"})
        self.assertEqual(self.get(target, "d/taken"), b"theirs")

        # A retry does not rely on a copy that is gone.
        page.unroute_all()
        self.s3.delete_object(Bucket=target, Key="d/stuck")
        button(move, "Retry d/stuck").click()
        button(move, "Overwrite").click()
        expect(move.get_by_role("heading")).to_have_text("Moved 3 of 5 objects")
        self.assertEqual(self.contents(source), left)
        self.assertEqual(
            self.contents(target),
            {f"d/{name}": name.encode() for name in ("ok", "raced", "stuck", "taken")},
        )

    def test_a_move_never_overwrites_one_of_its_own_sources(self):
        bucket = self.bucket("nested")
        self.put(bucket, {"a/x": b"outer", "a/a/x": b"inner", "x": b"top"})
        page = self.open(route(bucket))
        dialog = choose(page, "a/", "Rename")
        field(dialog, "New path").fill("a/b")
        expect(dialog).to_contain_text("The destination is inside a selected folder.")
        expect(button(dialog, "Rename")).to_be_disabled()
        field(dialog, "New path").fill("")
        confirm(page, "Rename")
        rename = task(page, "Rename")
        expect(rename.get_by_role("heading")).to_have_text("Renamed 0 of 2 objects")
        button(rename, "Overwrite").click()
        expect(rename.get_by_role("heading")).to_have_text("Renamed 1 of 2 objects")
        self.assertEqual(self.contents(bucket), {"a/a/x": b"inner", "x": b"outer"})
        button(rename, "Close task").click()
        more(page, "Refresh")
        expect(names(page)).to_have_text(["a/", "x"])

    def test_a_rename_to_another_spelling_of_the_key_deletes_nothing(self):
        bucket = self.versioned_bucket("slashes")
        self.command("bucket", "set", bucket, "--leading-slashes", "strip")
        self.put(bucket, {"a": b"a"})
        page = self.open(route(bucket))
        dialog = choose(page, "a", "Rename")
        field(dialog, "New key").fill("/a")
        expect(dialog).to_contain_text("a folder without a name")
        confirm(page, "Rename")
        button(task(page, "Rename"), "Overwrite").click()
        expect(task(page, "Rename")).to_contain_text("itself a part of the selection")
        self.assertEqual(self.contents(bucket), {"a": b"a"})

    def test_a_folder_is_not_moved_into_another_spelling_of_itself(self):
        bucket = self.bucket("inward")
        self.command("bucket", "set", bucket, "--leading-slashes", "strip")
        self.put(bucket, {"d/a": b"a"})
        page = self.open(route(bucket))
        dialog = choose(page, "d/", "Rename")
        field(dialog, "New path").fill("/d/e/")
        expect(dialog).to_contain_text("a folder without a name")
        confirm(page, "Rename")
        expect(task(page, "Rename")).to_contain_text("itself a part of the selection")
        self.assertEqual(self.keys(bucket), ["d/a"])

    def test_removing_the_marker_null_deletes_no_object_that_has_replaced_it(self):
        bucket = self.bucket("suspended")
        self.s3.put_bucket_versioning(
            Bucket=bucket, VersioningConfiguration={"Status": "Suspended"}
        )
        self.put(bucket, {"a": b"old"})
        self.s3.delete_object(Bucket=bucket, Key="a")
        page = self.open(route(bucket, key="a", tab="versions"))
        button(page, "Delete this version").click()
        self.put(bucket, {"a": b"new"})
        button(page, "Remove marker").click()
        expect(page.get_by_role("dialog")).to_contain_text("Another client has replaced")
        self.assertEqual(self.contents(bucket), {"a": b"new"})


if __name__ == "__main__":
    harness.main()

#!/usr/bin/env python3
"""The console on one machine: identities, Connect, drives, jobs, and every page on a phone and
behind nginx."""
import json
import re
import shutil
import subprocess
import sys
import time

import harness
from console_browser import (
    PHONE,
    ConsoleTest,
    button,
    confirm,
    expect,
    field,
    go,
    heading,
    job_card,
    link,
    review,
)
from console_machine import Machine
from console_proxy import Proxy
from harness import MIB
from iam_clients import allow, client, outcome

# The menu entry of each page, and text that appears only after its data has loaded.
PAGES = {
    "Overview": "Single machine",
    "Buckets": "reports",
    "Cluster": "1 of 1 node up",
    "Jobs": "No active jobs",
    "Imports": "No imports",
    "Live requests": "Waiting for requests",
    "Encryption": "Master key default",
    "Users": "user/reader",
    "Policies": "AmazonS3FullAccess",
    "My access keys": "Used by this session",
    "Connect": "s3://reports",
}


def code(scope, title):
    return scope.locator(".code-block").filter(has_text=title).locator("pre").first


class Pages(ConsoleTest):
    cluster_class = Machine

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.s3.create_bucket(Bucket="reports")
        cls.s3.put_object(Bucket="reports", Key="a.csv", Body=b"1,2\n")
        cls.iam = client(cls.cluster, "iam")
        cls.iam.create_user(UserName="reader")
        cls.iam.put_user_policy(UserName="reader", PolicyName="read", PolicyDocument=allow(
            ["s3:ListBucket", "s3:GetObject"], Resource="arn:aws:s3:::reports*"))
        key = cls.iam.create_access_key(UserName="reader")["AccessKey"]
        cls.reader = key["AccessKeyId"], key["SecretAccessKey"]

    def test_every_page_works_behind_nginx_on_a_phone_in_the_dark_theme(self):
        proxy = Proxy(self, self.url())
        page = self.open_url(proxy.url, "", self.root_key(), viewport=PHONE, dark=True)
        urls = []
        page.on("request", lambda request: urls.append(request.url))
        for name, text in PAGES.items():
            button(page, "Menu").click()
            link(page.get_by_role("navigation", name="Main"), name).click()
            expect(page.get_by_role("main")).to_contain_text(text)
            review(page, f"page-{name}")
        self.assertEqual([url for url in urls if not url.startswith(proxy.url)], [])
        expect(page.locator("html")).to_have_attribute("data-theme", "dark")
        button(page, "Menu").click()
        button(page, "Light theme").click()
        page.reload()
        expect(heading(page, "Connect")).to_be_visible()
        expect(page.locator("html")).to_have_attribute("data-theme", "light")

    def test_a_restricted_user_is_offered_only_what_its_policies_allow(self):
        page = self.open("", self.reader)
        menu = page.get_by_role("navigation", name="Main").get_by_role("link")
        expect(menu).to_have_text(["Buckets", "Connect"])
        expect(heading(page, "Buckets")).to_be_visible()
        for name in PAGES.keys() - {"Buckets", "Connect"}:
            go(page, name.split()[-1].lower())
            expect(heading(page, name)).to_be_visible()
            expect(page.get_by_text("Access denied")).to_be_visible()

    def test_the_policy_editor_validates_explains_and_saves(self):
        page = self.open("policies/new")
        editor = field(page, "Policy document")
        decision = page.get_by_role("status", name="Decision")
        expect(page.get_by_text("The policy is valid.")).to_be_visible()
        for index in range(1, field(page, "Template").locator("option").count()):
            with page.expect_response("**/policies/validate") as validation:
                field(page, "Template").select_option(index=index)
            self.assertEqual(validation.value.json(), {"valid": True, "findings": []})
        editor.fill('{"Version": "2012-10-17",\n"Statement": [}')
        expect(page.get_by_role("button", name="Line 2")).to_be_visible()
        expect(editor).to_have_attribute("aria-invalid", "true")
        editor.fill(allow("admin:ServerInfo"))
        expect(page.get_by_text('"admin:ServerInfo" matches no request')).to_be_visible()
        document = allow("s3:GetObjct", Resource="arn:aws:s3:::reports/*")
        editor.fill(json.dumps(json.loads(document), indent=2))
        field(page, "Resource").fill("reports/a.csv")
        expect(button(page, "Use s3:GetObject")).to_be_enabled()
        review(page, "policy-finding")
        button(page, "Use s3:GetObject").click()
        expect(decision).to_contain_text("Allowed")
        expect(page.locator(".editor-lines .tone-info")).to_have_count(1)
        field(page, "Action").fill("s3:PutObject")
        expect(decision).to_contain_text("Denied")
        field(page, "Name").fill("draft")
        button(page, "Create policy").click()

        # IAM keeps five versions.
        for version in range(2, 7):
            expect(page.get_by_text(f"Version v{version - 1}.")).to_be_visible()
            editor.fill(allow("s3:GetObject", Resource=f"arn:aws:s3:::reports/{version}"))
            button(page, "Save policy").click()
        expect(page.get_by_text("Version v6.")).to_be_visible()
        [policy] = self.iam.list_policies(Scope="Local")["Policies"]
        saved = self.iam.get_policy_version(PolicyArn=policy["Arn"], VersionId="v6")
        self.assertIn("reports/6", json.dumps(saved["PolicyVersion"]["Document"]))
        button(page, "Delete policy").click()
        confirm(page, "Delete policy")
        self.assertEqual(self.iam.list_policies(Scope="Local")["Policies"], [])

    def test_a_user_gets_a_key_a_group_and_policies_and_is_deleted(self):
        page = self.open("users/group")
        button(page, "Create group").click()
        field(page, "Name").fill("writers")
        field(page, "Policy").select_option(label="AmazonS3FullAccess")
        confirm(page, "Create group")
        link(page.get_by_role("navigation", name="Main"), "Users").click()
        button(page, "Create user").click()
        field(page, "Name").fill("<b>ann</b>")
        page.keyboard.press("Enter")
        expect(page.get_by_role("dialog").get_by_role("alert")).to_be_visible()
        field(page, "Name").fill("ann+1@example.com")
        field(page, "Policy").select_option(label="AmazonS3ReadOnlyAccess")
        review(page, "create-user")
        page.keyboard.press("Tab")
        button(page.get_by_role("dialog"), "Create user").click()
        key = {"AccessKeyId": code(page, "Access key ID").inner_text(),
               "SecretAccessKey": code(page, "Secret access key").inner_text()}
        review(page, "new-key")
        confirm(page, "Done")
        s3 = client(self.cluster, "s3", key)

        def access():
            return [outcome(call, Bucket="reports", Key="a.csv")
                    for call in (s3.head_object, s3.delete_object_tagging)]
        self.assertEqual(access(), ["ok", "403 AccessDenied"])
        button(page, "Add to group").click()
        confirm(page, "Add to group")
        self.assertEqual(access(), ["ok", "ok"])
        button(page, "Add inline policy").click()
        field(page, "Name").fill("no-tags")
        field(page, "Policy document").fill(allow("s3:DeleteObjectTagging", Effect="Deny"))
        confirm(page, "Save policy")
        self.assertEqual(access(), ["ok", "403 AccessDenied"])
        field(page, "Action").fill("s3:DeleteObjectTagging")
        field(page, "Resource").fill("reports/a.csv")
        expect(page.get_by_role("status", name="Decision")).to_contain_text("no-tags")
        review(page, "user")

        button(page, f"Disable {key['AccessKeyId']}").click()
        expect(button(page, f"Enable {key['AccessKeyId']}")).to_be_visible()
        self.assertEqual(access()[1], "403 InvalidAccessKeyId")
        button(page, "Delete user").click()
        confirm(page, "Delete user")
        self.assertEqual(outcome(self.iam.get_user, UserName="ann+1@example.com"),
                         "404 NoSuchEntity")

    def test_the_configurations_of_the_connect_page_work(self):
        page = self.open("connect", self.reader)
        expect(page.get_by_role("tabpanel")).to_contain_text("s3://reports")
        review(page, "connect")
        env = {name: value for name, value in self.cluster.client_env().items()
               if name not in ("AWS_ENDPOINT_URL", *self.cluster.env)}

        def steps(tab, secret=self.reader[1]):
            page.get_by_role("tab", name=tab).click()
            expect(page.get_by_role("tabpanel", name=tab)).to_be_visible()
            texts = page.get_by_role("tabpanel").locator("pre").all_inner_texts()
            return [text.replace("YOUR_SECRET_ACCESS_KEY", secret) for text in texts]

        def shell(script, *arguments):
            return subprocess.run(["bash", "-ec", script, *arguments], env=env, text=True,
                                  stdout=subprocess.PIPE, check=True, timeout=120).stdout
        for tab, variable in (("AWS CLI", "AWS_CONFIG_FILE"), ("rclone", "RCLONE_CONFIG")):
            configuration, command = steps(tab)
            with open(env[variable], "w") as file:
                file.write(configuration)
            self.assertIn("a.csv", shell(command))
        exports, program = steps("Python")
        self.assertIn("a.csv", shell(f'{exports}\n"$0" -c "$1"', sys.executable, program))

        self.s3.create_bucket(Bucket="vault")
        field(page, "Bucket").fill("vault")
        field(page, "Access key").fill(self.root_key()[0])
        env["RESTIC_PASSWORD"] = "test"
        exports, commands = steps("restic", f"'{self.root_key()[1]}'")
        shell(f"{exports}\n{commands.removesuffix('restic backup .')}")
        self.s3.head_object(Bucket="vault", Key="restic/config")

    def test_a_drive_is_added_and_removed(self):
        page = self.open("cluster")
        page.locator(".node-tile a").click()
        path = self.cluster.base / "disk <4>"
        button(page, "Add drive").click()
        field(page, "Path").fill("relative")
        page.keyboard.press("Enter")
        expect(page.get_by_role("dialog").get_by_role("alert")).to_contain_text("absolute")
        path.mkdir()
        field(page, "Path").fill(str(path))
        confirm(page, "Add drive")
        row = page.get_by_role("row").filter(has_text=path.name)
        expect(row).to_contain_text("OK")
        self.assertIn(path.name, self.cluster.run("drive", "ls", "--dir", self.cluster.dir).stdout)
        review(page, "node")
        button(row, "Remove drive").click()
        expect(page.get_by_role("dialog")).to_contain_text("Data to move")
        confirm(page, "Remove drive")
        expect(row).to_have_count(0)

    def test_a_failed_drive_is_explained_and_replaced(self):
        drive = self.cluster.drives[2]
        self.cluster.stop()
        shutil.rmtree(drive)
        drive.write_text("not a directory")
        self.cluster.start()
        page = self.open()
        expect(page.get_by_role("list", name="Problems").first).to_contain_text("drive replace")
        page.get_by_role("link", name="Open node").first.click()
        row = page.get_by_role("row").filter(has_text=str(drive))
        expect(row.locator(".badge")).to_have_text("Failed")
        review(page, "drive-failed")
        button(row, "Replace drive").click()
        drive.unlink()
        drive.mkdir()
        confirm(page, "Replace drive")
        expect(row.locator(".badge")).to_have_text("OK")
        link(page, "Overview").click()
        expect(heading(page, "Healthy")).to_be_visible()
        stored = self.s3.get_object(Bucket="reports", Key="a.csv")
        self.assertEqual(stored["Body"].read(), b"1,2\n")

    def set_versioning(self, bucket, status):
        self.s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": status})

    def start_a_restore_that_fails(self, bucket):
        """The quota keeps the job from finishing before versioning is suspended."""
        self.set_versioning(self.bucket(bucket), "Enabled")
        for key in "abcd":
            self.s3.put_object(Bucket=bucket, Key=key, Body=harness.Pattern(key, MIB // 4).bytes())
        at = self.s3.list_objects_v2(Bucket=bucket)["Contents"][-1]["LastModified"]
        harness.wait_for("the clock advances", lambda: time.time() > at.timestamp() + 0.01, 30)
        for key in "abcd":
            self.s3.put_object(Bucket=bucket, Key=key, Body=b"mistake")
        self.command("bucket", "set", bucket, "--quota", "1MiB")
        job = self.command("bucket", "restore", bucket, "--at", at.isoformat())["id"]
        self.set_versioning(bucket, "Suspended")
        return job

    def test_a_failed_job_is_retried_and_cancelled(self):
        job = self.start_a_restore_that_fails("restored")
        page, title = self.open("jobs"), f"Bucket restore #{job}"
        row = page.get_by_role("row").filter(has_text=title)
        expect(row.locator(".badge")).to_have_text("Failed")
        expect(row.get_by_role("button")).to_have_text(["Retry", "Cancel job"])
        review(page, "job-failed")
        # At this rate, the retried job runs for 17 minutes.
        self.command("job", "rate", "1024")
        self.addCleanup(self.command, "job", "rate", "0")
        self.command("bucket", "set", "restored", "--quota", "none")
        self.set_versioning("restored", "Enabled")
        button(row, "Retry").click()
        button(job_card(page, title), "Cancel job").click()
        self.assertEqual(self.job_state(job), "running")
        confirm(page, "Cancel job")
        expect(row.locator(".badge")).to_have_text("Cancelled")
        self.assertEqual(self.job_state(job), "cancelled")

    def test_a_page_shows_that_it_is_loading_and_recovers_from_an_error(self):
        page, held = self.open("keys"), []
        page.route("**/v1/browse", lambda request: held.append(request), times=1)
        link(page, "Buckets").click()
        expect(page.get_by_role("status").filter(has_text="Loading…")).to_be_visible()
        # Playwright delivers events only during its calls.
        harness.wait_for("the request", lambda: page.evaluate("0") or held, 90)
        held[0].abort()
        expect(page.get_by_role("alert")).to_contain_text("The server did not respond")
        review(page, "load-error")
        button(page, "Try again").click()
        expect(link(page, "reports")).to_be_visible()

    def test_a_hidden_tab_does_not_poll(self):
        page = self.open("connect")
        page.clock.install()
        page.evaluate("Object.defineProperty(document, 'hidden', {get: () => window.isHidden})")
        page.evaluate("""() => {
          window.isHidden = true;
          window.polls = 0;
          const send = fetch;
          window.fetch = (url, init) => (polls += url === "v1/status", send(url, init));
        }""")
        link(page, "Cluster").click()
        expect(page.get_by_text(re.compile("1 of 1 node up"))).to_be_visible()
        page.clock.run_for(30_000)
        self.assertEqual(page.evaluate("polls"), 1)
        page.evaluate("isHidden = false; document.dispatchEvent(new Event('visibilitychange'))")
        self.assertGreater(page.evaluate("polls"), 1)


if __name__ == "__main__":
    harness.main()

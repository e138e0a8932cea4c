#!/usr/bin/env python3
"""Why a request was rejected: in the console, in `predastore trace`, and for whom."""

import json
import re
import subprocess
import urllib.error
import urllib.request

import harness
from console_browser import ConsoleTest, button, confirm, expect, field, review
from console_client import Browser
from console_machine import Machine
from harness import wait_for
from iam_clients import client, outcome

TRACE = {"Action": "predastore:TraceRequests", "Resource": "*"}
READ_ALL = {"Action": "s3:*", "Resource": "*"}


def deny(sid, resource, **elements):
    return {
        "Sid": sid,
        "Effect": "Deny",
        "Action": "s3:GetObject",
        "Resource": f"arn:aws:s3:::{resource}",
        **elements,
    }


def document(*statements):
    return json.dumps({"Version": "2012-10-17", "Statement": statements})


def download(url):
    try:
        urllib.request.urlopen(url, timeout=90).close()
    except urllib.error.HTTPError as error:
        return error.read().decode()
    return ""


def row(page, resource):
    return page.get_by_role("table", name="Requests").get_by_role("row").filter(has_text=resource)


class Reasons(ConsoleTest):
    cluster_class = Machine

    def s3_of(self, key):
        return client(self.cluster, "s3", {"AccessKeyId": key[0], "SecretAccessKey": key[1]})

    def bucket_with_denial(self, s3, name, sid):
        s3.create_bucket(Bucket=name)
        s3.put_bucket_policy(
            Bucket=name, Policy=document(deny(sid, f"{name}/by-bucket", Principal="*"))
        )

    def watch(self, credentials=None):
        page = self.open("requests", credentials)
        expect(page.get_by_text("Waiting for requests")).to_be_visible()
        return page

    def test_only_those_who_may_read_a_policy_see_its_statement(self):
        made = self.command("account", "create", "tenant")
        tenant_key = made["access_key_id"], made["secret_access_key"]
        tenant = self.s3_of(tenant_key)
        iam = client(
            self.cluster, "iam", {"AccessKeyId": tenant_key[0], "SecretAccessKey": tenant_key[1]}
        )
        # The same names as in the first account.
        iam.create_user(UserName="alice")
        iam.put_user_policy(
            UserName="alice",
            PolicyName="test",
            PolicyDocument=document(deny("TheirUser", "*/by-user")),
        )
        key = iam.create_access_key(UserName="alice")["AccessKey"]
        their_alice = client(self.cluster, "s3", key)
        alice = self.s3_of(self.user("alice", READ_ALL, deny("OurUser", "*/by-user")))
        self.bucket_with_denial(self.s3, "ours", "OurBucket")
        self.bucket_with_denial(tenant, "theirs", "TheirBucket")
        read_policies = {"Action": ["s3:GetBucketPolicy", "iam:GetUserPolicy"], "Resource": "*"}
        not_alice = {"Effect": "Deny", "Action": "iam:*", "Resource": "arn:aws:iam::*:user/alice"}
        viewers = [
            (self.user("watcher", TRACE), set()),
            (self.user("auditor", TRACE, read_policies), {"OurUser", "OurBucket"}),
            (self.user("limited", TRACE, read_policies, not_alice), {"OurBucket"}),
            (self.root_key(), {"OurUser", "OurBucket", "TheirUser", "TheirBucket"}),
        ]
        for credentials, expected in viewers:
            page, responses = self.watch(credentials), []
            page.on("response", responses.append)
            for s3, bucket in ((alice, "ours"), (their_alice, "theirs")):
                for name in ("by-user", "by-bucket"):
                    result = outcome(s3.get_object, Bucket=bucket, Key=name)
                    self.assertEqual(result, "403 AccessDenied")
            expect(row(page, "s3:GetObject is denied explicitly by a policy")).to_have_count(4)
            received = "".join(each.text() for each in responses if each.url.endswith("/trace"))
            for text in (page.get_by_role("main").inner_text(), received):
                self.assertEqual(set(re.findall(r"(?:Our|Their)(?:User|Bucket)", text)), expected)
            if credentials != self.root_key():
                expect(button(page, "Test access")).to_have_count(0)
                page.close()
        button(row(page, "theirs/by-user"), "Test access").click()
        expect(page.get_by_role("status", name="Decision")).to_contain_text('Sid "TheirUser"')
        review(page, "requests-test-access")
        browser = Browser(self.url()).sign_in(*tenant_key)
        self.assertEqual(browser.request("POST", "v1/trace", {}).status, 403)

    def test_rejected_keys_and_links_are_named_and_match_the_filters(self):
        bucket = self.bucket("links")
        key, disabled = self.user("bob", READ_ALL), self.user("carol", READ_ALL)
        client(self.cluster, "iam").update_access_key(
            UserName="carol", AccessKeyId=disabled[0], Status="Inactive"
        )
        expired = self.s3_of(key).generate_presigned_url(
            "get_object", {"Bucket": bucket, "Key": "old-link"}, ExpiresIn=1
        )
        wait_for("the link expires", lambda: "has expired" in download(expired), 90)
        page = self.watch()
        self.s3.put_object(Bucket=bucket, Key="stored")
        download(expired)
        download(f"{self.cluster.endpoint()}/{bucket}/unsigned")
        download(f"{self.cluster.endpoint()}/{bucket}?prefix=listed")
        outcome(self.s3_of(disabled).put_object, Bucket=bucket, Key="off")
        outcome(self.s3_of((key[0], "wrong")).delete_object, Bucket=bucket, Key="mistyped")
        outcome(self.s3_of(("a-secret-in-the-id", "x")).get_object, Bucket=bucket, Key="swapped")
        expected = {
            "old-link": "GetObject.*The link expired at .*bob",
            "unsigned": "GetObject.*s3:GetObject is denied: no .*policy allows.*anonymous",
            "listed": "ListObjects.*s3:ListBucket is denied",
            "off": "PutObject.*The access key is disabled.*carol",
            "mistyped": "DeleteObject.*signature we calculated does not match.*bob",
            "swapped": "GetObject.*does not exist.*unknown key",
            "stored": "200.*PutObject",
        }
        for name, pattern in expected.items():
            expect(row(page, f"{bucket}/{name}")).to_contain_text(re.compile(pattern))
        expect(page.get_by_role("main")).not_to_contain_text("a-secret-in-the-id")
        review(page, "requests-reasons")
        button(row(page, "/unsigned"), "Test access").click()
        expect(page.get_by_role("status", name="Decision")).to_contain_text("Denied")
        confirm(page, "Close")

        field(page, "Errors only").check()
        expect(row(page, f"{bucket}/")).to_have_count(6)
        field(page, "User or key").fill("carol")
        field(page, "Operation").fill("PutObject")
        expect(row(page, f"{bucket}/")).to_have_count(1)

        def the_server_matches_it_too():
            outcome(self.s3_of(disabled).put_object, Bucket=bucket, Key="again")
            return row(page, "/again").count() > 0

        wait_for("the filters match a rejected request", the_server_matches_it_too, 90)

    def test_keys_denied_in_a_batch_have_a_reason(self):
        bucket = self.bucket("batch")
        protect = deny("Keep", f"{bucket}/keep/*", Action="s3:DeleteObject")
        erin = self.s3_of(self.user("erin", READ_ALL, protect))
        page = self.watch()
        field(page, "Errors only").check()
        keys = [{"Key": key} for key in ("free", "keep/a", "keep/b")]

        def is_shown():
            erin.delete_objects(Bucket=bucket, Delete={"Objects": keys})
            return row(page, "DeleteObjects").count() > 0

        wait_for("the request is shown as an error", is_shown, 30)
        shown = row(page, "DeleteObjects").first
        expect(shown).to_contain_text("Denied keys: 2 of 3, starting with keep/a")
        button(shown, "Test access").click()
        expect(page.get_by_role("status", name="Decision")).to_contain_text('Sid "Keep"')

    def test_the_trace_prints_a_command_that_repeats_the_decision(self):
        bucket = self.bucket("printed")
        local = {"Condition": {"IpAddress": {"aws:SourceIp": "127.0.0.0/8"}}}
        dave = self.s3_of(self.user("dave", READ_ALL, deny("Local", f"{bucket}/*", **local)))
        options = ["--bucket", bucket, "--count", "1", "--dir", self.cluster.dir]
        trace = self.enterContext(
            subprocess.Popen([harness.BINARY, "trace", *options], stdout=subprocess.PIPE, text=True)
        )
        self.addCleanup(trace.kill)

        def has_exited():
            outcome(dave.get_object, Bucket=bucket, Key="it's $HOME")
            return trace.poll() is not None

        wait_for("the command has shown a request", has_exited, 90)
        reason, policy, test = trace.communicate()[0].splitlines()[2:]
        self.assertEqual(reason, "    Reason: s3:GetObject is denied explicitly by a policy")
        self.assertRegex(policy, r'Policy: denied by statement 2 \(Sid "Local".*"user/dave/test"')
        script = 'predastore() { exec "$0" "$@" --dir "$DIR"; }; DIR=$1\n' + test.split(":", 1)[1]
        done = subprocess.run(
            ["bash", "-c", script, harness.BINARY, self.cluster.dir], capture_output=True, text=True
        )
        self.assertIn('Sid "Local"', done.stdout, done.stderr)


if __name__ == "__main__":
    harness.main()

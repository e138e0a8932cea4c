#!/usr/bin/env python3
"""Ordinary edits of rules, keys and the apply file neither delete nor publish by surprise."""

import http.client
import os
import subprocess
from contextlib import closing

import harness
from iam_clients import outcome
from one_server import DENIED, OneServerTest, policy, statement

ORIGIN = "https://shop.example.com"
RULE = 'lifecycle.old = {prefix = "logs/", expire_days = 1}\n'


class SafeChanges(OneServerTest):
    def anonymous(self, path, method="GET", headers=None):
        with closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)) as link:
            link.request(method, path, headers=headers or {})
            return link.getresponse().status

    def write(self, text):
        (self.base / "next.toml").write_text(text)
        return (self.base / "next.toml").replace(self.base / "apply.toml")

    def in_terminal(self, reply, *words):
        keyboard, terminal = (self.enterContext(open(end, "wb", 0)) for end in os.openpty())
        keyboard.write(reply)
        command = [harness.BINARY, *words, "--config", self.config]
        return subprocess.call(command, stdin=terminal, stdout=terminal, stderr=terminal)

    def rule(self):
        return self.query("bucket", "lifecycle", "ls", "data")["old"]

    def test_a_deletion_is_counted_and_only_a_terminal_is_asked(self):
        self.start(PREDASTORE_BUCKETS="")
        self.cli("lifecycle", "test-day", 1)
        self.cli("bucket", "create", "data")
        for key in "logs/1", "logs/2", "other":
            self.s3.put_object(Bucket="data", Key=key, Body=b"x")
        create = "bucket lifecycle create data old --prefix logs/ --expire-days 9000".split()
        self.assertIn("matches 2 objects; due now: 0 objects", self.cli(*create).stderr)
        shorten = "bucket lifecycle set data old --expire-days 1".split()
        self.wait_for("due objects", lambda: self.query(*shorten, "--dry-run")["due_objects"] == 2)
        file = self.write("[buckets.data]\n" + RULE)
        self.assertEqual(self.in_terminal(b"n\n", *shorten), 1)
        self.assertEqual(self.in_terminal(b"n\n", "apply", file), 1)
        self.assertEqual(self.rule()["expire_days"], 9000)

        self.cli("lifecycle", "pause")
        self.assertEqual(self.in_terminal(b"y\n", *shorten), 0)
        self.cli(*shorten[:-1], 9000)
        self.assertIn("matches 2 objects; due now: 2 objects", self.cli(*shorten).stderr)
        self.assertEqual(self.rule()["expire_days"], 1)
        self.cli("bucket", "lifecycle", "rm", "data", "old")
        self.assertIn("due now: 2 objects", self.cli(*create[:-1], 1).stderr)
        self.cli("bucket", "lifecycle", "rm", "data", "old")
        self.assertIn("due now: 2 objects", self.cli("apply", file).stdout)
        kept = self.cli("apply", self.write("[buckets.data]")).stdout
        self.assertRegex(kept, "^kept bucket data\n  lifecycle rule old still runs")
        self.assertIn("declares nothing", self.cli("apply", self.write("")).stderr)

    def test_a_session_previews_only_what_it_may_list_and_configure(self):
        self.start()
        in_logs = {"StringLike": {"s3:prefix": "logs/*"}}
        lists = statement("Allow", "s3:ListBucket", Condition=in_logs)
        editor = self.user("editor", lists, statement("Allow", "s3:PutLifecycleConfiguration"))
        for key, prefix, status in (
            (editor, "logs/", 200),
            (editor, "l", 403),
            (self.user("reader", lists), "logs/", 403),
            (self.cli_key("account", "create", "tenant"), "logs/", 403),
        ):
            body = {"rule": {"prefix": prefix, "expire_days": 1}}
            response = self.console(key).request("POST", "v1/buckets/data/rule-preview", body)
            self.assertEqual(response.status, status, response.body)
        for body in {"public_folders": ["*"]}, {"cors": []}:
            admin = self.user(next(iter(body)), statement("Allow", "predastore:SetBucket"))
            response = self.console(admin).request("POST", "v1/buckets/data", body)
            self.assertEqual(response.status, 403)

    def test_the_keys_of_a_limited_user_share_its_permissions(self):
        self.start()
        first = self.cli_key("key", "create", "--read", "data")
        user = "key-" + first["AccessKeyId"]
        keys = first, self.iam.create_access_key(UserName=user)["AccessKey"]
        clients = [self.client("s3", key) for key in keys]

        def uploads():
            return {outcome(each.put_object, Bucket="data", Key="k") for each in clients}

        self.assertEqual(uploads(), {DENIED})
        self.assertEqual(self.query("user", "show", user)["policies"], [])
        changed = self.cli("key", "set", first["AccessKeyId"], "--read-write", "data").stdout
        self.assertEqual(changed.count("read-write data (was: read data)"), 2)
        self.wait_for("both keys write", lambda: uploads() == {"ok"})
        self.cli("user", "set", user, "--read", "data")
        self.wait_for("no key writes", lambda: uploads() == {DENIED})
        wider = self.cli("key", "create", "--user", user, "--write", "data")
        self.assertIn(f"only where its user {user}", wider.stderr)

    def test_the_status_names_a_second_key_that_lacks_the_limit_of_the_first(self):
        self.start()
        first = self.cli_key("key", "create")["AccessKeyId"]
        second = self.iam.create_access_key(UserName="key-" + first)["AccessKey"]
        key_id, client = second["AccessKeyId"], self.client("s3", second)
        self.assertEqual(self.problems(code="key_unlimited"), "")
        self.cli("key", "set", first, "--read", "data")  # as earlier releases stored both keys
        self.assertEqual(outcome(client.put_object, Bucket="data", Key="k"), "ok")
        command = "predastore key set KEY_ID --read-write BUCKET"
        self.wait_for_problem(key_id, code="key_unlimited", severity="warning", command=command)
        self.cli("key", "set", key_id, "--read-write", "other")
        self.wait_for("the warning ends", lambda: not self.problems(code="key_unlimited"))
        self.assertEqual(outcome(client.put_object, Bucket="data", Key="k"), DENIED)

    def test_the_status_names_a_full_access_key_whose_first_key_was_deleted(self):
        self.start()
        alone, first = (self.cli_key("key", "create")["AccessKeyId"] for _ in range(2))
        second = self.iam.create_access_key(UserName="key-" + first)["AccessKey"]
        key_id = second["AccessKeyId"]
        self.cli("key", "set", first, "--read", "data")  # as earlier releases stored both keys
        self.cli("key", "rm", first)
        self.cli("key", "rotate", alone)
        self.start()
        self.wait_for_problem(key_id, code="key_unlimited")
        self.assertNotIn(alone, self.problems(code="key_unlimited"))
        file = self.base / "policy.json"
        file.write_text(policy(statement("Allow", "s3:*", "*")))
        self.cli("key", "set", key_id, "--policy", file)
        self.wait_for("the warning ends", lambda: not self.problems(code="key_unlimited"))
        self.assertEqual(outcome(self.client("s3", second).create_bucket, Bucket="more"), "ok")

    def test_a_generated_user_keeps_the_limit_of_its_deleted_key(self):
        self.start()
        file = self.base / "policy.json"
        for action in "s3:*", "*":
            file.write_text(policy(statement("Allow", action, "arn:aws:s3:::data")))
            key = self.cli_key("key", "create", "--policy", file)["AccessKeyId"]
            user = "key-" + key
            # As earlier releases stored it.
            self.cli("user", "set", user, "--clear-permissions")
            self.cli("policy", "attach", "AmazonS3FullAccess", "--user", user)
            self.iam.delete_access_key(UserName=user, AccessKeyId=key)
            successor = self.client("s3", self.iam.create_access_key(UserName=user)["AccessKey"])
            self.assertEqual(outcome(successor.list_objects_v2, Bucket="data"), "ok")
            self.assertEqual(outcome(successor.put_object, Bucket="data", Key="k"), DENIED)

    def test_bucket_show_mentions_a_policy(self):
        self.start()
        denial = statement("Deny", "s3:DeleteObject", "arn:aws:s3:::data/*", Principal="*")
        self.s3.put_bucket_policy(Bucket="data", Policy=policy(denial))
        self.assertIn("has a policy", self.cli("bucket", "show", "data").stdout)
        self.s3.delete_bucket_policy(Bucket="data")
        self.assertIs(self.query("bucket", "show", "data")["has_policy"], False)

    def test_commands_set_a_public_folder_cors_and_a_quota(self):
        self.start()
        self.cli(*f"bucket create shop --public-folder img --cors {ORIGIN} --quota 1G".split())
        for option in f"--cors={ORIGIN}:443", "--public-folder=s3://shop/img":
            self.assertIn("invalid", self.cli("bucket", "set", "shop", option, check=False).stderr)
        file = self.write('[buckets.shop]\nquota = "1,5GB"')
        self.assertIn("toml:2:", self.cli("apply", file, check=False).stderr)
        for key, status in ("img/1", 200), ("img2/1", 403):
            self.s3.put_object(Bucket="shop", Key=key)
            self.assertEqual(self.anonymous("/shop/" + key), status)
        shown = self.query("bucket", "show", "shop")
        self.assertEqual((shown["public_folders"], shown["quota_bytes"]), (["img/"], 1 << 30))
        preflight = "/shop/k", "OPTIONS", {"Origin": ORIGIN, "Access-Control-Request-Method": "PUT"}
        self.assertEqual(self.anonymous(*preflight), 200)
        self.cli("bucket", "set", "shop", "--cors", "none", "--private")
        self.wait_for("CORS ends", lambda: self.anonymous(*preflight) == 403)
        self.assertEqual(self.anonymous("/shop/img/1"), 403)

    def test_a_running_node_applies_a_changed_file_unless_it_is_invalid(self):
        self.start(PREDASTORE_APPLY=self.write("[buckets.data]\n" + RULE))
        valid = '[buckets.data]\nquota = "1KiB"\n'
        for addition, text in ("qouta = 1", "toml:3:"), ('[users.a]\ngroups = "no"', "group no"):
            self.write(valid + addition)
            self.wait_for_problem(text, code="apply_file")
            self.assertEqual(self.query("bucket", "show", "data")["quota_bytes"], 0)
        self.write(valid)
        self.wait_for("the deleted rule stops", lambda: not self.rule()["enabled"])
        self.wait_for("the warning ends", lambda: not self.problems(code="apply_file"))
        self.assertEqual(self.query("bucket", "show", "data")["quota_bytes"], 1024)

    def test_a_last_rule_stops_if_it_is_deleted_while_the_node_is_down(self):
        self.start(PREDASTORE_APPLY=self.write("[buckets.data]\n" + RULE))
        for text, is_enabled in ("[buckets.data", True), ("[buckets.data]", False):
            self.stop()
            self.start(PREDASTORE_APPLY=self.write(text))
            self.assertEqual(self.rule()["enabled"], is_enabled)
        # The file no longer owns the bucket's rules.
        self.cli(*"bucket lifecycle create data own --expire-days 9000 --prefix tmp/".split())
        self.start(PREDASTORE_APPLY=self.write("[buckets.data]"))
        self.assertTrue(self.query("bucket", "lifecycle", "ls", "data")["own"]["enabled"])

    def test_a_node_restarts_with_an_invalid_file_and_applies_its_correction(self):
        file = self.write(f'[users.app]\n[targets.A]\nurl = "{self.endpoint()}"\nsigned = false')
        self.start(PREDASTORE_APPLY=file, PREDASTORE_BUCKETS="")
        self.start(PREDASTORE_APPLY=self.write('[users.app]\ngroups = "no"'))
        self.wait_for_problem("group no", code="apply_file")
        self.start(
            PREDASTORE_APPLY=self.write("[buckets.data"),
            MINIO_NOTIFY_WEBHOOK_ENABLE_A="on",
            MINIO_NOTIFY_WEBHOOK_ENDPOINT_A=f"http://localhost:{self.port}",
        )
        (target,) = self.query("target", "ls")["targets"]
        self.assertIn("127.0.0.1", target["address"])
        self.wait_for_problem("toml:1:", code="apply_file")
        self.stop()
        file.unlink()
        command = [harness.BINARY, "server", "--config", self.config, "--apply", file]
        self.assertEqual(self.execute(command, {"PREDASTORE_BUCKETS": "Bad_Name"}).returncode, 2)
        self.spawn(command, {})
        self.wait_for_probe(1, "health")
        self.wait_for_problem("apply.toml", code="apply_file")
        self.assertEqual(self.s3.list_buckets()["Buckets"], [])
        self.write("[buckets.data]")
        self.wait_for("the bucket exists", lambda: self.s3.list_buckets()["Buckets"])
        self.wait_for("the warning ends", lambda: not self.problems(code="apply_file"))

    def test_status_names_what_a_file_leaves_public(self):
        grant = policy(statement("Allow", "s3:GetObject", "arn:aws:s3:::docs/a/*", Principal="*"))
        site = '[buckets.site]\npublic = ["css"]\n'
        text = '[buckets.data]\npublic = ["img"]\n[buckets.gone]\npublic = true\n'
        self.start(PREDASTORE_APPLY=self.write(f"{site}{text}[buckets.docs]\npolicy = '{grant}'"))
        self.write(site + "[buckets.data]\n[buckets.docs]")
        for name, part in ("data", "img/"), ("docs", "by its policy"), ("gone", "*"):
            self.wait_for_problem(f"{name} is public ({part})", code="undeclared_public")
        self.cli("bucket", "set", "gone", "--private")
        self.write(site + "[buckets.data]\npublic = false\n[buckets.docs]\npublic = true")
        self.wait_for("the warnings end", lambda: not self.problems(code="undeclared_public"))

    def test_a_new_provider_in_the_nodes_file_keeps_a_setting_that_was_changed_by_hand(self):
        def settings():
            return self.query("sso", "show").get("settings", {})

        text = f'[sso]\nclient_id = "storage"\nkey_days = 90\nurl = "{self.endpoint()}/first"'
        self.start(PREDASTORE_APPLY=self.write(text))
        self.wait_for("the provider is stored", settings)
        self.cli("sso", "set", "--key-days", 7)
        self.write(text.replace("/first", "/second"))
        self.wait_for("the provider changes", lambda: settings()["url"].endswith("/second"))
        self.assertEqual(settings()["key_days"], 7)

    def test_a_file_declares_single_sign_on(self):
        self.start()
        text = '[groups.staff]\nsso_group = "people"\n[sso]\nclient_id = "storage"\n'
        file = self.write(text + f'url = "{self.endpoint()}/idp"\nclient_secret = "very-secret"')
        created = self.cli("apply", file).stdout
        self.assertIn("sso_group: (not set) -> people", created)
        self.assertIn("client_id: (not set) -> storage", created)
        self.assertNotIn("very-secret", created)
        self.assertEqual(self.cli("apply", file).stdout, "no changes\n")
        self.write(file.read_text().replace("/idp", "/idp/"))
        self.assertRegex(self.cli("apply", file).stdout, r"url: \S+/idp -> \S+/idp/\n")
        self.cli("account", "create", "tenant")
        rejected = self.cli("apply", file, "--account", "tenant", check=False)
        self.assertIn("only the first account", rejected.stderr)
        kept = self.cli("apply", self.write("[groups.staff]")).stdout
        self.assertIn("sso_group: people (not in the file)", kept)


if __name__ == "__main__":
    harness.main()

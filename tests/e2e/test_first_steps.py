#!/usr/bin/env python3
"""What a new user tries with one server: variables, URLs, and the first commands."""

import io
import json
import signal
import subprocess
import time
import zipfile
from concurrent.futures import ThreadPoolExecutor

import botocore.exceptions

import harness
from console_client import Browser, fetch, query
from declared_server import ACCESS_KEY, ROOT_KEY, SECRET_KEY, DeclaredServerTest, kill, s3_client

S3, CONSOLE = "127.0.0.1:9000", "http://127.0.0.1:7979/"


class FirstSteps(DeclaredServerTest):
    def serve(self, *words: str, **variables: str) -> subprocess.Popen[bytes]:
        """Starts a server with the variables of the container image."""
        self.variables = {"PREDASTORE_DIR": str(self.base / "data")} | variables
        process = self.spawn([harness.BINARY, "server", *words], ROOT_KEY | self.variables)
        self.expect_log('"event":"serve"')
        return process

    def cli(self, *words: str, code: int = 0) -> subprocess.CompletedProcess[str]:
        done: subprocess.CompletedProcess[str] = self.execute(
            [harness.BINARY, *words], self.variables
        )
        self.assertEqual(done.returncode, code, done.stderr)
        return done

    def test_commands_create_and_list_buckets_and_explain_errors(self) -> None:
        self.serve()
        self.assertEqual(self.cli("bucket", "create", "docs").stdout, "created bucket docs\n")
        self.assertIn("already exists", self.cli("bucket", "create", "docs", code=1).stderr)
        self.assertIn("IP address", self.cli("bucket", "create", "192.168.1.1", code=2).stderr)
        with self.assertRaisesRegex(botocore.exceptions.ClientError, "adjacent dots"):
            s3_client(S3).create_bucket(Bucket="a..b")
        changed = self.cli("bucket", "set", "docs", "--quota", "1.5GB", "--rs", "1+0")
        self.assertIn("1+0 has no redundancy", changed.stderr)
        (bucket,) = json.loads(self.cli("bucket", "list", "--json").stdout)["buckets"]
        self.assertEqual((bucket["name"], bucket["quota_bytes"]), ("docs", 1_500_000_000))
        missing = self.cli("bucket", "show", "missing", code=4)
        self.assertRegex(missing.stderr, "^predastore: no such bucket")
        rate = json.loads(self.cli("job", "rate", "64MiB").stdout)
        self.assertEqual(rate, {"bytes_per_second": 64 << 20})
        on_terminal = ["script", "-qec", f"{harness.BINARY} job rate 64MiB", "/dev/null"]
        self.assertIn("64.0 MiB per second", self.execute(on_terminal, self.variables).stdout)
        self.assertIn("--read-write", self.cli("help", "key", "create").stdout)
        self.assertIn('unknown command "crate"', self.cli("help", "key", "crate", code=2).stderr)
        self.cli("key", "create", "--expires", "5s")
        self.wait_for("the key expires", lambda: " expired " in self.cli("key", "list").stdout)

    def test_commands_name_the_account_of_a_bucket(self) -> None:
        self.serve()
        self.cli("account", "create", "research")
        (self.base / "lab.toml").write_text("[buckets.lab]\n")
        self.cli("apply", "lab.toml", "--account", "research")
        self.assertRegex(self.cli("bucket", "ls").stdout, "(?m)^lab .* research$")
        create = ("key", "create", "--read", "lab")
        self.assertIn("--account research", self.cli(*create).stderr)
        self.assertNotIn("warning", self.cli(*create, "--account", "research").stderr)

    def test_local_commands_print_json(self) -> None:
        process = self.serve()
        config = str(self.base / "data/predastore.toml")

        def result(*words: str, code: int = 0):
            return json.loads(self.cli(*words, "--json", code=code).stdout)

        self.assertIn(f"predastore {result('version')['version']}\n", self.cli("version").stdout)
        self.assertEqual(result("health", "--wait", "60"), {"ok": True})
        self.cli("bucket", "create", "docs")
        s3_client(S3).put_object(Bucket="docs", Key="a", Body=bytes(1 << 20))
        process.terminate()
        process.wait(60)
        self.assertFalse(result("health", S3, code=1)["ok"])
        checked = result("fsck", "--config", config)
        self.assertEqual((checked["problems"], checked["drives"][0]["shards"]), ([], 1))
        self.assertEqual(result("config", "check", config)["errors"], [])
        (self.base / "bad.toml").write_text("[node")
        self.assertIn("bad.toml:1:", result("config", "check", "bad.toml", code=3)["errors"][0])
        self.cli("cert", "init", "--dir", "ca")
        issued = self.cli("cert", "operator", "admin", "--dir", "ca")
        self.assertIn("admin.key (secret: give it only to admin)", issued.stdout)
        self.assertIn("admin", result("cert", "show", "admin.pem")["holder"])

    def test_commands_create_the_buckets_of_a_tenant(self) -> None:
        self.serve()
        self.cli("account", "create", "lab")
        self.cli("bucket", "create", "docs", "--account", "lab")
        (bucket,) = json.loads(self.cli("bucket", "ls", "--json").stdout)["buckets"]
        self.assertEqual(bucket["account"], "lab")
        (self.base / "lab.toml").write_text("[buckets.more]\n")
        words = "apply", "lab.toml", "--account", "lab"
        self.assertNotIn("disabled", self.cli(*words).stderr)
        self.cli("account", "disable", "lab")
        self.assertIn("predastore account enable lab", self.cli(*words).stderr)

    def test_the_inline_limit_takes_a_unit(self) -> None:
        self.serve()
        changed = self.cli("cluster", "set", "--inline-max", "64KiB", "--json")
        self.assertEqual(json.loads(changed.stdout)["inline_max_bytes"], 65536)
        self.assertIn("64KiB", self.cli("cluster", "set", "--inline-max", "65KiB", code=2).stderr)

    def test_the_capacity_of_a_drive_keeps_its_binary_units(self) -> None:
        self.serve()
        self.cli("health", "--wait", "60")
        self.cli("drive", "add", str(self.base / "second"), "--capacity", "1GB")
        self.assertIn(str(1 << 30), self.cli("drive", "ls", "--json").stdout)

    def test_a_restart_prints_no_text_into_an_audit_log_on_standard_output(self) -> None:
        kill(self.serve())
        variables = ROOT_KEY | self.variables | {"PREDASTORE_AUDIT_LOG": "/dev/stdout"}
        self.spawn(["sh", "-c", 'exec "$0" server >audit.jsonl', harness.BINARY], variables)
        self.cli("health", "--wait", "60")
        s3_client(S3).list_buckets()
        file = self.base / "audit.jsonl"
        self.wait_for("the request is logged", lambda: "ListBuckets" in file.read_text())
        self.assertEqual({line[0] for line in file.read_text().splitlines()}, {"{"})

    def test_commands_find_a_server_that_was_started_with_other_directories(self) -> None:
        self.serve("data{1...2}", "--address", ":9005")
        self.cli("health", "--wait", "60")
        self.assertIn(ACCESS_KEY, self.cli("key", "ls").stdout)
        mistyped = self.execute([harness.BINARY, "key", "ls"], {"PREDASTORE_DIR": "dtaa"})
        self.assertNotEqual(mistyped.returncode, 0)

    def test_the_entries_of_a_nas_are_ignored_and_any_other_is_named(self) -> None:
        for name in ("@eaDir", "#recycle", ".zfs", ".DS_Store", "photos"):
            (self.base / "data" / name).mkdir(parents=True)
        self.assertIn('"photos"', self.execute([harness.BINARY, "server", "data"], {}).stderr)
        (self.base / "data/photos").rmdir()
        self.serve()

    def test_a_variable_names_the_trusted_proxies(self) -> None:
        self.serve(PREDASTORE_BUCKETS="docs:public", PREDASTORE_TRUSTED_PROXIES="::1,127.0.0.0/8")
        client = s3_client(S3)
        client.put_object(Bucket="docs", Key="a", Body=b"a")
        policy = json.loads(client.get_bucket_policy(Bucket="docs")["Policy"])
        policy["Statement"][0]["Condition"] = {"Bool": {"aws:SecureTransport": "true"}}
        client.put_bucket_policy(Bucket="docs", Policy=json.dumps(policy))
        url = f"http://{S3}/docs/a"
        self.wait_for("HTTP is denied", lambda: fetch(url).status == 403)
        forwarded = {"X-Forwarded-Proto": "https", "X-Forwarded-For": "10.0.0.77"}
        self.assertEqual(fetch(url, headers=forwarded).status, 200)

    def test_variables_enable_https_until_they_are_removed(self) -> None:
        self.variables = {}
        self.cli("cert", "init", "--dir", "ca")
        self.cli("cert", "issue", "--dir", "ca", "--host", "s3.test", "--out", "s3")
        self.cli("cert", "issue", "--dir", "ca", "--host", "other.test", "--out", "other")
        for certificate, key in (("s3.key", "s3.pem"), ("s3.pem", "other.key")):
            files = {"PREDASTORE_TLS_CERTIFICATE_FILE": certificate, "PREDASTORE_TLS_KEY_FILE": key}
            refused = self.execute([harness.BINARY, "server", "data"], ROOT_KEY | files)
            self.assertIn(f"cannot use {certificate} with the key {key}", refused.stderr)
            self.assertFalse((self.base / "data").exists())
        server = self.serve(
            PREDASTORE_TLS_CERTIFICATE_FILE="s3.pem", PREDASTORE_TLS_KEY_FILE="s3.key"
        )
        self.expect_log(f"S3: https://{S3}\n")
        self.cli("health", "--wait", "60")
        self.cli("health", f"https://{S3}", code=1)  # the CA is unknown
        kill(server)
        self.serve()
        self.expect_log(f"S3: http://{S3}\nconsole: http://127.0.0.1:7979\n")

    def test_a_browser_is_sent_from_the_s3_port_to_the_console(self) -> None:
        self.serve(PREDASTORE_BUCKETS="docs")
        page = {"Accept": "text/html,*/*"}
        response = fetch(f"http://{S3}/", headers=page)
        self.assertEqual((response.status, response.headers["Location"]), (307, CONSOLE))
        for headers in ({}, page | {"Host": "docs.localhost:9000"}, page | {"Host": "proxy"}):
            self.assertEqual(fetch(f"http://{S3}/", headers=headers).status, 403, headers)

    def test_a_command_waits_for_the_only_node_while_it_stalls(self) -> None:
        server = self.serve(PREDASTORE_BUCKETS="docs")
        connections = ["ss", "-Htn", "state", "established"]
        server.send_signal(signal.SIGSTOP)
        with ThreadPoolExecutor() as pool:
            listing = pool.submit(self.cli, "bucket", "ls")
            self.wait_for(
                "it connects", lambda: listing.done() or subprocess.check_output(connections)
            )
            time.sleep(2)
            server.send_signal(signal.SIGCONT)
            self.assertIn("docs", listing.result().stdout)

    def test_links_through_a_tunnel_name_the_advertised_address(self) -> None:
        subprocess.run(["ip", "address", "replace", "10.0.0.1/32", "dev", "lo"], check=True)
        self.serve("--host", "10.0.0.1")
        self.expect_log("ssh -L 7979:10.0.0.1:7979")
        local = "http://localhost:7979"
        tunnel = {"Host": "localhost:7979", "Origin": local, "Referer": local}
        browser = Browser("http://10.0.0.1:7979/", headers=tunnel).sign_in(ACCESS_KEY, SECRET_KEY)
        self.assertEqual(browser.user["s3_url"], "http://10.0.0.1:9000")

    def test_the_console_reports_public_buckets_and_zips_colliding_names(self) -> None:
        self.serve(PREDASTORE_BUCKETS="docs,open:public")
        for key in ("10:00.log", "a", "a/b"):
            s3_client(S3).put_object(Bucket="docs", Key=key, Body=b"x")
        browser = Browser(CONSOLE).sign_in(ACCESS_KEY, SECRET_KEY)
        buckets = browser.request("GET", "v1/browse").json()["buckets"]
        self.assertEqual([each["is_public"] for each in buckets], [False, True])
        self.assertEqual(buckets[0]["noncurrent_bytes"], 0)
        body = browser.request("GET", "zip?" + query(bucket="docs")).body
        self.assertEqual(zipfile.ZipFile(io.BytesIO(body)).namelist(), ["10_00.log", "a~1", "a/b"])


if __name__ == "__main__":
    harness.main()

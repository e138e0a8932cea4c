#!/usr/bin/env python3
"""`predastore run` isolates its command, reports failures, and removes only its own files."""

import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import tomllib

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError

import disks
import harness
import manual
from declared_server import ACCESS_KEY, ROOT_KEY, environment, fetch, kill, s3_client
from harness import BINARY, MIB
from temporary_server import TemporaryServerTest, store_of

UPLOAD = (
    'curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 -u "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY"'
    ' -H "x-amz-content-sha256: UNSIGNED-PAYLOAD" -T /bin/bash "$AWS_ENDPOINT_URL/one/k"'
)


def retrying_client(store):
    """A failover causes temporary errors."""
    session = boto3.Session(store.access_key, store.secret_key, region_name=store.region)
    config = Config(retries={"max_attempts": 10}, proxies={})
    return session.client("s3", endpoint_url=store.endpoint, config=config)


class Run(TemporaryServerTest):
    def test_the_command_gets_its_words_and_only_this_server(self):
        names = "AWS_PROFILE AWS_SESSION_TOKEN AWS_ENDPOINT_URL_STS AWS_SECRET_ACCESS_KEY"
        names += " PREDASTORE_CONFIG PREDASTORE_DIR PREDASTORE_DEMO_DIR PREDASTORE_OPERATOR"
        (self.base / "apply.toml").write_text("[buckets.applied]\n")
        script = 'env; printf "<%s>" "$@"; "$PROGRAM" bucket ls'
        done = self.run_command(
            *("--bucket", "given", "--", "sh", "-c", script, "sh", "[a,b]", "--", "", "--help"),
            **dict.fromkeys(names.split(), "inherited"),
            PREDASTORE_APPLY="apply.toml",
            PREDASTORE_BUCKETS="declared",
            PREDASTORE_KEYRING=self.base / "keyring",
            PREDASTORE_LISTEN="127.0.0.1:1",
        )
        self.assertNotIn("inherited", done.stdout)
        self.assertRegex(done.stdout, r"AWS_ENDPOINT_URL_S3=http://127\.0\.0\.1:\d{4,}")
        self.assertRegex(done.stdout, r"(?s)<\[a,b\]><--><><--help>.*applied.*declared.*given")
        self.assertEqual(done.stderr, "")
        self.assertFalse((self.base / "keyring").exists())
        self.assert_nothing_remains()

    def test_failures_set_the_exit_code(self):
        script = 'curl -s "$AWS_ENDPOINT_URL/one/private"; exit 7'
        done = self.run_command("--nodes=3", "--bucket=one", "--", "sh", "-c", script, code=7)
        self.assertNotIn("the peer closed the connection", done.stderr)
        self.assertIn("1 request without a key got AccessDenied for GetObject", done.stderr)
        self.assertIn("one/private", done.stderr)
        self.assertIn("cannot run missing", self.run_command("--", "missing", code=127).stderr)
        script = 'kill -9 "$(cat "$PREDASTORE_DIR/server.pid")"'
        self.assertIn("signal 9", self.run_command("--", "sh", "-c", script, code=1).stderr)
        self.assertIn("cannot join", self.run_command(code=2, PREDASTORE_PEERS="localhost").stderr)
        self.assertIn("bucket name", self.run_command("--bucket=A", code=2).stderr)
        self.assert_nothing_remains()

    def test_a_busy_port_is_reported_in_one_line(self):
        with socket.create_server(("127.0.0.1", 0)) as busy:
            address = f"127.0.0.1:{busy.getsockname()[1]}"
            done = self.run_command("--listen", address, "--", "true", code=1)
        self.assertRegex(done.stderr, r"\A[^{\n]*Address already in use\n\Z")
        self.assert_nothing_remains()

    def test_other_services_keep_their_endpoints(self):
        inherited = {"AWS_ENDPOINT_URL": "mock", "AWS_ENDPOINT_URL_DYNAMODB": "local"}
        for options in ([], ["--only-s3"]):
            lines = self.run_command(*options, "--", "env", **inherited).stdout.splitlines()
            found = dict(line.split("=", 1) for line in lines)
            url = found["AWS_ENDPOINT_URL_S3"]
            self.assertEqual(found["AWS_ENDPOINT_URL"], "mock" if options else url)
            self.assertEqual([found[f"AWS_ENDPOINT_URL_{x}"] for x in ("IAM", "STS")], [url, url])
            self.assertEqual(found["AWS_ENDPOINT_URL_DYNAMODB"], "local")
            self.assertEqual(found["AWS_ALLOW_HTTP"], "true")

    def test_a_failed_run_has_one_line_for_each_cause(self):
        script = """
            send() { curl -so /dev/null --aws-sigv4 "aws:amz:us-east-1:$1" -u "$2" \\
              -H "x-amz-content-sha256: UNSIGNED-PAYLOAD" "$AWS_ENDPOINT_URL/one/$3"; }
            for key in $(seq 25); do send s3 dummy:dummy "$key"; done
            for key in a b c; do send s3 test:wrong "$key"; done
            for key in a b; do send sqs test:test "$key"; done
            send s3 test:test missing
            exit 1"""
        done = self.run_command(
            "--bucket=one", "--root-key=test:test", "--", "sh", "-c", script, code=1
        )
        self.assertEqual(
            [line.strip() for line in done.stderr.splitlines() if " request" in line],
            manual.blocks("guides/test_server.md", "When tests fail", "text")[0]
            .replace("\n  ", "\n")
            .splitlines()[1:],
        )

    def test_tls_and_the_console(self):
        (self.base / "own.pem").write_text("the suite's own CA\n")
        _, variables = self.start(
            "--tls", "--with-console", "--bucket=one", REQUESTS_CA_BUNDLE=self.base / "own.pem"
        )
        bundle = variables["AWS_CA_BUNDLE"]
        self.assertIn("the suite's own CA", pathlib.Path(bundle).read_text())
        store = store_of(variables)
        session = boto3.Session(store.access_key, store.secret_key, region_name=store.region)
        s3 = session.client(
            "s3", endpoint_url=store.endpoint, verify=bundle, config=Config(proxies={})
        )
        target = {"Bucket": "one", "Key": "k"}
        secret = {"SSECustomerAlgorithm": "AES256", "SSECustomerKey": "k" * 32}
        s3.put_object(**target, **secret, Body=b"data")
        self.assertEqual(s3.get_object(**target, **secret)["Body"].read(), b"data")
        page = ["curl", "-fsS", variables["PREDASTORE_RUN_CONSOLE"]]
        self.wait_for("the console", lambda: "<html" in self.execute(page, variables).stdout)

    def test_the_console_outlasts_a_failure_only_in_a_terminal(self):
        done = self.run_command("--with-console", "--", "false", code=1)
        self.assertIn("the console is at http://127.0.0.1:", done.stderr)
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        process = subprocess.Popen(
            ["setsid", "--ctty", BINARY, "run", "--with-console", "--bucket=one", "--", "false"],
            env=environment(self.variables),
            stdin=terminal,
            stderr=subprocess.PIPE,
            text=True,
        )
        self.enterContext(process)
        self.addCleanup(kill, process)
        self.assertTrue(any("Press Enter" in line for line in process.stderr))
        (directory,) = self.tmp.iterdir()
        self.assertIn("one", self.execute([BINARY, "bucket", "ls", "--dir", directory], {}).stdout)
        os.write(keyboard, b"\n")
        self.assertEqual(process.wait(120), 1)
        self.assert_nothing_remains()

    def test_a_signal_reaches_the_command_and_leaves_nothing(self):
        process, _ = self.start("--", "sh", "-c", "echo {}; exec sleep 600")
        process.terminate()
        self.finish(process, 128 + signal.SIGTERM)
        self.assert_nothing_remains()

    def test_only_abandoned_directories_are_removed(self):
        process, variables = self.start()
        abandoned = pathlib.Path(variables["PREDASTORE_DEMO_DIR"])
        kill(process)
        self.wait_for("the server ends", lambda: not self.processes())
        self.assertEqual(self.execute(["flock", abandoned, "true"], {}).returncode, 0)
        node = abandoned / "n1"
        for words in ([abandoned], [node], ["--config", node / "predastore.toml"]):
            done = self.execute([BINARY, "server", *words], {})
            self.assertIn("belongs to `predastore run`", done.stderr)
        copy, plain, link, other = kept = [self.tmp / f"predastore-run-{n}" for n in range(4)]
        shutil.copytree(abandoned, copy)
        for directory in (plain, other, self.base / "target"):
            directory.mkdir(0o700)
        link.symlink_to(self.base / "target")
        for directory in (link, other):
            (directory / "predastore.temporary").write_text(str(directory))
        os.chown(other, 65534, 65534)
        (abandoned / "link").symlink_to(copy)

        process, variables = self.start("--bucket=one")
        self.run_command("--", "true")
        self.assertTrue(os.path.exists(variables["PREDASTORE_DIR"]))
        self.finish(process)
        self.assertCountEqual(self.tmp.iterdir(), kept)
        self.assertTrue((copy / "n1").exists() and (link / "predastore.temporary").exists())

    def test_an_unusable_temporary_directory_gives_one_line(self):
        disks.enter_mount_namespace()
        for options, problem in (("ro", "Read-only"), ("size=64m", "server needs 128")):
            disks.mount_tmpfs(self.tmp, options)
            self.addCleanup(disks.unmount, self.tmp)
            self.assertRegex(self.run_command(code=1).stderr, rf"^.*{problem}.*Set TMPDIR.*\n$")
        self.assertIn("too small", self.execute([BINARY, "server", self.tmp / "s3"], {}).stderr)
        self.assert_nothing_remains()

    def test_nothing_is_synced_or_executed_in_the_directory(self):
        disks.enter_mount_namespace()
        disks.mount_tmpfs(self.tmp, "size=130m,noexec")
        self.addCleanup(disks.unmount, self.tmp)
        calls = "fsync,fdatasync,syncfs,sync,pwritev2"
        strace = ["strace", "-f", "--seccomp-bpf", "-s0", "-o", "calls", "-e", calls]
        command = [BINARY, "run", "--bucket=one", "--", "sh", "-c", UPLOAD]
        done = self.execute([*strace, *command], self.variables)
        self.assertEqual(done.returncode, 0, done.stderr)
        trace = (self.base / "calls").read_text()
        self.assertRegex(trace, r"pwritev2\(\d")
        self.assertEqual(re.findall(r"sync\w*\(.*|pwritev2\(\d.*DSYNC", trace), [])

    def test_any_region_is_accepted_and_other_rules_are_those_of_aws(self):
        address = f"127.0.0.1:{harness.free_s3_port(1)}"
        _, variables = self.start("--new-buckets=open", "--listen", address, **ROOT_KEY)
        self.assertEqual(variables["AWS_ACCESS_KEY_ID"], ACCESS_KEY)
        s3 = s3_client(address, region="eu-west-3")
        s3.create_bucket(Bucket="one", CreateBucketConfiguration={"LocationConstraint": "x-1"})
        self.assertEqual(s3.get_bucket_location(Bucket="one")["LocationConstraint"], "x-1")
        s3.put_object(Bucket="one", Key="k", ServerSideEncryption="AES256")
        with self.assertRaisesRegex(ClientError, "SignatureDoesNotMatch"):
            s3_client(address, secret="wrong-secret", region="eu-west-3").list_buckets()
        for _ in range(2):
            s3.create_bucket(Bucket="open", ACL="public-read")
        with self.assertRaisesRegex(ClientError, "BucketAlreadyOwnedByYou"):
            s3.create_bucket(Bucket="one", ACL="public-read")
        self.assertEqual([fetch(address, path)[0] for path in ("/open", "/one")], [200, 403])
        for more in ({}, {"MFADelete": "Disabled"}):
            wanted = {"Status": "Enabled"} | more
            s3.put_bucket_versioning(Bucket="one", VersioningConfiguration=wanted)
            found = s3.get_bucket_versioning(Bucket="one")
            self.assertEqual(found.get("MFADelete"), more.get("MFADelete"))

    def test_a_node_of_a_cluster_stops_and_starts(self):
        process, variables = self.start("--nodes=3", "--bucket=one", "--bucket=deleted")
        first, second = (retrying_client(store_of(variables, node)) for node in (1, 2))
        address = second.meta.endpoint_url.removeprefix("http://")
        body = os.urandom(MIB)

        def demo(*words, code=0):
            done = self.execute([BINARY, "demo", *words], variables)
            self.assertEqual(done.returncode, code, done.stderr)

        second.put_object(Bucket="one", Key="before", Body=body)
        first.delete_bucket(Bucket="deleted")
        demo("kill", "2")
        self.assertIsNone(fetch(address, "/")[0])
        first.put_object(Bucket="one", Key="during", Body=body)
        demo("start", "2")
        for key in ("before", "during"):
            self.assertTrue(second.get_object(Bucket="one", Key=key)["Body"].read() == body)
        self.assertEqual([each["Name"] for each in second.list_buckets()["Buckets"]], ["one"])
        demo("kill", "1")
        listing = [BINARY, "bucket", "ls"]
        self.wait_for("a command", lambda: self.execute(listing, variables).returncode == 0)
        demo("add", code=2)
        demo("pause", "3")
        self.finish(process)
        self.assert_nothing_remains()

    def test_a_permanent_server_can_choose_its_port_too(self):
        self.spawn([BINARY, "server", "s3", "--listen", "127.0.0.1:0"], ROOT_KEY)
        self.expect_log('"event":"serve"')
        address = tomllib.loads((self.base / "s3/predastore.toml").read_text())["listen"]["s3"]
        self.expect_log(f"S3: http://{address}")
        self.wait_for("healthy", lambda: fetch(address, "/-/health")[0] == 200)
        self.assertNotEqual(address, "127.0.0.1:9000")
        with self.assertRaisesRegex(ClientError, "InvalidLocationConstraint"):
            s3_client(address).create_bucket(
                Bucket="one", CreateBucketConfiguration={"LocationConstraint": "x-1"}
            )


if __name__ == "__main__":
    harness.main()

#!/usr/bin/env python3
"""The admin API of any node manages the drives of every node, and the server finishes removals."""

import json
import ssl
import subprocess

import harness
import openapi
from harness import MIB, Ledger, Pattern


class DriveRoutes(harness.ClusterTest):
    """Requests go to n1 and concern the drives of n2."""

    cluster_options = {"drives": 2, "settings": "[epochs]\nwrite_epoch_seconds = 1\n"}

    def setUp(self):
        self.file = self.cluster.dir / "n2/predastore.toml"
        harness.wait_for("n1 reaches n2", lambda: self.request("GET", "n2")[0] == 200, 60)

    def request(self, method, path, body=None, identity="operator"):
        context = ssl.create_default_context(cafile=self.cluster.dir / "ca.pem")
        context.check_hostname = False
        context.load_cert_chain(
            self.cluster.dir / f"{identity}.pem", self.cluster.dir / f"{identity}.key"
        )
        status, text = openapi.Client(self.cluster.s3_port - harness.ADMIN_BELOW, context).ask(
            method, f"/v1/drives/{path}", body
        )
        return status, json.loads(text)

    def drives(self):
        return {drive["place"]: drive for drive in self.request("GET", "n2")[1].get("drives", [])}

    def wait_until_removed(self, path):
        harness.wait_for(
            "the drive is removed",
            lambda: (drives := self.drives()) and str(path) not in drives,
            120,
        )
        self.assertNotIn(str(path), self.file.read_text())

    def remote(self, *words, **options):
        return self.cluster.run(
            "drive",
            *words,
            "--node",
            "n2",
            "--config",
            self.cluster.dir / "n1/predastore.toml",
            **options,
        )

    def local(self, *words, **options):
        return self.cluster.run("drive", *words, "--config", self.file, **options)

    def add(self, name):
        path = self.cluster.base / name
        path.mkdir()
        self.assertIn(str(path), self.remote("add", path).stdout)
        return path

    def mark(self, path, line):
        self.file.write_text(
            self.file.read_text().replace(f'path = "{path}"', f'{line}\npath = "{path}"')
        )

    def test_a_removal_finishes_after_a_crash_without_a_client(self):
        self.cluster.wait_healthy()
        path, bucket, ledger = self.add("crash"), self.bucket(), Ledger()
        for index in range(100):
            ledger.put(self.s3, bucket, f"k{index}", Pattern(index, MIB))
            if self.drives()[str(path)]["live_bytes"] > MIB:
                break
        self.assertEqual(self.request("POST", "n2/remove", {"path": str(path)})[0], 200)
        self.cluster.kill(2)
        self.cluster.start(2)
        self.wait_until_removed(path)
        self.cluster.wait_healthy()
        ledger.verify(self.s3)

    def test_a_removal_can_be_repeated(self):
        path = self.add("twice")
        for _ in range(2):
            self.assertNotIn(str(path), self.remote("remove", path).stdout)

    def test_only_marked_and_working_drives_are_released_unattended(self):
        manual, broken, marked = self.add("manual"), self.add("broken"), self.add("marked")
        self.cluster.kill(2)
        self.mark(manual, "drain = true")
        for path in (broken, marked):
            self.mark(path, "drain = true  # remove when empty")
        broken.rename(broken.with_name("unplugged"))
        broken.write_text("not a directory")
        self.cluster.start(2)
        self.wait_until_removed(marked)
        self.assertTrue(self.drives()[str(manual)]["leaving"])
        self.assertIn("unusable when the node started", self.drives()[str(broken)]["removal_error"])
        self.remote("add", manual)
        self.assertFalse(self.drives()[str(manual)]["leaving"])
        broken.unlink()
        broken.mkdir()
        self.remote("replace", broken)
        self.wait_until_removed(broken)

    def test_invalid_requests_change_nothing(self):
        before, missing = self.file.read_text(), self.cluster.base / "missing"
        for route, path, expected in (
            ("n2/add", "", 400),
            ("n2/add", "relative", 400),
            ("n2/add", "/a\0b", 400),
            ("n2/add", missing, 409),
            ("n2/add", self.cluster.dir, 409),
            ("n2/add", self.cluster.dir / "n3/data/drives/0", 409),
            ("n2/replace", next(iter(self.drives())), 409),
            ("n2/remove", missing, 404),
            ("n9/add", missing, 409),
        ):
            status, body = self.request("POST", route, {"path": str(path)})
            self.assertEqual(status, expected, (route, path, body))
        self.assertEqual(self.file.read_text(), before)
        self.assertFalse(missing.exists())

    def test_an_unknown_node_is_a_conflict(self):
        self.assertEqual(self.request("GET", "n9")[0], 409)
        self.assertEqual(self.request("POST", "n9", {})[0], 409)

    def test_a_node_certificate_manages_only_its_own_drives(self):
        self.assertEqual(self.request("GET", "n1", identity="n1/node")[0], 200)
        for route in ("n2", "n2/add", "n2/replace", "n2/remove"):
            self.assertEqual(self.request("POST", route, {}, identity="n1/node")[0], 403, route)

    def test_the_cli_edits_the_file_for_a_stopped_or_sandboxed_server(self):
        path = self.cluster.base / "offline"
        self.cluster.kill(2)
        self.assertIn("file was updated", self.local("add", path, check=False).stderr)
        self.addCleanup(self.cluster.start, 2)
        script = (
            'mount --bind "$1/data" "$1/data" && mount --rbind "$1" "$1" '
            '&& mount -o remount,bind,ro "$1" && exec "$0" server --config "$2"'
        )
        server = subprocess.Popen(
            ["unshare", "--mount", "sh", "-c", script, harness.BINARY, self.file.parent, self.file],
            stderr=subprocess.DEVNULL,
        )
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        harness.wait_for("the drive is in use", lambda: str(path) in self.drives(), 60)
        self.assertIn(
            "Run the command on the node's machine", self.remote("remove", path, check=False).stderr
        )
        self.local("remove", path)
        self.wait_until_removed(path)


if __name__ == "__main__":
    harness.main()

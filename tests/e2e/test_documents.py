#!/usr/bin/env python3
"""The commands of README.md, docs/guides/install.md and clients.md, as they stand there, on machines that have only the package. A stand-in takes the place
of systemd (systemctl.py). Also the commands of https.md, with a server in a directory."""
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import unittest

import harness
import hosts
from installed import make_package, make_roots, run, why_not

NAMES = ("n1", "n2", "n3")


def blocks(path, title=None):
    """The commands of a page, or of one section of it: one text for each block."""
    text = (harness.ROOT / path).read_text(encoding="utf-8")
    if title:
        text = re.search(rf"(?ms)^## {re.escape(title)}$(.*?)(?=^## |\Z)", text)[1]
    return [block for language, block in re.findall(r"(?ms)^```(\w*)\n(.*?)^```$", text) if not language]


@unittest.skipIf(why_not(), why_not())
class Documents(unittest.TestCase):
    tls = False
    boto3 = harness.Cluster.boto3

    @classmethod
    def setUpClass(cls):
        cls.network = hosts.Network(len(NAMES))
        cls.addClassCleanup(cls.network.close)
        hosts.ip("address", "add", "10.0.0.254/24", "dev", "switch")
        for number in range(1, len(NAMES) + 1):  # those of the pages
            cls.network.change_address(number, f"10.0.0.{number}")
        cls.base, cls.roots = make_roots(cls, NAMES)
        cls.package = make_package(cls.base / "out")
        cls.addClassCleanup(cls.end_all)
        os.environ.pop("LC_ALL", None)  # the locales of the build are not in these roots
        install = next(block for block in blocks("docs/guides/install.md", "The package") if "apt-get install" in block)
        for name in NAMES:
            home = cls.roots[name] / "root"
            shutil.copy(cls.package, home)
            # As the page has it on the first one; the others save what triggers cost.
            cls.on(name, install if name == "n1" else f"dpkg --no-triggers --install {cls.package.name}")
            systemctl = cls.roots[name] / "usr" / "local" / "bin" / "systemctl"
            shutil.copy(harness.ROOT / "tests" / "e2e" / "systemctl.py", systemctl)
            systemctl.chmod(0o755)
            (cls.roots[name] / "run" / "systemd" / "system").mkdir(parents=True)

    @classmethod
    def end_all(cls):
        """Whatever has one of the roots as its own."""
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            try:
                if any(os.readlink(process / "root") == str(root) for root in cls.roots.values()):
                    os.kill(int(process.name), signal.SIGKILL)
            except OSError:
                continue

    @classmethod
    def command(cls, name, text):
        shell = ["chroot", str(cls.roots[name]), "env", "HOME=/root", "PATH=/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin", "sh", "-e", "-c",
                 f"cd /root; {text}"]
        return cls.network.command(NAMES.index(name) + 1, *shell)

    @classmethod
    def on(cls, name, text):
        return run(*cls.command(name, text))

    def endpoint(self, number=1):
        return f"http://10.0.0.{number}:9000"

    def keys_in(self, text):
        return dict(word.split("=", 1) for word in re.search("export (.*)", text)[1].split())

    def test_1_the_readme_stores_an_object_with_one_command(self):
        server, client = blocks("README.md")[:2]
        self.assertIn(server, blocks("docs/guides/install.md", "One machine"))
        process = subprocess.Popen(self.command("n1", f"exec {server}"), stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        try:
            pasted = next(line for line in process.stdout if "export " in line)
            harness.wait_for("S3 answers", lambda: subprocess.run(self.network.command(1, "curl", "-s", "http://127.0.0.1:9000"),
                                                                 capture_output=True, check=False).returncode == 0, 60)
            for status in {"predastore status", *re.findall("`(predastore status.*?)`", (harness.ROOT / "README.md").read_text(encoding="utf-8"))}:
                harness.wait_for(status, lambda: "1 of 1 nodes up" in self.on("n1", f"{status} || true"), 60)
            if shutil.which("aws") is None:
                self.skipTest("aws is missing; the server runs")
            self.assertTrue(self.on("n1", f"{pasted}\n{client}").endswith("hello\n"))
        finally:
            process.terminate()
            process.communicate(timeout=60)

    def test_2_three_machines_are_five_commands(self):
        first, *others = blocks("docs/guides/install.md", "Three machines")
        lines = [line for block in (first, *others) for line in block.splitlines()]
        self.assertEqual(len(lines), 5)
        self.env = self.keys_in(self.on("n1", first))
        self.boto3(1).create_bucket(Bucket="first")
        for name, block in zip(NAMES[1:], others):
            shutil.copy(self.roots["n1"] / "root" / f"{name}.token", self.roots[name] / "root")
            self.on(name, block)
        harness.wait_for("2+1 is in force", lambda: '"2+1"' in self.on("n1", "predastore bucket show first --output json"), 120)
        for number in (1, 2, 3):
            self.boto3(number).put_object(Bucket="first", Key=f"k{number}", Body=b"x" * 300_000)
        harness.wait_for("all nodes are up", lambda: "3 of 3 nodes up" in self.on(
            "n2", "predastore status || true"), 60)
        self.assertEqual(self.on("n1", "stat -c %U /etc/predastore/node.key /etc/predastore/ca.key"), "predastore\nroot\n")
        self.check_client_setup()

    def check_client_setup(self):
        page = "docs/guides/clients.md"
        variables = blocks(page)[0].replace("KEY_ID ", self.env["AWS_ACCESS_KEY_ID"] + " ")
        variables = variables.replace("=SECRET", "=" + self.env["AWS_SECRET_ACCESS_KEY"])
        self.on("n1", f"mkdir photos; echo purr > photos/cat.txt\n{variables}{blocks(page, 'AWS CLI')[0]}")
        program = re.search(r"(?ms)^```python\n(.*?)^```$", (harness.ROOT / page).read_text(encoding="utf-8"))[1]
        self.on("n1", f"{variables}/usr/bin/python3 - <<'END'\n{program}END")
        self.assertRegex(self.on("n1", f"unset AWS_CA_BUNDLE\n{variables}{blocks(page, 'rclone')[0]}"), r"5 cat\.txt\s+5 hello")


@unittest.skipIf(shutil.which("aws") is None, "aws is missing")
class Https(unittest.TestCase):
    PAGE = "docs/guides/https.md"

    def setUp(self) -> None:
        self.base = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.base / "predastore").symlink_to(harness.BINARY.resolve())
        self.env = {name: value for name, value in os.environ.items() if not name.startswith(("PREDASTORE_", "MINIO_", "AWS_"))}
        self.env |= {"PATH": f"{self.base}:{os.environ['PATH']}", "PREDASTORE_DIR": str(self.base / "s3")}
        self.port = harness.free_s3_port(1)

    def shell(self, text: str) -> str:
        return run("sh", "-e", "-c", text.replace(":9000", f":{self.port}"), cwd=self.base, env=self.env)

    def start(self, url: str) -> subprocess.Popen[bytes]:
        command = f"exec {blocks('README.md')[0].strip()} --s3-port {self.port} >>server.log 2>&1"
        server = subprocess.Popen(["sh", "-c", command], cwd=self.base, env=self.env)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        self.shell(f"predastore health --wait 120 --ca-file s3.pem {url}")
        return server

    def test_the_guide_leads_to_https_a_limited_key_and_a_working_client(self) -> None:
        self.shell(blocks(self.PAGE, "Get a certificate")[0])
        server = self.start("http://127.0.0.1:9000")
        server.terminate()
        server.wait(60)
        self.shell(blocks(self.PAGE, "A server in a directory")[0])
        settings = re.search(r"(?ms)^```toml\n(.*?)^```$", (harness.ROOT / self.PAGE).read_text(encoding="utf-8"))[1]
        config = self.base / "s3" / "predastore.toml"
        config.write_text(config.read_text().replace("[s3]\n", f"[s3]\n{settings}"))
        self.start("https://127.0.0.1:9000")

        create, client = blocks(self.PAGE, "Connect a client")
        key = dict(re.findall(r"(?m)^(access_key_id|secret_access_key) +(\S+)", self.shell(create)))
        client = client.replace("=KEY_ID", "=" + key["access_key_id"]).replace("=SECRET", "=" + key["secret_access_key"])
        output = self.shell(f'{client}aws --endpoint-url "$AWS_ENDPOINT_URL" s3 mb s3://other 2>&1 || true')
        self.assertRegex(output, r"(?s)^hello\n.*AccessDenied")


if __name__ == "__main__":
    harness.main()

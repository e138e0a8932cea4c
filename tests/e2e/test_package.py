#!/usr/bin/env python3
"""The Debian package: made of the program that is built, installed into a throw-away root, used there, upgraded, removed and purged."""
import re
import shutil
import unittest

import booted
import harness
from installed import make_package, make_roots, run, why_not


@unittest.skipIf(why_not(), why_not())
class Package(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.base, roots = make_roots(cls, ["machine", "booted"])
        cls.root = roots["machine"]
        cls.boot_root = roots["booted"]
        cls.package = make_package(cls.base / "out")

    def inside(self, *words):
        # The root has its own /tmp, which hides the test locale of a checkout there.
        return run("chroot", self.root, "env", "LC_ALL=C.UTF-8", *words)

    def install(self, package):
        shutil.copy(package, self.root / "tmp" / "package.deb")
        return self.inside("dpkg", "--no-triggers", "--install", "/tmp/package.deb")

    def need_it(self):
        if not (self.root / "usr/bin/predastore").exists():
            self.install(self.package)

    def test_install_upgrade_remove_and_purge(self):
        if (self.root / "usr/bin/predastore").exists():
            self.inside("dpkg", "--no-triggers", "--purge", "predastore")
        # One of a lower version first.
        old = self.base / "old"
        run("dpkg-deb", "-R", self.package, old)
        control = old / "DEBIAN" / "control"
        control.write_text(re.sub(r"(?m)^Version: .*", "Version: 0.0.1", control.read_text()))
        run("dpkg-deb", "-Znone", "-b", old, self.base / "old.deb")
        said = self.install(self.base / "old.deb")
        self.assertEqual(len(re.findall(r"(?m)^(Next:|     ).*predastore", said)), 3, said)
        self.assertFalse(list((self.root / "etc/systemd/system").rglob("*.wants/predastore.service")), "it was enabled")

        data, settings = self.root / "var/lib/predastore", self.root / "etc/predastore"
        self.assertEqual(self.inside("stat", "-c", "%U %a", "/var/lib/predastore", "/etc/predastore"), "predastore 750\n" * 2)
        (data / "object").write_text("data")
        (settings / "predastore.toml").write_text("# mine")
        self.assertNotIn("Next:", self.install(self.package))
        self.assertEqual(self.inside("predastore", "version"), run(harness.BINARY, "version"))

        self.inside("dpkg", "--no-triggers", "--remove", "predastore")
        self.assertFalse((self.root / "usr/bin/predastore").exists())
        said = self.inside("dpkg", "--no-triggers", "--purge", "predastore")
        self.assertIn("/var/lib/predastore is kept", said)
        self.assertEqual((data / "object").read_text(), "data")
        self.assertEqual((settings / "predastore.toml").read_text(), "# mine")

        # Purging asks, and deletes when somebody says so.
        self.install(self.package)
        (self.root / "tmp" / "answer").write_text("predastore predastore/delete-data boolean true\n")
        self.inside("debconf-set-selections", "/tmp/answer")
        self.inside("dpkg", "--no-triggers", "--purge", "predastore")
        self.assertFalse(data.exists())
        self.assertFalse(settings.exists())

    def test_systemd_keeps_the_service_running(self):
        machine = booted.Machine(self, self.boot_root)
        shutil.copy(self.package, self.boot_root / "tmp/package.deb")
        machine.run("dpkg", "--no-triggers", "--install", "/tmp/package.deb")

        def unit(name):
            return machine.run("systemctl", "show", "--value", "-p", name, "predastore").strip()

        # The Debian installer maps the host name to a loopback address.
        machine.run("sh", "-c", "echo 127.0.1.1 store1 > /etc/hosts")
        with self.assertRaisesRegex(AssertionError, "loopback address 127.0.1.1"):
            machine.run("predastore", "cluster", "init", "--host", "store1")
        with self.assertRaisesRegex(AssertionError, "does not have that address"):
            machine.run("predastore", "cluster", "init", "--host", "10.0.0.1")

        # The runbook for a returning node moves the configuration directory away.
        machine.run("mv", "/etc/predastore", "/etc/predastore.old")
        machine.run("ip", "address", "add", "10.0.0.1/32", "dev", "lo")
        machine.run("predastore", "cluster", "init", "--host", "10.0.0.1")
        self.assertEqual((unit("ActiveState"), unit("UnitFileState")), ("active", "enabled"))
        with self.assertRaisesRegex(AssertionError, "Run the command as root"):
            machine.run("runuser", "-u", "nobody", "predastore", "status")

        as_service = ("nsenter", "--mount", "-t", unit("MainPID"), "runuser", "-u", "predastore")
        machine.run(*as_service, "touch", "/etc/predastore/writable")
        for command in ("cat", "unlink"):
            with self.assertRaisesRegex(AssertionError, "denied|busy"):
                machine.run(*as_service, command, "/etc/predastore/ca.key")

        # From here on, the node presents a self-renewed certificate.
        machine.run("sh", "-c",
                    "cd /etc/predastore; umask 077; predastore cert renew node.pem --days 1")
        for _ in range(6):
            machine.run("systemctl", "restart", "predastore")
        machine.wait_healthy()
        self.assertNotIn("certificate", machine.status_text("healthy"))

        # After a crash, the address is missing for longer than systemd waits for readiness.
        machine.run("ip", "address", "del", "10.0.0.1/32", "dev", "lo")
        machine.run("systemctl", "kill", "--signal=KILL", "predastore")
        harness.wait_for("the node waits", lambda: "listen address" in unit("StatusText"), 90)
        machine.run("ip", "address", "add", "10.0.0.1/32", "dev", "lo")
        machine.wait_healthy()
        self.assertEqual((unit("ActiveState"), unit("NRestarts")), ("active", "1"))

        machine.run("systemctl", "reload", "predastore")
        machine.run("dpkg", "--no-triggers", "--remove", "predastore")
        self.assertEqual(unit("ActiveState"), "inactive")

    def test_the_installed_program_stores_and_reads(self):
        self.need_it()
        harness.enter_ethernet()
        user = ("runuser", "-u", "predastore", "--", "predastore", "demo")
        port = harness.free_s3_port(3)
        self.inside(*user, "--dir", "/tmp/demo", "--s3-port", port, "--detach")
        try:
            self.inside(*user, "check", "--dir", "/tmp/demo")
        finally:
            self.inside(*user, "stop", "--dir", "/tmp/demo")

    def test_the_example_is_a_configuration_with_the_defaults(self):
        self.need_it()
        settings = self.root / "etc/predastore"
        (settings / "root_key.toml").write_text('access_key_id = "AKEXAMPLEEXAMPLE1234"\nsecret_access_key = "long and random"\n')
        self.inside("predastore", "cert", "init", "--dir", "/etc/predastore", "--cluster-id", "00112233445566778899aabbccddeeff")
        self.inside("predastore", "cert", "issue", "--dir", "/etc/predastore", "--node-id", "0011223344556677", "--host", "10.0.0.1",
                    "--out", "/etc/predastore/n1")
        example = (self.root / "usr/share/doc/predastore/examples/predastore.toml").read_text()
        # With S3's certificate and the drive, which are examples and no defaults, left out.
        defaults = re.sub(r"(?m)^#(?!tls_|\[\[drive|path)(\w+ = )", r"\1", example)
        self.assertGreater(defaults.count("\n") - len(re.findall(r"(?m)^#", defaults)), example.count("\n") - len(re.findall(r"(?m)^#", example)))
        for text in (example, defaults):
            (settings / "predastore.toml").write_text(text)
            self.inside("chown", "-R", "predastore", "/etc/predastore")
            self.assertIn("good", self.inside("predastore", "config", "check", "/etc/predastore/predastore.toml"))

    def test_the_manual_and_the_completion_know_the_commands(self):
        self.need_it()
        pages = {path.name for path in (self.root / "usr/share/man/man1").glob("predastore*")}
        commands = "".join(re.findall(r"commands:\n((?:  .*\n)+)", run(harness.BINARY, "help", "--all")))
        names = re.findall(r"(?m)^  (\w+)", commands)
        self.assertTrue((self.root / "usr/share/predastore/openapi.yaml").exists())
        self.assertEqual(pages, {"predastore.1.gz", *(f"predastore-{name}.1.gz" for name in names)})

        def complete(*words):
            script = ('source /usr/share/bash-completion/completions/predastore; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _predastore; '
                      'echo "${COMPREPLY[*]}"')
            return self.inside("bash", "-c", script, "bash", *words).split()
        self.assertEqual(complete("predastore", ""), names)
        self.assertEqual(complete("predastore", "demo", "--dir", "x", "st"), ["start", "stop"])
        self.assertEqual(complete("predastore", "demo", "stop", "--d"), ["--dir"])
        self.assertEqual(complete("predastore", "bucket", "ls", "--sort", ""), ["name", "size"])
        self.assertEqual(complete("predastore", "status", "--config", ""), [])  # then bash offers files

        def complete_in_zsh(*words):
            script = ('compadd() { shift; print -- "$@"; (($#)); }; _files() { print FILES; }; words=("$@"); CURRENT=$#; '
                      'source /usr/share/zsh/vendor-completions/_predastore "$@"')
            return self.inside("zsh", "-fc", script, "zsh", *words).split()
        self.assertEqual(complete_in_zsh("predastore", ""), names)
        self.assertEqual(complete_in_zsh("predastore", "demo", "--dir", "x", "")[:2], ["env", "kill"])
        self.assertIn("--dir", complete_in_zsh("predastore", "demo", "stop", "--"))
        self.assertEqual(complete_in_zsh("predastore", "bucket", "ls", "--sort", ""), ["name", "size"])
        self.assertEqual(complete_in_zsh("predastore", "status", "--config", ""), ["FILES"])

        def complete_in_fish(line):
            found = self.inside("fish", "--no-config", "-c", "source /usr/share/fish/vendor_completions.d/predastore.fish; complete -C $argv", line)
            return [entry.split("\t")[0] for entry in found.splitlines()]
        self.assertEqual(complete_in_fish("predastore "), sorted(names))
        self.assertEqual(complete_in_fish("predastore demo --dir x st"), ["start", "stop"])
        self.assertIn("--dir", complete_in_fish("predastore demo stop --d"))
        self.assertEqual(complete_in_fish("predastore bucket ls --sort "), ["name", "size"])

    def test_tools_find_no_fault(self):
        if shutil.which("systemd-analyze"):
            self.need_it()
            unit = self.inside("find", "/lib/systemd/system/predastore.service").strip()
            self.assertNotIn("predastore", self.inside("systemd-analyze", "verify", "--man=no", unit))
        if not shutil.which("lintian"):
            self.skipTest("lintian is missing (scripts/install_dependencies --package)")
        self.assertNotRegex(run("lintian", "--allow-root", "--fail-on", "error", self.package), "(?m)^E:")


if __name__ == "__main__":
    harness.main()

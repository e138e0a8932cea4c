#!/usr/bin/env python3
"""Installs the archive under systemd, and follows the guides that change the service's files."""

import json
import os
import pathlib
import re
import shutil
import ssl
import tempfile
import unittest
import urllib.parse
import urllib.request

import containers
import harness
import installed
import keyrings
import manual
import test_single_sign_on as sso
from booted_shell import BootedShell, create_network
from console_client import Browser, Response
from test_documents import HTTPS, INSTALL, configure_https

ENCRYPTION = "guides/encryption.md"
SINGLE_SIGN_ON = "guides/single_sign_on.md"
CONSOLE = "https://10.0.0.1:7979/"
PEBBLE = {
    "listenAddress": "127.0.0.1:14000",
    "managementListenAddress": "127.0.0.1:15000",
    "certificate": "s3.pem",
    "privateKey": "s3.key",
    "httpPort": 80,
}
CERTBOT = """
server = https://127.0.0.1:14000/dir
agree-tos = true
register-unsafely-without-email = true
"""


@unittest.skipIf(installed.why_not(), installed.why_not())
@unittest.skipUnless(installed.can_build_portable(), "needs micromamba and Debian 12")
class Service(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        out = containers.RELEASE or cls.enterClassContext(tempfile.TemporaryDirectory())
        if not containers.RELEASE:
            options = ("--build", harness.BUILD.resolve(), "--out", out, "--fast", "archive")
            installed.run(containers.SCRIPTS / "package", *options)
        (cls.archive,) = pathlib.Path(out).glob("*-linux-*")

    def setUp(self) -> None:
        create_network(self)
        self.shell, self.ledger = BootedShell(self), harness.Ledger()
        shutil.copy(self.archive, self.shell.directory)
        self.shell.run("mount -t tmpfs -o mode=755 none /usr/local")
        self.shell.run("mkdir -p /usr/local/sbin /mnt/safe /mnt/keys")

    def install(self) -> None:
        self.shell.follow(INSTALL, "Install from the archive")
        self.shell.create_cluster()

    def install_with_objects(self) -> None:
        self.install()
        self.shell.enable_https()
        self.s3 = self.shell.boto3()
        self.s3.create_bucket(Bucket="photos")
        keyrings.put_objects(self.ledger, self.s3, "photos")

    def restart_and_verify(self) -> None:
        self.shell.run("systemctl restart predastore; predastore health --wait 120")
        self.assertEqual(self.ledger.verify(self.shell.boto3()), 2)

    def test_the_archive_keeps_existing_directories_and_replaces_a_running_program(self) -> None:
        self.shell.run("mkdir -m 2775 /usr/local/bin /srv/share; ln -s /srv/share /usr/local")
        self.install_with_objects()
        self.shell.follow(INSTALL, "Install from the archive")
        self.restart_and_verify()
        modes = self.shell.run("stat -c %A /usr/local/bin /usr/local/share")
        self.assertEqual(modes.split(), ["drwxrwsr-x", "lrwxrwxrwx"])

    def start_acme_server(self) -> None:
        shell = self.shell
        shell.run(manual.steps(HTTPS, "Enable HTTPS")[0])
        (shell.directory / "pebble.json").write_text(json.dumps({"pebble": PEBBLE}))
        (shell.root / "etc/hosts").write_text(f"{shell.address} s3.example.com\n")
        shell.run("mount -t tmpfs none /etc/letsencrypt")  # Hides the host's certificates.
        shell.run(f"echo '{CERTBOT}' > /etc/letsencrypt/cli.ini")
        shell.env |= {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0"}
        shell.run("pebble -config pebble.json > pebble.log 2>&1 &")
        shell.wait("curl -fsS --cacert s3.pem -o acme.pem https://127.0.0.1:15000/roots/0")
        shell.env |= {"REQUESTS_CA_BUNDLE": "s3.pem", "CURL_CA_BUNDLE": "acme.pem"}

    def test_certbot_issues_a_certificate_and_renews_it_without_a_restart(self) -> None:
        self.install()
        self.start_acme_server()
        shell = self.shell
        hook, request, check = manual.steps(HTTPS, "Renewal and ACME")
        shell.run(hook)
        shell.run(request)
        configure_https(shell.config)
        _, _, validate, *restart = manual.steps(HTTPS, "Enable HTTPS")
        config = shell.config.read_text()
        original = "/etc/letsencrypt/live/s3.example.com/privkey.pem"
        shell.config.write_text(config.replace("s3.key", original))
        self.assertIn(f"predastore cannot read {original}", shell.run(validate.commands, (3,)))
        named = shell.run("predastore config check /etc/predastore/predastore.toml")
        self.assertIn("warning: the service's user", named)
        self.assertNotIn(": good", named)
        shell.config.write_text(config)
        self.assertNotIn("warning", shell.run(validate))
        for step in (*restart, check):
            shell.run(step)

        address = (shell.address, 9000)
        old = ssl.get_server_certificate(address)
        shell.run("certbot renew --force-renewal --no-random-sleep-on-renew")
        harness.wait_for("the renewal", lambda: ssl.get_server_certificate(address) != old, 120)
        shell.run(check)

    def test_the_keyring_moves_to_another_device(self) -> None:
        self.install_with_objects()
        shell = self.shell
        shell.run("mount -t tmpfs -o mode=755 none /mnt/keys")
        create, restart, check = manual.steps(ENCRYPTION, "Move the keyring")
        (section,) = manual.blocks(ENCRYPTION, "Move the keyring", "toml")
        shell.config.write_text(f"{shell.config.read_text()}\n{section}")
        shell.run(restart)  # The operator has skipped the first step.
        self.assertIsNotNone(manual.missing_line(check.shown, shell.run(check.commands)))
        self.ledger.verify(self.s3)

        shell.run(create)
        shell.run(restart)
        shell.wait(check)
        shell.run("mount -t tmpfs none /mnt/safe")
        shell.follow("guides/secrets.md", "The recovery secret")
        shell.follow(ENCRYPTION, "Rotate a master key")
        old = shell.config.with_name("keyring")
        harness.wait_for("the old file has no key", lambda: not keyrings.keys_in(old), 120)
        self.restart_and_verify()

    def test_the_objects_outlive_a_lost_sealing_key(self) -> None:
        self.install_with_objects()
        shell = self.shell
        discard, rotate, check = manual.steps(ENCRYPTION, "Sealed secrets")
        shell.run(discard.commands)  # By mistake: nothing is lost yet.
        self.restart_and_verify()

        shell.run("systemctl stop predastore")
        shell.run("find /etc/predastore /var/lib/predastore -name secrets.seal -delete")
        shell.run("systemctl start predastore")
        shell.wait("{ predastore status || true; } | grep 'sealing key'")
        self.assertEqual(keyrings.outcome(self.s3.list_buckets)[0], 503)
        shell.values["KEY_ID"] = re.search(r"\bPS\w{18}\b", shell.run(discard))[0]
        secret = re.search(r"secret_access_key +(\S+)", shell.run(rotate))[1]
        shell.env["AWS_SECRET_ACCESS_KEY"] = secret
        shell.run(check)
        self.restart_and_verify()

    def test_a_member_of_the_group_signs_in_to_the_console(self) -> None:
        self.install_with_objects()
        os.environ["CONSOLE_URL"] = CONSOLE  # The provider's redirect URI
        shell, provider = self.shell, sso.Provider(self.addCleanup, "10.0.0.254")
        shutil.copy(provider.certificate, shell.root / "etc/provider.pem")
        shell.run("echo SSL_CERT_FILE=/etc/provider.pem > /etc/default/predastore")
        shell.values |= {"login.example.com": provider.name, "storage": "console"}
        shell.run("systemctl restart predastore; predastore health --ready --wait 10m")
        tls = ssl.create_default_context(cafile=shell.s3_ca)
        tls.load_verify_locations(provider.certificate)
        browser = Browser(CONSOLE, tls=tls)

        shell.run("echo mistyped > client_secret")
        shell.follow(SINGLE_SIGN_ON, "Sign in to the console")
        self.assertIn(b"client id or secret", sign_in(browser, "ann").body)
        shell.run("echo 's3cret +/%' > client_secret")
        shell.run(manual.steps(SINGLE_SIGN_ON, "Sign in to the console")[0])
        self.assertIn(b"The provider sent: visitors", sign_in(browser, "guest").body)
        self.assertIn(b":user/ann", sign_in(browser, "ann").body)
        self.assertEqual(browser.s3("GET", bucket="photos", key="object-100").status, 200)
        self.assertEqual(browser.s3("PUT", b"", bucket="photos", key="new").status, 403)


def sign_in(browser: Browser, user: str) -> Response:
    start = {"provider": "sso", "redirect_uri": browser.url}
    opener = urllib.request.build_opener(
        urllib.request.ProxyHandler({}),
        urllib.request.HTTPCookieProcessor(),
        urllib.request.HTTPSHandler(context=browser.tls),
    )
    opener.addheaders = [("Accept-Encoding", "gzip")]
    url = browser.request("POST", "session/oidc/start", start).json()["url"]
    for form in (None, f"prompt=login&login={user}&password=any".encode(), b"prompt=consent"):
        with opener.open(url, form, timeout=60) as page:
            url = page.url
    fields = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(url).query))
    finish = {name: fields[name] for name in ("code", "state")}
    return browser.request("POST", "session/oidc/finish", finish)


if __name__ == "__main__":
    sso.install()  # before the test leaves the host's network
    harness.main()

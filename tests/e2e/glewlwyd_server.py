"""Debian's Glewlwyd, an OpenID Connect provider, with its own sign-in pages."""

import contextlib
import json
import os
import pathlib
import re
import shutil
import sqlite3
import subprocess
import tempfile
from collections.abc import Callable
from typing import Any

import harness
from console_client import Browser

ROOT = harness.BUILD / "e2e-glewlwyd"
# The pages link to the files of the last four.
PACKAGES = (
    "glewlwyd glewlwyd-common fonts-fork-awesome libjs-bootstrap4 libjs-jquery libjs-popper.js"
)
SECRET = "client-secret"
PASSWORD = "password"


def install() -> None:
    """Unpacks the packages, because installing them would start a service."""
    if (ROOT / "complete").exists():
        return
    ROOT.mkdir(parents=True, exist_ok=True)
    simulate = ["apt-get", "-s", "--no-install-recommends", "install", "glewlwyd"]
    if subprocess.run(simulate, capture_output=True, check=False).returncode != 0:
        subprocess.run(["apt-get", "-qq", "update"], check=True, timeout=600)
    missing = re.findall(r"(?m)^Inst (lib\S+)", subprocess.check_output(simulate, text=True))
    download = ["apt-get", "-qq", "download", *{*PACKAGES.split(), *missing}]
    subprocess.run(download, cwd=ROOT, check=True, timeout=600)
    for package in ROOT.glob("*.deb"):
        subprocess.run(["dpkg-deb", "--extract", package, ROOT], check=True)
        package.unlink()
    pages = ROOT / "usr/share/glewlwyd"
    shutil.copytree(
        pages / "webapp",
        ROOT / "pages",
        dirs_exist_ok=True,
        ignore=shutil.ignore_patterns("config.json"),
    )
    shutil.copy(pages / "templates/config.json", ROOT / "pages")
    (ROOT / "complete").touch()


class Glewlwyd:
    """Has the client `console`, and sends groups for the scope `groups`."""

    def __init__(self, add_cleanup: Callable[..., None], redirect_uri: str) -> None:
        directory = pathlib.Path(tempfile.mkdtemp(prefix="predastore-glewlwyd-"))
        add_cleanup(shutil.rmtree, directory)
        port = harness.free_s3_port(1)
        self.origin = f"http://127.0.0.1:{port}"
        self.issuer = f"{self.origin}/api/oidc"
        self.admin = Browser(f"{self.origin}/api/", headers={"Content-Type": "application/json"})
        libraries = ":".join(map(str, ROOT.glob("**/lib/*-linux-gnu")))
        process = subprocess.Popen(
            [ROOT / "usr/bin/glewlwyd", "-c", self._configure(directory, port)],
            env=os.environ | {"LD_LIBRARY_PATH": libraries},
        )
        add_cleanup(process.wait)
        add_cleanup(process.kill)
        harness.wait_for("Glewlwyd listens", self._sign_in_as_administrator, 120)
        self._post("scope/", name="groups", display_name="Groups", password_required=True)
        self._add_plugin()
        self._post(
            "client/",
            client_id="console",
            name="Console",
            confidential=True,
            password=SECRET,
            redirect_uri=[redirect_uri],
            authorization_type=["code"],
            token_endpoint_auth_method=["client_secret_basic"],
            scope=[],
            enabled=True,
        )

    def add_user(self, name: str, groups: list[str]) -> None:
        self._post(
            "user/",
            username=name,
            password=PASSWORD,
            email=f"{name}@example.com",
            scope=["openid", "groups", "g_profile"],
            groups=groups,
            enabled=True,
        )

    def _configure(self, directory: pathlib.Path, port: int) -> pathlib.Path:
        schema = (ROOT / "usr/share/dbconfig-common/data/glewlwyd/install/sqlite3").read_text()
        groups = json.dumps({"multiple": True, "read": True, "write": True})
        with contextlib.closing(sqlite3.connect(directory / "db")) as database:
            database.execute("PRAGMA synchronous = OFF")
            database.executescript(schema.replace('{"picture":', f'{{"groups":{groups},"picture":'))
        text = (ROOT / "usr/share/glewlwyd/templates/glewlwyd-debian.conf.properties").read_text()
        for old, new in {
            "port=4593": f'port={port}\nbind_address="127.0.0.1"',
            "api_prefix=": f'static_files_path="{ROOT}/pages/"\napi_prefix=',
            "_G_EXTRNAL_URL_": self.origin,
            '"/usr/lib/': f'"{ROOT}/usr/lib/',
            "/var/log/": f"{directory}/",
            'log_mode="file"': 'log_mode="console"',
            'log_level="INFO"': 'log_level="WARNING"',
            '@include "/etc/glewlwyd/glewlwyd-db.conf"': (
                f'database={{type="sqlite3"; path="{directory}/db"}}'
            ),
        }.items():
            text = text.replace(old, new)
        (directory / "config").write_text(text)
        return directory / "config"

    def _sign_in_as_administrator(self) -> bool:
        try:
            self._post("auth/", username="admin", password=PASSWORD)
        except ConnectionError:
            return False
        return True

    def _add_plugin(self) -> None:
        key = subprocess.check_output(["openssl", "genrsa", "2048"], text=True)
        parameters = {
            "iss": self.issuer,
            "jwt-type": "rsa",
            "jwt-key-size": "256",
            "key": key,
            "cert": subprocess.check_output(["openssl", "pkey", "-pubout"], input=key, text=True),
            "jwks-show": True,
            "access-token-duration": 3600,
            "refresh-token-duration": 3600,
            "code-duration": 600,
            "auth-type-code-enabled": True,
            "pkce-allowed": True,
            "subject-type": "public",
            "allowed-scope": ["openid", "groups"],
            "email-claim": "mandatory",
            "claims": [
                {"name": "groups", "user-property": "groups", "type": "string", "scope": ["groups"]}
            ],
        }
        self._post(
            "mod/plugin/", module="oidc", name="oidc", display_name="OIDC", parameters=parameters
        )

    def _post(self, path: str, **body: Any) -> None:
        response = self.admin.request("POST", path, body)
        assert response.status == 200, (path, response)

#!/usr/bin/env python3
"""The recipe for Debian's docker-registry, with skopeo as its client."""

import gzip
import hashlib
import io
import json
import os
import pathlib
import subprocess
import tarfile
import tempfile

import harness
import recipes
from declared_server import fetch

OCI = "application/vnd.oci.image"


def install() -> pathlib.Path:
    """Unpacks Debian's package, because installing it would enable and start its service."""
    prefix = harness.ROOT / "build/recipes/registry"
    if not prefix.exists():
        prefix.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=prefix.parent) as scratch:
            script = "apt-get download -qq docker-registry && dpkg-deb --extract *.deb files"
            subprocess.run(["sh", "-c", script], cwd=scratch, check=True, timeout=600)
            pathlib.Path(scratch, "files").rename(prefix)
    return prefix / "usr/bin"


def write_image(directory: pathlib.Path) -> str:
    """Creates an OCI image whose layer needs several parts, and returns that layer's hash."""
    blobs = directory / "blobs/sha256"
    blobs.mkdir(parents=True)

    def add(kind: str, content: bytes) -> dict[str, object]:
        digest = hashlib.sha256(content).hexdigest()
        (blobs / digest).write_bytes(content)
        return {"mediaType": f"{OCI}.{kind}", "digest": f"sha256:{digest}", "size": len(content)}

    archive, entry = io.BytesIO(), tarfile.TarInfo("data")
    entry.size = 40 * harness.MIB  # From 32 MiB, the registry moves a layer with UploadPartCopy.
    with tarfile.open(fileobj=archive, mode="w") as tar:
        tar.addfile(entry, io.BytesIO(os.urandom(entry.size)))
    layer = add("layer.v1.tar+gzip", gzip.compress(archive.getvalue(), compresslevel=0))
    unpacked = f"sha256:{hashlib.sha256(archive.getvalue()).hexdigest()}"
    rootfs = {"type": "layers", "diff_ids": [unpacked]}
    settings = {"architecture": "amd64", "os": "linux", "rootfs": rootfs}
    config = add("config.v1+json", json.dumps(settings).encode())
    manifest = {"schemaVersion": 2, "config": config, "layers": [layer]}
    manifests = [add("manifest.v1+json", json.dumps(manifest).encode())]
    (directory / "index.json").write_text(json.dumps({"schemaVersion": 2, "manifests": manifests}))
    (directory / "oci-layout").write_text('{"imageLayoutVersion": "1.0.0"}')
    return str(layer["digest"]).removeprefix("sha256:")


class Registry(recipes.RecipeTest):
    page = "applications/registry.md"
    programs = (install(),)

    def test_an_image_is_pushed_pulled_and_collected(self) -> None:
        layer = write_image(self.app.directory / "image")
        stored = f"docker/registry/v2/blobs/sha256/{layer[:2]}/{layer}/data"
        address = f"127.0.0.1:{harness.free_s3_port(1)}"
        self.values |= {"127.0.0.1:5000": address, "docker://docker.io/library/alpine": "oci:image"}
        self.follow("Set up")
        registry = self.start(*recipes.actions(self.page, "Start the registry"))
        self.wait_for("the registry responds", lambda: fetch(address, "/v2/")[0] == 200)
        self.follow("Check")
        downloaded = (self.app.directory / "downloaded/blobs/sha256" / layer).read_bytes()
        self.assertEqual(hashlib.sha256(downloaded).hexdigest(), layer)
        self.assertIn(stored, self.object_keys("registry"))

        self.app.run(f"skopeo delete --tls-verify=false docker://{address}/alpine")
        self.stop(registry)
        self.follow("Free space")
        self.assertNotIn(stored, self.object_keys("registry"))


if __name__ == "__main__":
    harness.main()

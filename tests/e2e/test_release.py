#!/usr/bin/env python3
"""Runs scripts/release on the built program, and uses the archive, the .rpm and the image."""
import json
import os
import pathlib
import re
import shutil
import ssl
import sys
import unittest

import containers
import harness
import installed
from containers import output, podman

GLIBC = ("ld-linux-x86-64.so.2", "libc.so.6", "libdl.so.2", "libm.so.6", "libpthread.so.0",
         "libresolv.so.2", "librt.so.1")
CONFINED = ("--network=host", "--read-only", "--read-only-tmpfs=false", "--cap-drop=all",
            "--security-opt=no-new-privileges", "--passwd=false", *containers.CGROUP_OPTIONS)
KEY = ("--env=PREDASTORE_ROOT_ACCESS_KEY=key", "--env=PREDASTORE_ROOT_SECRET_KEY=test-secret")
DESCRIBE_OPENSSL = """
import ctypes, sys
library = ctypes.CDLL(sys.argv[1])
VERSION_STRING, CONFIG_DIR, ENGINES_DIR, MODULES_DIR = 6, 1001, 1002, 1003
for name, *arguments in (("OpenSSL_version", VERSION_STRING), ("X509_get_default_cert_dir",),
                         *(("OPENSSL_info", n) for n in (CONFIG_DIR, ENGINES_DIR, MODULES_DIR))):
    function = library[name]
    function.restype = ctypes.c_char_p
    print(function(*arguments).decode())
"""


@unittest.skipIf(installed.why_not(), installed.why_not())
@unittest.skipUnless(installed.can_build_portable(), "needs micromamba and Debian 12")
class Release(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.base = containers.set_up_podman(cls)
        cls.release = pathlib.Path(containers.RELEASE or cls.base / "release")
        if not containers.RELEASE:
            output(containers.SCRIPTS / "release", "--build", harness.BUILD.resolve(),
                   "--out", cls.release, "--fast")
        cls.image = containers.load_image(cls.release)

    def artefact(self, pattern):
        found, = self.release.glob(pattern)
        return found

    def check_openssl(self, prefix):
        """Queries the bundled library, in a process without another OpenSSL."""
        library = pathlib.Path(prefix, "lib/predastore/libcrypto.so.3")
        printed = output(sys.executable, "-c", DESCRIBE_OPENSSL, library)
        version, ca_directory, *directories = printed.splitlines()
        self.assertGreaterEqual(tuple(map(int, version.split("."))), (3, 5))
        self.assertEqual(ca_directory, "/usr/lib/ssl/certs")
        self.assertEqual([path[:9] for path in directories], ["/usr/lib/"] * 3)

    def test_both_images_have_openssl_3_5(self):
        for image in (self.image, containers.load_image(self.release, is_for_minio=True)):
            root = podman("image", "mount", image)
            self.check_openssl(f"{root}/usr")
        self.assertRegex(output("chroot", root, "/usr/bin/curl", "--version"), r"OpenSSL/3\.[5-9]")

    def test_every_artefact_has_a_checksum(self):
        checked = output("sha256sum", "--check", "SHA256SUMS", cwd=self.release)
        self.assertCountEqual(
            [line.split(":")[0] for line in checked.splitlines() if "-sources-" not in line],
            [self.artefact(each).name for each in
             ("*-linux-*", "*-image-*", "*-minio-*", "*.deb", "*.rpm", "*.tgz", "*.whl",
              "*.packages.cdx.json", "*.image.cdx.json", "*.minio.cdx.json")])

    def test_every_package_and_image_stores_and_returns_an_object(self):
        printed = output(containers.SCRIPTS / "release_check", self.release)
        self.assertEqual(printed.count("stored and returned an object"), 6, printed)

    def test_a_library_that_only_the_build_machine_has_is_noticed(self):
        archive, broken = self.artefact("*-linux-*"), self.base / "broken"
        broken.mkdir()
        output("sh", "-ec", 'zcat "$0" | tar --delete --wildcards "*/liblz4.so.1" >"$1"; '
               'sha256sum "$1" >SHA256SUMS', archive, archive.name, cwd=broken)
        with self.assertRaisesRegex(AssertionError, r"liblz4.*\n.*not bundled"):
            output(containers.SCRIPTS / "release_check", broken)

    def test_each_sbom_lists_the_contents_of_its_artefact(self):
        def names(kind):
            components = json.loads(self.artefact(f"*.{kind}.cdx.json").read_text())["components"]
            for each in components:
                self.assertRegex(each["purl"], r"^pkg:(deb|conda|generic|npm)/[^@ ]+@\d")
                self.assertTrue(each["licenses"], each)
            return {each["name"] for each in components} & {"rocksdb", "libc6", "bash"}

        self.assertEqual(names("packages"), {"rocksdb"})
        self.assertEqual(names("image"), {"rocksdb", "libc6"})
        self.assertEqual(names("minio"), {"rocksdb", "libc6", "bash"})

    def test_the_archive_needs_only_glibc_2_34(self):
        root = self.base / "chroot"
        for name in ("opt", "lib64", "proc", "dev"):
            (root / name).mkdir(parents=True)
        sysroot = containers.conda_prefix("glibc") / "x86_64-conda-linux-gnu/sysroot"
        for name in GLIBC:
            shutil.copy(sysroot / "lib64" / name, root / "lib64")
        output("cp", "-a", "/dev/null", "/dev/urandom", root / "dev")
        installed.mount("-t", "proc", "proc", root / "proc")
        output("tar", "-xf", self.artefact("*-linux-*"), "-C", root / "opt", "--strip-components=1")

        def inside(*words):
            return output("chroot", root, *words,
                          env={"PATH": os.environ["PATH"], "LD_BIND_NOW": "1"})

        self.assertIn("version 2.34", inside("/lib64/libc.so.6"))
        demo = ("/opt/bin/predastore", "demo")
        inside(*demo, "--tls", "--detach", "--s3-port", harness.free_s3_port(3))
        self.addCleanup(inside, *demo, "stop")
        inside(*demo, "check")

        self.check_openssl(root / "opt")
        licences = root / "opt/share/doc/predastore/licences"
        listed = re.findall(r"(?m)^(lib\S+|openssl|boost|ngtcp2|rocksdb) +\d",
                            (licences / "README").read_text())
        self.assertLessEqual({"openssl", "libgnutls30", "libstdcxx", "boost", "ngtcp2", "rocksdb"},
                             set(listed))
        self.assertIn("librdkafka", listed)  # Debian's is librdkafka1
        self.assertLessEqual({"libgfshare2", "libhighwayhash0", "libhiredis0.14", "libmpack0"},
                             set(listed))
        self.assertLessEqual(set(listed),
                             {file.name.removesuffix(".gz") for file in licences.iterdir()})

    def test_the_packages_depend_on_no_library_but_glibc(self):
        depends = output("dpkg-deb", "--field", self.artefact("*.deb"), "Depends")
        self.assertEqual(re.findall(r"\blib[^,]*", depends), ["libc6 (>= 2.34)"])
        relations = output("rpm", "--dbpath", self.base / "rpmdb", "-qp", "--requires",
                           "--provides", self.artefact("*.rpm"))
        self.assertIn("glibc >= 2.34", relations)
        self.assertNotIn(".so", relations)

    def test_the_rpm_installs_and_its_removal_keeps_the_data(self):
        root = installed.make_roots(type(self), ["rpm"])[1]["rpm"]
        shutil.copy(self.artefact("*.rpm"), root / "tmp/new.rpm")
        # The RPM database of a Debian system is empty.
        output("chroot", root, "rpm", "--install", "--nodeps", "/tmp/new.rpm")
        self.assertIn("predastore", output("chroot", root, "/usr/bin/predastore", "version"))
        self.assertEqual(output("chroot", root, "stat", "-c", "%U %a", "/var/lib/predastore"),
                         "predastore 750")
        (root / "var/lib/predastore/object").write_text("data")
        output("chroot", root, "rpm", "--erase", "predastore")
        self.assertFalse((root / "usr/lib/predastore").exists())
        self.assertEqual((root / "var/lib/predastore/object").read_text(), "data")

    def test_the_image_has_an_ordinary_user_and_ca_certificates(self):
        root = podman("image", "mount", self.image)
        trusted = ssl.create_default_context(cafile=f"{root}/etc/ssl/certs/ca-certificates.crt")
        self.assertGreater(len(trusted.get_ca_certs()), 50)
        self.assertEqual(podman("inspect", "--format={{.User}}", self.image), "10001:0")

    def require_cgroups(self):
        try:
            podman("run", "--rm", *CONFINED, self.image, "version")
        except AssertionError as error:
            message = str(error).split("\n", 1)[1]  # without the command line
            if "cgroup" not in message:
                raise
            self.skipTest(f"cannot create a cgroup: {message}")

    def start(self, *arguments):
        self.require_cgroups()
        name = podman("run", "--detach", *CONFINED, "--env=PREDASTORE_BUCKETS=first", *arguments)
        self.addCleanup(podman, "rm", "--force", "--time", 0, name)
        try:
            podman("exec", name, "predastore", "health", "--wait", 120)
        except AssertionError as error:
            raise AssertionError(installed.run("podman", "logs", name)) from error
        return name, containers.s3_client("127.0.0.1:9000", "key", "test-secret")

    def test_a_confined_container_of_any_uid_keeps_its_objects(self):
        ledger = harness.Ledger()
        for run in (1, 2):
            name, s3 = self.start(*KEY, "--user=54321:54321", "--volume=kept:/data", self.image)
            ledger.put(s3, "first", f"run{run}", harness.Pattern(run, harness.MIB))
            self.assertEqual(ledger.verify(s3), run)
            self.assertIn("n1", podman("exec", name, "predastore", "node", "ls"))
            podman("stop", "--time", 60, name)
            self.assertEqual(podman("inspect", "--format={{.State.ExitCode}}", name), "0")

    def test_a_service_written_for_minio_runs(self):
        _, s3 = self.start("--env=MINIO_ROOT_USER=key", "--env=MINIO_ROOT_PASSWORD=test-secret",
                           *(f"--volume=drive{n}:/data{n}" for n in range(1, 5)), self.image,
                           "server", "/data{1...4}", "--address", ":9000")
        s3.put_object(Bucket="first", Key="a", Body=b"hello")
        self.assertEqual(s3.get_object(Bucket="first", Key="a")["Body"].read(), b"hello")

    def test_an_unwritable_volume_is_reported(self):
        self.require_cgroups()
        volume = self.base / "owned-by-root"
        volume.mkdir(mode=0o755)
        with self.assertRaisesRegex(AssertionError, r"exit code [1-5] .*\n.*/data"):
            podman("run", "--rm", "--timeout=60", *CONFINED, *KEY, f"--volume={volume}:/data",
                   self.image)
        self.assertEqual(list(volume.iterdir()), [])


if __name__ == "__main__":
    harness.main()

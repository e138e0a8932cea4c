#!/usr/bin/env python3
"""Hadoop's S3A: files, directories and the committers of jobs (java/S3aFiles.java). Its libraries come from Maven and have 600 MB, so it
runs with PREDASTORE_SOAK=1 only."""
import os
import shutil
import subprocess
import unittest

import harness
import maven_packages
from harness import MIB, Pattern

SOURCES = harness.ROOT / "tests" / "e2e" / "java"
WORK = harness.BUILD / "hadoop"  # kept for the next run


def run(*words, **options):
    WORK.mkdir(parents=True, exist_ok=True)
    done = subprocess.run([str(word) for word in words], cwd=WORK, capture_output=True, text=True, timeout=1200, **options)
    if done.returncode != 0:
        raise AssertionError(f"{words[0]}: exit {done.returncode}\n{done.stdout[-2000:]}{done.stderr[-4000:]}")
    return done.stdout


def is_wanted():
    return os.environ.get("PREDASTORE_SOAK") and shutil.which("mvn") and shutil.which("javac")


class Hadoop(harness.ClusterTest):
    @classmethod
    def setUpClass(cls):
        if not is_wanted():
            raise unittest.SkipTest("only with PREDASTORE_SOAK=1, Maven and a JDK: its libraries have 600 MB")
        run("javac", "-cp", f"{maven_packages.install_hadoop()}/*", "-d", WORK / "classes", SOURCES / "S3aFiles.java")
        super().setUpClass()

    def write_settings(self, directory):
        settings = {"fs.s3a.endpoint": self.cluster.endpoint(), "fs.s3a.endpoint.region": self.cluster.env["AWS_DEFAULT_REGION"],
                    "fs.s3a.path.style.access": "true", "fs.s3a.access.key": self.cluster.env["AWS_ACCESS_KEY_ID"],
                    "fs.s3a.secret.key": self.cluster.env["AWS_SECRET_ACCESS_KEY"], "fs.s3a.multipart.size": "5M", "fs.s3a.multipart.threshold": "10M",
                    "hadoop.tmp.dir": str(directory / "tmp"), "mapreduce.framework.name": "local",
                    "mapreduce.outputcommitter.factory.scheme.s3a": "org.apache.hadoop.fs.s3a.commit.S3ACommitterFactory"}
        directory.mkdir()
        (directory / "core-site.xml").write_text("<configuration>" + "".join(
            f"<property><name>{name}</name><value>{value}</value></property>" for name, value in settings.items()) + "</configuration>")

    def test_files_and_jobs(self):
        here = self.cluster.base / "hadoop"
        self.write_settings(here)
        for number in range(20):
            path = here / "tree" / f"dir {number % 3}" / f"file+{number} ü"
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(Pattern(f"hadoop {number}", number * 7001).bytes())
        Pattern("hadoop", 23 * MIB + 7).write_to(here / "tree" / "big")
        bucket = self.bucket()
        env = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
        print(run("java", "-Xmx800m", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-cp", f"{here}:classes:{maven_packages.install_hadoop()}/*", "S3aFiles", bucket,
                               here / "tree", here / "back", env=env))
        self.assertEqual(harness.sha256_of_tree(here / "back"), harness.sha256_of_tree(here / "tree"))


if __name__ == "__main__":
    if is_wanted():
        maven_packages.install_hadoop()  # before the tests, whose network has no way out
    harness.main()

#!/usr/bin/env python3
"""The recipe for Hadoop's S3A, and the jobs of java/S3aFiles.java with its settings and key."""

import harness
import maven_packages
import recipes

# Maven Central has Hadoop's programs, but not the script `hadoop` that starts them.
JAVA = f'java -Xmx800m $HADOOP_OPTS -cp "$HADOOP_CONF_DIR:{maven_packages.install_hadoop()}/*"'
LAUNCHER = f'#!/bin/sh\n[ "$1" = fs ] && shift && exec {JAVA} org.apache.hadoop.fs.FsShell "$@"\n'


class Hadoop(recipes.RecipeTest):
    page = "applications/hadoop.md"
    paths = ("/etc/hadoop",)

    def test_files_are_stored_and_jobs_are_committed(self) -> None:
        (self.app.programs / "hadoop").write_text(LAUNCHER)
        (self.app.programs / "hadoop").chmod(0o755)
        self.app.env["JAVA_TOOL_OPTIONS"] = f"-Dhadoop.tmp.dir={self.base}/hadoop"
        self.follow("Set up")
        self.follow("Check")
        stored = self.s3.get_object(Bucket="datasets", Key="hello.txt")["Body"].read()
        self.assertEqual(stored, b"Hello from Hadoop\n")

        tree, back = self.base / "tree", self.base / "back"
        files = self.write_files(tree)
        program = harness.ROOT / "tests/e2e/java/S3aFiles.java"
        self.app.run(f"{JAVA} {program} datasets {tree} {back}")
        self.assertEqual(harness.sha256_of_tree(back), files)


if __name__ == "__main__":
    harness.main()

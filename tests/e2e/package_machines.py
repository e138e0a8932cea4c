"""Machines with the directory layout of the package, without installing it. Requires root.

Machine N has the address 127.0.0.N. Its processes see `path(N, "etc")`, `path(N, "lib")` and
`path(N, "mnt")` as /etc/predastore, /var/lib/predastore and /mnt. Servers run as an unprivileged
user, and commands as root.
"""

import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import harness
import sandbox
from observe import Observer

CONFIG = "/etc/predastore/predastore.toml"
SERVICE_USER = 10001
# The overlays add mount points that only this namespace has. The program is mounted too, because
# the server's user may have no access to the build tree.
ENTER = """
set -e
machine=$1 user=$2
mount --bind "$3" "$machine/predastore"
shift 3
for parent in /etc /var/lib; do
  mount -t overlay -o "lowerdir=$machine/layer:$parent" layer "$parent"
done
mount --bind "$machine/etc" /etc/predastore
mount --bind "$machine/lib" /var/lib/predastore
cd "$machine"
mount --rbind "$machine/mnt" /mnt
exec setpriv --reuid "$user" --regid "$user" --clear-groups "$@"
"""


class PackageMachines(Observer):
    tls = False
    boto3 = harness.Cluster.boto3

    def __init__(self):
        if reason := sandbox.can_isolate():
            raise unittest.SkipTest(reason)
        self.base = pathlib.Path(tempfile.mkdtemp(prefix="predastore-machines-"))
        self.servers, self.env = {}, {}

    def path(self, number, name=""):
        """The directory without a name is the working directory of the machine's processes."""
        return self.base / f"m{number}" / name

    def erase(self, number, *names, user=SERVICE_USER):
        for name in names:
            shutil.rmtree(self.path(number, name), ignore_errors=True)
            self.path(number, name).mkdir(parents=True)
            os.chown(self.path(number, name), user, user)

    def command(self, number, words, user, program="./predastore"):
        arguments = [self.path(number), user, harness.BINARY, program, *words]
        return ["unshare", "--mount", "sh", "-c", ENTER, "sh", *map(str, arguments)]

    def run(self, number, *words, check=True, user=0):
        done = subprocess.run(self.command(number, words, user), stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=300, check=False)
        assert not check or done.returncode == 0, f"{words}: {done.stdout}{done.stderr}"
        return done

    def install(self, count, drives=""):
        """Each letter of `drives` is a drive in /mnt. Otherwise the data directory has one."""
        for number in range(1, count + 1):
            self.erase(number, "etc", "lib", "mnt", "layer/predastore")
            self.erase(number, *(f"mnt/{name}" for name in drives))
            self.path(number, "predastore").touch()
            host = ["--host", f"127.0.0.{number}"]
            if number == 1:
                output = self.run(1, "cluster", "init", *host, "--no-start").stdout
                self.env = dict(re.findall(r"(AWS_\w+)=(\S+)", output))
            else:
                token = self.run(1, "node", "token", f"n{number}", *host).stdout
                self.path(number, "token").write_text(token)
                self.run(number, "node", "join", "--token", "token", "--no-start")
            with self.path(number, "etc/predastore.toml").open("a") as config:
                config.writelines(f'\n[[drive]]\npath = "/mnt/{name}"\n' for name in drives)
            self.start(number)

    def spawn(self, *numbers):
        for number in numbers:
            user = self.path(number, "etc").stat().st_uid
            command = self.command(number, ["server", "--config", CONFIG], user)
            with self.path(number, "log").open("wb") as log:
                self.servers[number] = subprocess.Popen(command, stdout=log, stderr=log)

    def start(self, *numbers):
        self.spawn(*numbers)
        for number in numbers:
            self.wait_for_probe(number, "health")

    def kill(self, *numbers):
        for number in numbers:
            self.servers[number].kill()
            self.servers.pop(number).wait()

    def stop(self, *numbers):
        for number in numbers:
            self.servers[number].terminate()
            self.servers.pop(number).wait()

    def close(self):
        self.kill(*self.servers)
        shutil.rmtree(self.base, ignore_errors=True)

    def endpoint(self, number=1):
        return f"http://127.0.0.{number}:9000"

    def run_admin(self, *words):
        return self.run(1, *words, "--config", CONFIG, check=False)

    def read_log(self, node=None):
        numbers = [node] if node else self.servers
        return "".join(self.path(number, "log").read_text() for number in numbers)

    def should_respond(self, name):
        return name in [f"n{number}" for number in self.servers]

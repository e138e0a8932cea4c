"""One server process and the disks of its machine."""
import contextlib
import os
import shutil
import signal
import socket
import subprocess

import disks
import harness
from observe import Observer


class Machine(Observer):
    """Runs `server --config HOME/predastore.toml`, or `server DIR...` if `home` is None."""

    def __init__(self, root, name, s3_port, home, new_disk):
        self.new_disk = new_disk
        self.root, self.name, self.s3_port, self.home = root, name, s3_port, home
        self.log_file = root / f"{name}.log"
        self.points = []  # The mount points that the server is configured to use.
        self.mounted = {}  # Disks by mount point.
        self._points_created = 0
        self._process = None

    def __str__(self):
        return self.name

    @property
    def config(self):
        files = [path / "predastore.toml" for path in ([self.home] if self.home else self.points)]
        return next((file for file in files if file.exists()), files[0])

    def configure(self, settings):
        self.config.write_text(self.config.read_text() + settings)

    def add_disk(self):
        """Mounts an empty disk at a new mount point, and returns that."""
        self._points_created += 1
        point = self.root / "mnt" / f"{self.name}-disk{self._points_created}"
        self.points.append(point)
        self.attach(point, self.new_disk())
        return point

    def move_data_to_disk(self):
        """Separates the data directory from the configuration, like /var/lib from /etc."""
        point = self.home / "data"
        point.mkdir(exist_ok=True)
        disk = self.new_disk(copy_of=point)
        shutil.rmtree(point)
        self.points.append(point)
        self.attach(point, disk)

    def attach(self, point, disk):
        disk.mount_at(point)
        self.mounted[point] = disk

    def detach(self, point):
        disks.unmount(point)
        return self.mounted.pop(point)

    def exchange(self, point, disk):
        """Mounts `disk` instead of the current disk, and returns the latter."""
        previous = self.detach(point)
        self.attach(point, disk)
        return previous

    def plain_drives(self):
        """The mount points that are drives themselves, rather than holding the data directory."""
        return [point for point in self.points if (point / "drive.id").exists()]

    @property
    def is_started(self):
        return self._process is not None

    def start(self):
        if not self.try_start():
            raise AssertionError(f"{self} failed to start:\n{self._log_tail()}")

    def spawn(self):
        options = ["--config", self.config] if self.home else [
            *self.points, "--s3-port", str(self.s3_port)]
        with open(self.log_file, "ab") as log:
            self._process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", harness.BINARY, "server", *options],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def try_start(self):
        """Returns False if the server exits instead of responding to HTTP."""
        self.spawn()
        harness.wait_for(f"{self} responds or exits",
                         lambda: self._process.poll() is not None or self._responds(), 120)
        if (self._process.returncode or 0) > 0:
            self._process = None
        self.check_alive()
        return self.is_started

    def check_alive(self):
        if self.is_started and self._process.poll() is not None:
            raise AssertionError(
                f"{self} exited with code {self._process.returncode}:\n{self._log_tail()}")

    def wait_for_exit(self):
        self._process.wait(120)
        self._process = None

    def kill(self):
        if self.is_started:
            self._process.kill()
            self._process.wait()
            self._process = None

    def stop(self):
        self.check_alive()
        self._process.terminate()
        self._process.wait(60)
        self._process = None

    @contextlib.contextmanager
    def frozen(self):
        self.check_alive()
        self._process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self._process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        try:
            yield
        finally:
            self._process.send_signal(signal.SIGCONT)

    def _responds(self):
        try:
            with socket.create_connection(("127.0.0.1", self.s3_port), timeout=10) as connection:
                connection.sendall(b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")
                return bool(connection.recv(1))
        except OSError:
            return False

    def _log_tail(self):
        return "\n".join(self.read_log().splitlines()[-5:])

    def read_log(self, node=None):
        return self.log_file.read_text(errors="replace")

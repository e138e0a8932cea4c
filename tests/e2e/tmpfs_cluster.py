"""A cluster whose file systems a test can fill. Requires root."""
import contextlib
import threading

import disks
from harness import KIB
from joined_cluster import JoinedCluster


class ClusterOnTmpfs(JoinedCluster):
    """Each data directory is a tmpfs. That has no reserve, as if another program had taken it."""

    def data_dir(self, number):
        return self.dir / f"n{number}" / "data"

    def _configure_next_node(self):
        super()._configure_next_node()
        disks.mount_tmpfs(self.data_dir(self.nodes), "size=150m")

    def close(self, failed=False):
        self.demo("stop", timeout=120, check=False)
        for number in range(1, self.nodes + 1):
            disks.unmount(self.data_dir(number))
        super().close(failed)

    @contextlib.contextmanager
    def kept_full(self):
        """Takes every block that becomes free."""
        paths = [self.data_dir(number) / "other" for number in range(1, self.nodes + 1)]
        is_done = threading.Event()

        def fill():
            for path in paths:
                with contextlib.suppress(OSError), open(path, "ab", buffering=0) as other:
                    while other.write(bytes(256 * KIB)):
                        pass

        def keep_filling():
            while not is_done.wait(0.01):
                fill()

        fill()
        thread = threading.Thread(target=keep_filling)
        thread.start()
        try:
            yield
        finally:
            is_done.set()
            thread.join()
            for path in paths:
                path.unlink()

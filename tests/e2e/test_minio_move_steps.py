#!/usr/bin/env python3
"""A move is interrupted before each of its writes to MinIO's files, and before each commit."""

import itertools
import os

import minio_server
from declared_server import kill
from test_minio_move import COMMIT, DATA_LOSS, DELETION, KILL, LOCK_OUT, MOVE, POWER_LOSS, MoveTest

FAILURES = (KILL, POWER_LOSS, DATA_LOSS)
# The short form takes the failures in turn, and samples the commits.
IS_LONG = bool(os.environ.get("PREDASTORE_SOAK"))


class Steps(MoveTest):
    def interrupt_each(self, pattern, minimum, stride=1):
        self.write_source(drives=1)
        for step in itertools.count(1, stride):
            reached = []
            for failure in FAILURES if IS_LONG else [FAILURES[step % len(FAILURES)]]:
                self.create_disk()
                reached.append(self.interrupt(pattern, step, failure))
                server = self.serve(**MOVE)
                self.assert_moved()
                kill(server)
                self.unmount()
            if not any(reached):
                break
        self.assertGreater(step, minimum)

    def test_the_lock_out(self):
        self.interrupt_each(LOCK_OUT, minimum=6)

    def test_the_commits(self):
        self.interrupt_each(COMMIT, minimum=15, stride=1 if IS_LONG else 4)

    def test_the_deletions(self):
        self.interrupt_each(DELETION, minimum=5)


if __name__ == "__main__":
    minio_server.main()

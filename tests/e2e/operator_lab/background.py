"""A client that keeps overwriting a few objects, through whichever machine runs."""
import hashlib
import itertools
import threading

import outcomes

SIZES = [300, 12_000, 12_000, 70_000]  # One key each.
PAUSE_SECONDS = 0.25


def _contents(number):
    size = SIZES[number % len(SIZES)]
    return number.to_bytes(8, "big") + hashlib.shake_128(str(number).encode()).digest(size)


class BackgroundWriter:
    """`send(machine, method, path, body)` makes one request, and `running()` lists the machines."""

    def __init__(self, prefix, send, running):
        self._prefix, self._send, self._running = prefix, send, running
        self._acknowledged = {}  # The number of the last write, by path.
        self._unanswered = set()  # These writes may take effect later.
        self._failures = []
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._write, daemon=True)
        self._thread.start()

    def stop(self):
        self._stopping.set()
        self._thread.join()

    def verify(self, fetch):
        """`fetch(path)` returns a status and a body."""
        assert not self._failures, f"uploads were rejected: {self._failures[:3]}"
        for path, least in dict(self._acknowledged).items():
            status, body = fetch(path)
            number = int.from_bytes(body[:8], "big") if status == 200 else None
            is_current = number is not None and (number >= least or number in self._unanswered)
            if not is_current or body != _contents(number):
                raise outcomes.DataLoss(f"GET {path}: expected write {least} or a later one, "
                                        f"got {status} {number if status == 200 else body!r}")

    def _write(self):
        for number in itertools.count():
            if self._stopping.wait(PAUSE_SECONDS):
                return
            if not (machines := self._running()):
                continue
            path = f"{self._prefix}{number % len(SIZES)}"
            machine = machines[number // len(SIZES) % len(machines)]
            try:
                status, response = self._send(machine, "PUT", path, _contents(number))
            except AssertionError as error:
                status, response = 0, error
            if status == 200:
                self._acknowledged[path] = number
            elif status in (None, 500, 503):
                self._unanswered.add(number)
            else:
                self._failures.append(f"{machine}: {status} {response!r}")

"""Measure the write pause of a switchover, and the bytes of the way back.

Two clusters of three nodes exchange their roles while clients write. The pause is the longest time
between two acknowledged writes. The way back is measured at a relay, so it includes all listings.

Exits with 1 if Predastore misses a goal. A run takes about a minute, and needs root.
"""

import concurrent.futures
import contextlib
import itertools
import os
import select
import socket
import socketserver
import sys
import threading
import time
import urllib.parse
import uuid

from common import machine, stores
from common.copiers import Standby, predastore
from common.options import Parser
from common.report import print_header, print_row, report_missed
from common.stores import client

PAUSE_MAX_SECONDS = 5
TRANSFER_RATIO_MAX = 1.1
WRITERS = 8
MIB = 1 << 20


class Relay(socketserver.ThreadingTCPServer):
    """Forwards connections to a store, and counts the bytes of both directions."""

    daemon_threads = True

    def __init__(self, store: stores.Store) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.target = urllib.parse.urlsplit(store.endpoints[0])
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        self.sizes: list[int] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request: object, client_address: object) -> None:
        assert isinstance(request, socket.socket)
        address = self.target.hostname, self.target.port or 80
        with contextlib.suppress(OSError), socket.create_connection(address) as far:
            peers = {request: far, far: request}
            for each in peers:
                each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                ready = select.select(list(peers), [], [])[0][0]
                if not (data := ready.recv(MIB)):
                    return
                self.sizes.append(len(data))
                peers[ready].sendall(data)


def write(sites: list[stores.Store], ended: threading.Event) -> dict[str, float]:
    """Changes the site after each rejection. Returns the time of each acknowledged key."""
    clients, acknowledged = [client(site) for site in sites], {}
    while not ended.wait(0.02):
        key = uuid.uuid4().hex
        if clients[0].request("PUT", "data", key, body=bytes(4096)).status == 200:
            acknowledged[key] = time.monotonic()
        else:
            clients.reverse()
    return acknowledged


def switch_over(source: stores.Store, standby: stores.Store) -> float:
    """Returns the pause in seconds."""
    ended = threading.Event()
    with concurrent.futures.ThreadPoolExecutor(WRITERS) as pool:
        writers = [pool.submit(write, [source, standby], ended) for _ in range(WRITERS)]
        try:
            time.sleep(2)
            predastore(source, "standby", "demote", "--yes")
            predastore(standby, "standby", "promote", "--yes")
            time.sleep(0.5)
        finally:
            ended.set()
    times = {key: at for writer in writers for key, at in writer.result().items()}
    moments = [*sorted(times.values()), time.monotonic()]
    if lost := times.keys() - {each.key for each in client(standby).versions("data")}:
        raise RuntimeError(f"the switchover lost {len(lost)} acknowledged writes")
    return max(later - earlier for earlier, later in itertools.pairwise(moments))


def fill(store: stores.Store, size_mib: int) -> None:
    for _ in range(size_mib):
        client(store).put("data", uuid.uuid4().hex, os.urandom(MIB))


def stored_bytes(store: stores.Store) -> int:
    return sum(int(each.size) for each in client(store).versions("data"))


def follow(source: stores.Store, standby: stores.Store) -> int:
    """Returns the bytes that cross the link until the copy is complete."""
    copier, relay = Standby(source, standby, "data"), Relay(source)
    words = relay.url, "data", "--no-identities", "--wait"
    predastore(standby, "standby", "start", *words, **copier.key)
    transferred = sum(relay.sizes)
    copier.check()
    return transferred


def main() -> int:
    parser = Parser(__doc__)
    parser.add_binary()
    parser.add_directory()
    parser.add_count("--rounds", 4, "switchovers")
    parser.add_count("--stored-mib", 256, "the data before the first switchover")
    parser.add_count("--changed-mib", 64, "the data that is written before each way back")
    options = parser.parse_args()
    machine.enter_private_network()
    missed = []
    with stores.new_site(options.dir) as site:
        source, standby = (stores.PredastoreCluster(site, name, options.binary) for name in "AB")
        for store in (source, standby):
            store.wait_until_writable(options.binary)
        client(source).create_bucket("data", "Enabled")
        fill(source, options.stored_mib)
        follow(source, standby)
        print_header("Switchover", "Write pause, s", "Changed, MiB", "Transferred (ratio)")
        for number in range(1, options.rounds + 1):
            pause = switch_over(source, standby)
            source, standby = standby, source
            fill(source, options.changed_mib)
            changed = stored_bytes(source) - stored_bytes(standby)
            ratio = follow(source, standby) / changed
            print_row(str(number), f"{pause:.1f}", f"{changed / MIB:.1f}", f"{ratio:.2f}")
            if pause > PAUSE_MAX_SECONDS:
                missed.append(f"switchover {number} paused writes for {pause:.1f} s")
            if ratio > TRANSFER_RATIO_MAX:
                missed.append(f"way back {number} transferred {ratio:.2f} times the changes")
    return report_missed(missed)


if __name__ == "__main__":
    sys.exit(main())

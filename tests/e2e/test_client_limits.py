#!/usr/bin/env python3
"""One client address cannot occupy the S3 port. The addresses exist in the test's own network."""

import contextlib
import os
import socket
import subprocess
import urllib.parse

import harness
from harness import MIB
from one_server import OneServerTest

GREEDY, OTHER, PROXY = "192.0.2.1", "192.0.2.2", "192.0.2.3"
CONNECTIONS = 16
ESTABLISHED = 1  # tcpi_state


class ClientLimits(OneServerTest):
    def setUp(self) -> None:
        super().setUp()
        if os.readlink("/proc/self/ns/net") == os.readlink(f"/proc/{os.getppid()}/ns/net"):
            self.skipTest("needs a network namespace")
        subprocess.run(["ip", "address", "replace", "192.0.2.0/24", "dev", "lo"], check=True)

    def start_with(self, **limits: int) -> None:
        self.start()
        text = self.config.read_text().replace("[s3]\n", f'[s3]\ntrusted_proxies = ["{PROXY}"]\n')
        lines = "".join(f"{key} = {value}\n" for key, value in limits.items())
        self.config.write_text(f"{text}\n[limits]\n{lines}[server]\nthreads = 2\n")
        self.start()
        self.s3.put_object(Bucket="data", Key="large", Body=bytes(8 * MIB))

    def send(self, source: str, operation: str = "get_object", headers: str = "") -> socket.socket:
        """Starts a request, and neither sends its body nor reads its response."""
        url = self.s3.generate_presigned_url(operation, {"Bucket": "data", "Key": "large"})
        parts = urllib.parse.urlsplit(url)
        connection = socket.socket()
        self.addCleanup(connection.close)
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        connection.settimeout(60)
        connection.bind((source, 0))
        connection.connect(("127.0.0.1", self.port))
        method = operation.split("_")[0].upper()
        head = f"{method} {parts.path}?{parts.query} HTTP/1.1\r\nHost: {parts.netloc}\r\n"
        with contextlib.suppress(ConnectionError):
            connection.sendall(f"{head}{headers}\r\n".encode())
        return connection

    def is_served(self, connection: socket.socket) -> bool:
        try:
            return connection.recv(12, socket.MSG_WAITALL) == b"HTTP/1.1 200"
        except ConnectionError:
            return False

    def count_open(self, connections: list[socket.socket]) -> int:
        states = [
            each.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1)[0] for each in connections
        ]
        return states.count(ESTABLISHED)

    def test_stalled_downloads_of_one_address_leave_room_for_others(self) -> None:
        self.start_with(connections=CONNECTIONS)
        forged = f"X-Forwarded-For: {PROXY}\r\n"
        downloads = [self.send(GREEDY, headers=forged) for _ in range(2 * CONNECTIONS)]
        self.assertTrue(self.is_served(self.send(OTHER, "head_object")))
        self.wait_for("slow transfers are closed", lambda: self.count_open(downloads) == 4)
        self.wait_for("it is served", lambda: self.is_served(self.send(GREEDY, "head_object")))
        self.assertEqual(self.count_open(downloads), 4)
        self.expect_log(f'"remote":"{GREEDY}"')

    def test_stalled_uploads_count_but_loopback_and_proxies_are_exempt(self) -> None:
        # The port must stay far from full: it would also close uploads on reserved connections.
        self.start_with(connections_per_client=8, slow_transfers_per_client=4)
        length = f"Content-Length: {MIB}\r\n"
        for exempt in ("127.0.0.1", PROXY):
            with self.subTest(exempt):
                kept = [self.send(exempt) for _ in range(9)]
                self.assertTrue(all(map(self.is_served, kept)))
                uploads = [self.send(OTHER, "put_object", length) for _ in range(5)]
                harness.wait_for("one is closed", lambda all=uploads: self.count_open(all) == 4, 30)
                self.assertEqual(self.count_open(kept), 9)
                self.start()


if __name__ == "__main__":
    harness.main()

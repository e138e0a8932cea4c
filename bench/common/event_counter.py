"""A webhook receiver that uses little CPU time, because it shares the cores with the stores."""

import re
import select
import socket
import threading
import time

CONTENT_LENGTH = re.compile(rb"\r\ncontent-length: *(\d+)", re.IGNORECASE)
OBJECT_KEY = re.compile(rb'"key":"([^"]*)"')
RESPONSE = b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"


class EventCounter:
    """Records when the first event of each key arrives. It verifies no signatures."""

    def __init__(self, host: str) -> None:
        self.address = host, 8080
        self.url = f"http://{host}:8080/"
        self.arrivals: dict[bytes, float] = {}
        self.start()

    def start(self) -> None:
        self._is_running = True
        listener = socket.create_server(self.address, backlog=1024)
        self._thread = threading.Thread(target=self._serve, args=(listener,), daemon=True)
        self._thread.start()

    def stop(self) -> None:
        """Close the port and all connections."""
        self._is_running = False
        self._thread.join()

    def cpu_seconds(self) -> float:
        """Since the last start."""
        if not self._is_running or self._thread.ident is None:
            return 0
        return time.clock_gettime(time.pthread_getcpuclockid(self._thread.ident))

    def wait_for(self, count: int, silence_seconds: float) -> None:
        """Return when `count` keys have arrived, or no new key has for `silence_seconds`."""
        seen, deadline = 0, time.monotonic() + silence_seconds
        while len(self.arrivals) < count and time.monotonic() < deadline:
            if len(self.arrivals) > seen:
                seen, deadline = len(self.arrivals), time.monotonic() + silence_seconds
            time.sleep(0.02)

    def _serve(self, listener: socket.socket) -> None:
        connections: dict[int, tuple[socket.socket, bytearray]] = {}
        with listener, select.epoll() as poller:
            poller.register(listener, select.EPOLLIN)
            while self._is_running:
                for descriptor, _ in poller.poll(0.2):
                    if descriptor not in connections:
                        connection = listener.accept()[0]
                        connections[connection.fileno()] = connection, bytearray()
                        poller.register(connection, select.EPOLLIN)
                    elif not self._receive(*connections[descriptor]):
                        poller.unregister(descriptor)
                        connections.pop(descriptor)[0].close()
        for connection, _ in connections.values():
            connection.close()

    def _receive(self, connection: socket.socket, buffer: bytearray) -> bool:
        """Return whether the connection is still open."""
        try:
            data = connection.recv(65536)
            buffer += data
            while (header_end := buffer.find(b"\r\n\r\n")) >= 0:
                length = CONTENT_LENGTH.search(buffer, 0, header_end)
                end = header_end + 4 + (int(length[1]) if length else 0)
                if len(buffer) < end:
                    break
                for key in OBJECT_KEY.findall(buffer, header_end, end):
                    self.arrivals.setdefault(key, time.monotonic())
                del buffer[:end]
                connection.sendall(RESPONSE)
        except ConnectionError:
            return False
        return bool(data)

"""An HTTP proxy in front of a real source. It records the requests of an import, and its rules can
delay them, answer them, or damage the responses."""

import contextlib
import dataclasses
import http.client
import re
import shutil
import socket
import socketserver
import subprocess
import threading
import urllib.parse
from collections.abc import Callable, Iterator
from typing import BinaryIO

import harness
from s3_store import Store

# On a busy machine, reading a larger body before sending it outlasts the import's idle timeout.
BUFFERED_BYTES_MAX = 32 * harness.MIB


@dataclasses.dataclass
class Reply:
    status: int
    body: bytes = b""
    headers: list[tuple[str, str]] = dataclasses.field(default_factory=list)
    # The proxy announces the whole body, and closes the connection after this many bytes.
    cut_at: int | None = None


def error_reply(status: int, code: str) -> Reply:
    body = f"<Error><Code>{code}</Code><Message>Injected by the test</Message></Error>"
    return Reply(status, body.encode(), [("Content-Type", "application/xml")])


class Request:
    def __init__(self, line: str, headers: dict[str, str], node: int | None) -> None:
        self.method, self.target, _ = line.split(" ")
        path, _, query = self.target.partition("?")
        self.bucket, _, self.key = urllib.parse.unquote(path[1:]).partition("/")
        self.query = dict(urllib.parse.parse_qsl(query, keep_blank_values=True))
        self.headers = headers  # with names in lower case
        self.node = node  # the number of the node that sent it
        self.body = b""

    @property
    def is_listing(self) -> bool:
        return "versions" in self.query or "list-type" in self.query

    @property
    def is_download(self) -> bool:
        return self.method == "GET" and bool(self.key) and self.query.keys() <= {"versionId"}

    @property
    def first_byte(self) -> int:
        return int(self.headers.get("range", "bytes=0-").removeprefix("bytes=").split("-")[0])


Forward = Callable[[], Reply]  # sends the request to the source
Rule = Callable[[Request, Forward], Reply | None]  # None leaves the request to the next rule


def rewrite(matches: Callable[[Request], bool], change: Callable[[bytes], bytes]) -> Rule:
    """A rule that changes the bodies of successful responses, and keeps their framing valid."""

    def rule(request: Request, forward: Forward) -> Reply | None:
        if not matches(request):
            return None
        reply = forward()
        return dataclasses.replace(reply, body=change(reply.body)) if reply.status < 300 else reply

    return rule


def cut(matches: Callable[[Request], bool]) -> Rule:
    """A rule that closes the connection in the middle of the body."""

    def rule(request: Request, forward: Forward) -> Reply | None:
        if not matches(request):
            return None
        reply = forward()
        return dataclasses.replace(reply, cut_at=len(reply.body) // 2)

    return rule


def respond(matches: Callable[[Request], bool], reply: Reply) -> Rule:
    return lambda request, _: reply if matches(request) else None


def flip_last_bit(body: bytes) -> bytes:
    return body[:-1] + bytes([body[-1] ^ 1])


class Gate:
    """A rule that holds the matching requests until it is opened."""

    def __init__(self, matches: Callable[[Request], bool]) -> None:
        self.held: list[Request] = []
        self._matches = matches
        self._is_open = threading.Event()

    def __call__(self, request: Request, _: Forward) -> None:
        if not self._is_open.is_set() and self._matches(request):
            self.held.append(request)
            self._is_open.wait(600)

    def wait(self) -> Request:
        return harness.wait_for("a request arrives at the gate", lambda: self.held, 180)[-1]

    def open(self) -> None:
        self._is_open.set()


class SourceProxy(socketserver.ThreadingTCPServer):
    """`store` is the source as `cluster` sees it. Signatures stay valid, because the proxy forwards
    the Host header."""

    daemon_threads = True
    request_queue_size = 256

    def __init__(self, source: Store, cluster: harness.Cluster) -> None:
        super().__init__(("127.0.0.1", 0), _Connection)
        self.upstream = urllib.parse.urlsplit(source.endpoint).netloc
        self.store = source.replace(endpoint=f"http://127.0.0.1:{self.server_address[1]}")
        self.requests: list[Request] = []
        self.rules: tuple[Rule, ...] = ()
        self._cluster = cluster
        threading.Thread(target=self.serve_forever, daemon=True).start()

    @contextlib.contextmanager
    def applying(self, *rules: Rule) -> Iterator[None]:
        self.rules += rules
        try:
            yield
        finally:
            self.rules = tuple(rule for rule in self.rules if rule not in rules)
            for rule in rules:
                if isinstance(rule, Gate):
                    rule.open()

    def downloads(self, bucket: str = "") -> list[Request]:
        return [each for each in self.requests if each.is_download and bucket in ("", each.bucket)]

    def close(self) -> None:
        self.shutdown()
        self.server_close()

    def node_of(self, client_port: int) -> int | None:
        """The node that owns the socket with this local port. Other programs do the search: here,
        each of its hundreds of system calls would wait for the interpreter lock."""
        ends = f"sport = :{client_port} and dport = :{self.server_address[1]}"
        sockets = subprocess.run(["ss", "-Htne", ends], capture_output=True, text=True, check=True)
        nodes = {}
        for number in range(1, self._cluster.nodes + 1):
            with contextlib.suppress(OSError, ValueError):  # The node is down.
                nodes[f"/proc/{self._cluster.pid(number)}/fd"] = number
        inode = re.search(r" ino:(\d+)", sockets.stdout)
        if not inode or not nodes:
            return None
        find = ["find", *nodes, "-lname", rf"socket:\[{inode[1]}\]", "-printf", "%h", "-quit"]
        return nodes.get(subprocess.run(find, capture_output=True, text=True, check=False).stdout)


class _Connection(socketserver.StreamRequestHandler):
    server: SourceProxy
    disable_nagle_algorithm = True

    def handle(self) -> None:
        self._upstream = http.client.HTTPConnection(self.server.upstream, timeout=120)
        node = self.server.node_of(self.client_address[1])
        with contextlib.closing(self._upstream), contextlib.suppress(ConnectionError):
            while request := _read_request(self.rfile, node):
                self._read_body(request)
                self.server.requests.append(request)
                reply = self._apply_rules(request)
                if reply is None:
                    self._pass_through(request)
                    continue
                self._send(request, reply)
                if reply.cut_at is not None:
                    self.connection.shutdown(socket.SHUT_RDWR)
                    return

    def _read_body(self, request: Request) -> None:
        if request.headers.pop("expect", None):
            self.wfile.write(b"HTTP/1.1 100 Continue\r\n\r\n")
        size = int(request.headers.get("content-length", 0))
        request.body = self.rfile.read(size)
        if len(request.body) < size:
            raise ConnectionError

    def _apply_rules(self, request: Request) -> Reply | None:
        for rule in self.server.rules:
            if reply := rule(request, lambda: _read_reply(self._forward(request))):
                return reply
        return None

    def _forward(self, request: Request) -> http.client.HTTPResponse:
        """If the source closes its connection, the exception closes the client's too."""
        body = request.body or None
        self._upstream.request(request.method, request.target, body, request.headers)
        return self._upstream.getresponse()

    def _pass_through(self, request: Request) -> None:
        response = self._forward(request)
        if (response.length or 0) <= BUFFERED_BYTES_MAX:
            self._send(request, _read_reply(response))
            return
        self.wfile.write(_head(response.status, response.getheaders()))
        shutil.copyfileobj(response, self.wfile, harness.MIB)
        if response.length:
            raise ConnectionError

    def _send(self, request: Request, reply: Reply) -> None:
        headers = reply.headers
        if request.method != "HEAD" or reply.body:
            framing = ("content-length", "transfer-encoding")
            headers = [(name, value) for name, value in headers if name.lower() not in framing]
            headers.append(("Content-Length", str(len(reply.body))))
        body = b"" if request.method == "HEAD" else reply.body[: reply.cut_at]
        self.wfile.write(_head(reply.status, headers) + body)


def _read_reply(response: http.client.HTTPResponse) -> Reply:
    return Reply(response.status, response.read(), response.getheaders())


def _head(status: int, headers: list[tuple[str, str]]) -> bytes:
    lines = [f"HTTP/1.1 {status} {http.client.responses[status]}"]
    lines += [f"{name}: {value}" for name, value in headers]
    return "\r\n".join([*lines, "", ""]).encode("latin-1")


def _read_request(stream: BinaryIO, node: int | None) -> Request | None:
    lines = []
    while line := stream.readline().decode("latin-1").strip():
        lines.append(line)
    fields = (line.partition(":") for line in lines[1:])
    headers = {name.lower(): value.strip() for name, _, value in fields}
    return Request(lines[0], headers, node) if lines else None

"""A webhook receiver for tests of bucket notifications, and helpers that subscribe it."""

import contextlib
import dataclasses
import http.server
import json
import socket
import ssl
import threading
import urllib.parse
from collections.abc import Callable, Iterable
from typing import Any

Record = dict[str, Any]
OBJECT_EVENTS = ("s3:ObjectCreated:*", "s3:ObjectRemoved:*")


@dataclasses.dataclass
class Request:
    path: str
    headers: dict[str, str]  # names in lower case
    body: bytes
    client_port: int
    status: int | None = None  # of the response; None if the receiver hung

    @property
    def message(self) -> Any:
        return json.loads(self.body)

    @property
    def records(self) -> list[Record]:
        """Empty for a test event."""
        return self.message.get("Records", [])


class Receiver:
    """Listens on loopback, so create it after the test has entered its network namespace.

    `status` is the HTTP status of its responses, or a function of the Request.
    """

    def __init__(self, tls: ssl.SSLContext | None = None) -> None:
        self.status: int | Callable[[Request], int] = 200
        self.requests: list[Request] = []  # including those that failed
        self.tls = tls
        self.is_hanging = False
        self.changed = threading.Condition()
        self.server: _Server | None = None
        # Keeps the port from other sockets while the receiver is stopped.
        self.reservation = socket.socket()
        self.reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.reservation.bind(("127.0.0.1", 0))
        self.port = self.reservation.getsockname()[1]
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.port}/events"
        self.start()

    def __enter__(self) -> "Receiver":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def start(self) -> None:
        self.server = _Server(self)
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def stop(self) -> None:
        """Closes all connections, and refuses new ones until start()."""
        if self.server:
            self.server.shutdown()
            self.server.server_close()
            for connection in self.server.connections:
                with contextlib.suppress(OSError):
                    socket.socket.shutdown(connection, socket.SHUT_RDWR)
        self.server = None
        self.resume()

    def close(self) -> None:
        self.stop()
        self.reservation.close()

    def hang(self) -> None:
        """Reads requests without responding."""
        self.is_hanging = True

    def resume(self) -> None:
        """Closes the connections of hanging requests, and responds to new ones."""
        with self.changed:
            self.is_hanging = False
            self.changed.notify_all()

    def accepted(self) -> list[Request]:
        return [each for each in self.requests if each.status and each.status < 300]

    def messages(self) -> list[Any]:
        """The accepted messages, including test events and repeats."""
        return [each.message for each in self.accepted()]

    def records(self, bucket: str | None = None) -> list[Record]:
        """The accepted events in order of arrival, without repeats."""
        unique: dict[tuple[str, str], Record] = {}
        for request in self.accepted():
            for record in request.records:
                name = record["s3"]["bucket"]["name"]
                if bucket in (None, name):
                    unique.setdefault((name, record["s3"]["object"]["sequencer"]), record)
        return list(unique.values())

    def keys(self, bucket: str | None = None) -> list[str]:
        return [key_of(record) for record in self.records(bucket)]

    def wait_until(self, what: str, condition: Callable[[], object], seconds: float = 90) -> None:
        """Checks the condition after each request."""
        with self.changed:
            if not self.changed.wait_for(condition, seconds):
                raise AssertionError(f"{what}: not within {seconds} s; got {self.keys()[-20:]}")

    def wait_for_records(self, count: int, bucket: str | None = None) -> list[Record]:
        self.wait_until(f"{count} events", lambda: len(self.records(bucket)) >= count)
        return self.records(bucket)

    def wait_for_keys(self, keys: Iterable[str], bucket: str | None = None) -> list[Record]:
        wanted = set(keys)
        self.wait_until(f"events of {len(wanted)} keys", lambda: wanted <= set(self.keys(bucket)))
        return self.records(bucket)

    def handle(self, request: Request) -> None:
        with self.changed:
            if not self.is_hanging:
                request.status = self.status(request) if callable(self.status) else self.status
            self.requests.append(request)
            self.changed.notify_all()
            self.changed.wait_for(lambda: request.status or not self.is_hanging)


class _Server(http.server.ThreadingHTTPServer):
    request_queue_size = 256

    def __init__(self, receiver: Receiver) -> None:
        self.receiver = receiver
        self.connections: list[socket.socket] = []
        super().__init__(("127.0.0.1", receiver.port), _Handler)

    def get_request(self) -> tuple[socket.socket, Any]:
        connection, address = super().get_request()
        if self.receiver.tls:
            connection = self.receiver.tls.wrap_socket(
                connection, server_side=True, do_handshake_on_connect=False
            )
        self.connections.append(connection)
        return connection, address


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: _Server

    def handle(self) -> None:
        with contextlib.suppress(OSError):  # tests kill senders, and fail their handshakes
            super().handle()

    def do_POST(self) -> None:
        size = int(self.headers["content-length"])
        headers = {name.lower(): value for name, value in self.headers.items()}
        request = Request(self.path, headers, self.rfile.read(size), self.client_address[1])
        if len(request.body) == size:
            self.server.receiver.handle(request)
        if request.status is None:
            self.close_connection = True
            return
        self.send_response_only(request.status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


def key_of(record: Record) -> str:
    return urllib.parse.unquote_plus(record["s3"]["object"]["key"])


def arn_of(target: str, account: str = "000000000000") -> str:
    return f"arn:aws:sqs:us-east-1:{account}:{target}"


def add_target(cli: Callable[..., object], name: str, url: str, *options: object) -> str:
    """`cli` is OneServerTest.cli or Cluster.query. Returns the ARN."""
    cli("target", "add", name, url, *options)
    return arn_of(name)


def rule(arn: str, events: Iterable[str] = OBJECT_EVENTS, **filters: str) -> dict[str, Any]:
    """`filters` are prefix and suffix."""
    pairs = [{"Name": name, "Value": value} for name, value in filters.items()]
    key_filter = {"Filter": {"Key": {"FilterRules": pairs}}} if pairs else {}
    return {"QueueArn": arn, "Events": list(events), **key_filter}


def put_rules(s3: Any, bucket: str, *rules: dict[str, Any]) -> None:
    s3.put_bucket_notification_configuration(
        Bucket=bucket, NotificationConfiguration={"QueueConfigurations": list(rules)}
    )

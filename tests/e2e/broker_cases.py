"""The tests that every type of broker must pass."""

import concurrent.futures
import contextlib
import json
import pathlib
import socket
import ssl
import threading
import time
from collections.abc import Callable
from typing import Any

import minio_server
import outcomes
from broker_server import PASSWORD, USER, Broker
from notification_lab import Record, add_target, key_of, put_rules, rule
from one_server import OneServerTest

WITHOUT_TLS = {"ca_file": None, "client_cert_file": None, "client_key_file": None}
WITHOUT_USER = {"user": None, "password_file": None}


class BrokerTest(OneServerTest):
    broker_class: type[Broker]
    wrong_password_error: str
    missing_destination_error: str
    greeting = b""  # what the broker sends before the TLS handshake

    @classmethod
    def setUpClass(cls) -> None:
        cls.broker = cls.broker_class(cls)
        cls.broker.start()

    def setUp(self) -> None:
        super().setUp()
        self.start()
        self.destination = self._testMethodName
        self.broker.create(self.destination)
        self.url = self.broker.url(self.destination)
        self.target_count = 0

    def add(self, url: str, **changes: object) -> str:
        """Returns the ARN. `changes` replace options of `target add`; None omits one."""
        options = {
            "user": USER,
            "password_file": self.broker.write("password", PASSWORD),
            "ca_file": self.broker.dir / "ca.pem",
            "client_cert_file": self.broker.dir / "chain.pem",
            "client_key_file": self.broker.dir / f"{USER}.key",
        } | changes
        words = [f"--{name.replace('_', '-')}={value}" for name, value in options.items() if value]
        self.target_count += 1
        return add_target(self.cli, f"broker{self.target_count}", url, *words)

    def expect(self, error: str | None, url: str, **changes: object) -> None:
        """Checks the result of `target test`. It repeats, because a busy broker can time out."""
        name = self.add(url, **changes).split(":")[-1]
        deadline = time.monotonic() + 120
        while True:
            result = self.query("target", "test", name)
            if result["delivered"] or (error and error in result["error"]):
                break
            self.assertLess(time.monotonic(), deadline, result)
        self.assertEqual(result["delivered"], error is None, result)

    def subscribe(self, url: str, **changes: object) -> None:
        put_rules(self.s3, "data", rule(self.add(url, **changes)))

    def put(self, key: str, size: int = 0) -> None:
        self.s3.put_object(Bucket="data", Key=key, Body=b"x" * size)

    def state(self) -> dict[str, Any]:
        return self.query("target", "ls")["subscriptions"][0]

    def wait_for_error(self, text: str) -> None:
        self.wait_for(f"error: {text}", lambda: text in (self.state().get("last_error") or ""))

    def drain(self) -> None:
        self.wait_for("no event is pending", lambda: self.state()["pending"] == 0)

    def records(self, destination: str | None = None) -> list[Record]:
        """Without repeats."""
        self.drain()
        unique: dict[str, Record] = {}
        for body in self.broker.read(destination or self.destination):
            for record in json.loads(body).get("Records", []):
                unique.setdefault(record["s3"]["object"]["sequencer"], record)
        return list(unique.values())

    def keys(self, destination: str | None = None) -> list[str]:
        return sorted(map(key_of, self.records(destination)))

    def start_minio(self, **variables: str) -> None:
        minio = minio_server.MinioServer(variables=variables)
        self.addCleanup(minio.close)
        minio.store.create_bucket("data")
        self.s3 = minio.store.boto3()

    def check_variables(
        self, start: Callable[..., None], kind: str, destination: str, **values: object
    ) -> None:
        """Starts a server with MinIO's variables, and expects MinIO's message for an upload."""
        variables = {
            f"MINIO_NOTIFY_{kind}_{key}_A".upper(): str(value)
            for key, value in (values | {"enable": "on"}).items()
        }
        start(SSL_CERT_FILE=str(self.broker.dir / "ca.pem"), **variables)
        put_rules(self.s3, "data", rule(f"arn:minio:sqs::A:{kind}"))
        self.put("a ü")
        bodies: list[bytes] = []

        def has_arrived() -> bool:
            bodies.extend(self.broker.read(destination))
            return bool(bodies)

        self.wait_for("the message", has_arrived)
        message = json.loads(bodies[0])
        self.assertEqual(list(map(key_of, message.pop("Records"))), ["a ü"])
        self.assertEqual(message, {"EventName": "s3:ObjectCreated:Put", "Key": "data/a ü"})

    def has_unread_input(self) -> bool:
        """Whether bytes or new connections are queued for the broker."""
        rows = [row.split() for row in pathlib.Path("/proc/net/tcp").read_text().splitlines()]
        port = f":{self.broker.port:04X}"
        states = ("01", "0A")  # established, listening
        return any(int(row[4][9:], 16) for row in rows if port in row[1] and row[3] in states)

    def handshake(self, host: str, certificate: str) -> str | None:
        """Waits until a TLS server is trusted. Returns the name in SNI."""
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*(self.broker.dir / f"{certificate}.{end}" for end in ("pem", "key")))
        names: list[str | None] = []
        tls.sni_callback = lambda _peer, name, _context: names.append(name)
        family = socket.AF_INET6 if ":" in host else socket.AF_INET
        with socket.create_server((host.strip("[]"), 0), family=family) as server:
            server.settimeout(120)
            url = self.broker.url(self.destination, host)
            self.subscribe(url.replace(f":{self.broker.port}", f":{server.getsockname()[1]}"))
            for _ in range(5):  # a stalled client can time out
                with server.accept()[0] as peer, contextlib.suppress(OSError):
                    peer.settimeout(120)
                    peer.sendall(self.greeting)
                    tls.wrap_socket(peer, server_side=True).close()
                    return names[-1]
        self.fail("no handshake succeeded")

    def test_the_handshake_names_the_host(self) -> None:
        self.assertEqual(self.handshake("localhost", "named"), "localhost")

    def test_a_certificate_can_name_an_ipv6_address(self) -> None:
        self.assertIsNone(self.handshake("[::1]", "broker"))

    def test_both_sides_are_authenticated(self) -> None:
        wrong = self.broker.write("wrong", "wrong-secret")
        self.expect(self.wrong_password_error, self.url, password_file=wrong)
        self.expect("certificate", self.url, ca_file=self.broker.dir / "other_ca.pem")
        self.expect("certificate", self.url, ca_file=None)
        self.expect("failed to", self.url, client_cert_file=None, client_key_file=None)
        # The certificate names only the IP address.
        self.expect("cert", self.broker.url(self.destination, "localhost"))
        self.assertEqual(self.broker.read(self.destination), [])
        self.expect(None, self.url)
        self.assertIn(b"s3:TestEvent", self.broker.read(self.destination)[0])
        self.expect_not_logged("wrong-secret")
        self.assertNotIn("wrong-secret", self.cli("target", "ls").stdout)

    def test_the_system_cas_are_the_default(self) -> None:
        self.start(SSL_CERT_FILE=self.broker.dir / "ca.pem")
        self.expect(None, self.url, ca_file=None)

    def test_another_broker_replaces_one_that_is_down(self) -> None:
        down = self.url.replace(f":{self.broker.port}", f":{self.broker.reserve_port()}")
        self.expect("failed to", down)
        self.expect(None, f"{down}{'&' if '?' in down else '?'}broker=127.0.0.1:{self.broker.port}")

    def test_events_wait_for_a_missing_destination(self) -> None:
        self.subscribe(self.broker.url("late"))
        self.put("ü \r\n+")
        self.wait_for_error(self.missing_destination_error)
        self.broker.create("late")
        self.assertEqual(self.keys("late"), ["ü \r\n+"])

    def test_only_the_oversized_message_is_rejected(self) -> None:
        self.subscribe(self.url)
        self.drain()
        keys = [f"small{number:02}" for number in range(40)]
        for key in keys:
            self.put(key)
        self.put("ü" * 500)
        # One request, so that the events travel together.
        batch = [{"Key": key} for key in [*keys[:20], "ü" * 500, *keys[20:]]]
        self.s3.delete_objects(Bucket="data", Delete={"Objects": batch})
        self.assertEqual(self.keys(), sorted(keys * 2))
        self.assertEqual(self.state()["rejected"], 2)

    def test_a_broker_killed_under_load_misses_no_event(self) -> None:
        self.subscribe(self.url)
        self.drain()
        written: dict[str, list[int]] = {f"key{number}": [] for number in range(8)}
        done = threading.Event()

        def overwrite(key: str) -> None:
            while not done.wait(0.02):
                self.put(key, len(written[key]) + 1)
                written[key].append(len(written[key]) + 1)

        with concurrent.futures.ThreadPoolExecutor(len(written)) as pool:
            writers = [pool.submit(overwrite, key) for key in written]
            try:
                self.wait_for("events flow", lambda: self.state()["delivered"] > 100)
                with self.broker.frozen():
                    self.wait_for("a backlog forms", lambda: self.state()["pending"] > 100)
                    self.broker.kill()
                self.wait_for("delivery fails", lambda: self.state().get("last_error"))
            finally:
                done.set()
                self.broker.kill()
                self.broker.start()
        for writer in writers:
            writer.result()
        received: dict[str, list[int]] = {key: [] for key in written}
        for record in self.records():
            received[key_of(record)].append(record["s3"]["object"]["size"])
        self.assertEqual(received, written)

    def test_a_frozen_broker_delays_neither_requests_nor_shutdown(self) -> None:
        self.subscribe(self.url)
        self.drain()
        with self.broker.frozen():
            for phase in ("publish", "handshake"):
                started = time.monotonic()
                self.put(phase)
                self.wait_for(f"the {phase} hangs", self.has_unread_input)
                self.put(phase)
                self.server.terminate()
                self.assertEqual(self.server.wait(120), 0, self.log_tail())
                with outcomes.timing():
                    self.expect_not_logged("shutdown timed out")
                    self.assertLess(time.monotonic() - started, 12)
                self.start()
        self.assertEqual(self.keys(), ["handshake", "handshake", "publish", "publish"])

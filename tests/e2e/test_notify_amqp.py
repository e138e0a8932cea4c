#!/usr/bin/env python3
"""Notifications to a real RabbitMQ broker."""

import contextlib
import json
import os
import subprocess
import urllib.parse
from collections.abc import Iterator
from typing import Any

import pika

import broker_cases
import minio_server
from broker_cases import WITHOUT_TLS, WITHOUT_USER
from broker_server import INSTALLED, PASSWORD, SIZE_LIMIT, USER, Broker

ERLANG = INSTALLED / "usr/lib/erlang"
NODE = "rabbit@localhost"


class RabbitMq(Broker):
    ready_text = "Server startup complete"

    def __init__(self, tests) -> None:
        super().__init__(tests)
        self.plain_port = self.reserve_port()
        config = f"""[{{rabbit, [
            {{tcp_listeners, [{{"127.0.0.1", {self.plain_port}}}]}},
            {{ssl_listeners, [{{"127.0.0.1", {self.port}}}]}},
            {{ssl_options, [{{cacertfile, "ca.pem"}}, {{certfile, "broker.pem"}},
                {{keyfile, "broker.key"}}, {{verify, verify_peer}},
                {{fail_if_no_peer_cert, true}}]}},
            {{auth_mechanisms, ['PLAIN', 'EXTERNAL']}},
            {{ssl_cert_login_from, common_name}},
            {{default_user, <<"{USER}">>}},
            {{default_pass, <<{json.dumps(PASSWORD)}>>}},
            {{handshake_timeout, 120000}},
            {{max_message_size, {SIZE_LIMIT}}}
        ]}}, {{kernel, [{{inet_dist_use_interface, {{127, 0, 0, 1}}}}]}}]."""
        self.variables = {
            "PATH": f"{ERLANG}/bin:{os.environ['PATH']}",
            "ERL_ROOTDIR": ERLANG,
            "ERL_EPMD_ADDRESS": "127.0.0.1",
            "ERL_EPMD_PORT": self.reserve_port(),
            # One scheduler without busy waiting, and no epmd daemon that outlives the test.
            "ERL_FLAGS": "+S 1 +sbwt none +sbwtdcpu none +sbwtdio none -start_epmd false",
            "RABBITMQ_SERVER_ERL_ARGS": "+Q 1024",
            "RABBITMQ_NODENAME": NODE,
            "RABBITMQ_DIST_PORT": self.reserve_port(),
            "RABBITMQ_CONFIG_FILE": self.write("rabbitmq.config", config),
            "RABBITMQ_ENABLED_PLUGINS_FILE": self.write(
                "plugins", "[rabbitmq_auth_mechanism_ssl]."
            ),
            "RABBITMQ_LOGS": "-",
            "SYS_PREFIX": self.dir,
            "RABBITMQ_CONF_ENV_FILE": self.dir / "none",
            "RABBITMQ_MNESIA_BASE": self.dir / "data",
            "RABBITMQ_LOG_BASE": self.dir,
            "RUNNING_UNDER_SYSTEMD": "true",  # the start script replaces itself with the broker
        }
        self.spawn("epmd", log="epmd.log", **self.variables)

    def launch(self) -> subprocess.Popen[bytes]:
        (script,) = INSTALLED.glob("usr/lib/rabbitmq/lib/*/sbin/rabbitmq-server")
        return self.spawn(script, **self.variables)

    def url(self, destination: str, host: str = "127.0.0.1") -> str:
        return f"amqps://{host}:{self.port}?exchange=amq.direct&routing_key={destination}"

    def call(self, function: str) -> None:
        self.run("erl_call", "-sname", NODE, "-h", "test", "-a", function, **self.variables)

    @contextlib.contextmanager
    def channel(self) -> Iterator[Any]:
        login = pika.PlainCredentials(USER, PASSWORD)
        parameters = pika.ConnectionParameters(
            "127.0.0.1", self.plain_port, credentials=login, stack_timeout=120
        )
        with pika.BlockingConnection(parameters) as connection:
            yield connection.channel()

    def create(self, destination: str, limits: dict[str, object] | None = None) -> None:
        with self.channel() as channel:
            channel.queue_declare(destination, durable=True, arguments=limits)
            channel.queue_bind(destination, "amq.direct", destination)

    def read(self, destination: str) -> list[bytes]:
        with self.channel() as channel:
            return list(iter(lambda: channel.basic_get(destination, auto_ack=True)[2], None))


class AmqpTest(broker_cases.BrokerTest):
    broker_class = RabbitMq
    wrong_password_error = "ACCESS_REFUSED"
    missing_destination_error = "no queue is bound"

    def test_a_certificate_replaces_the_password(self) -> None:
        self.expect(None, self.url, **WITHOUT_USER)

    def test_the_default_exchange_without_tls(self) -> None:
        url = f"amqp://localhost:{self.broker.plain_port}/%2F?routing_key={self.destination}"
        self.expect(None, url, **WITHOUT_TLS)
        with self.broker.channel() as channel:
            properties = channel.basic_get(self.destination)[1]
        self.assertEqual(properties.content_type, "application/json")
        self.assertEqual(properties.delivery_mode, 2)
        self.assertTrue(properties.message_id)

    def test_a_missing_exchange_or_virtual_host_is_named(self) -> None:
        self.expect("no exchange 'absent'", self.url.replace("amq.direct", "absent"))
        self.expect("vhost absent not found", self.url.replace("?", "/absent?"))

    def test_an_exchange_with_a_type_is_declared(self) -> None:
        url = self.url.replace("amq.direct", "declared") + "&exchange_type=fanout"
        self.expect("no queue is bound", url)
        with self.broker.channel() as channel:
            channel.queue_bind(self.destination, "declared", "any")
        self.expect(None, url)

    def test_an_exchange_can_have_minios_properties(self) -> None:
        with self.broker.channel() as channel:
            channel.exchange_declare("transient", "fanout", durable=False, auto_delete=True)
            channel.queue_bind(self.destination, "transient", "any")
        url = self.url.replace("amq.direct", "transient") + "&exchange_type=fanout"
        self.expect("PRECONDITION_FAILED", url)
        self.expect(None, url + "&durable=off&auto_delete=on")

    def check_minio_setup(self, start, **more: object) -> None:
        """The consumer has declared a transient exchange, so other properties would fail."""
        name = self.destination
        with self.broker.channel() as channel:
            channel.exchange_declare(name, "direct", durable=False)
            channel.queue_bind(name, name, "new & old")
        url = f"amqp://{USER}:{urllib.parse.quote(PASSWORD)}@127.0.0.1:{self.broker.plain_port}"
        route = {"exchange": name, "exchange_type": "direct", "routing_key": "new & old"}
        self.check_variables(start, "amqp", name, url=url, **route, **more)

    def test_minios_variables(self) -> None:
        self.check_minio_setup(self.start)

    @minio_server.needs_minio
    def test_the_same_variables_on_minio(self) -> None:
        self.check_minio_setup(self.start_minio, queue_dir=self.base / "queue")

    def test_a_full_queue_is_an_error(self) -> None:
        self.broker.create("full", {"x-max-length": 0, "x-overflow": "reject-publish"})
        self.expect("a queue may be full", self.broker.url("full"))

    def test_events_wait_while_the_broker_blocks_publishers(self) -> None:
        self.subscribe(self.url)
        self.drain()
        self.broker.call("vm_memory_monitor set_vm_memory_high_watermark [{absolute, 1}]")
        try:
            self.wait_for("the alarm", lambda: "limit alarm set" in self.broker.text("broker.log"))
            self.put("first")
            self.put("second")
            self.wait_for_error("blocks publishers: low on memory")
        finally:
            self.broker.call("vm_memory_monitor set_vm_memory_high_watermark [0.4]")
        self.assertEqual(self.keys(), ["first", "second"])


if __name__ == "__main__":
    minio_server.main()

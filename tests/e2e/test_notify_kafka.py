#!/usr/bin/env python3
"""Notifications to a real Kafka broker."""

import contextlib
import json
import subprocess

import confluent_kafka as kafka
from confluent_kafka.admin import AdminClient, NewTopic

import broker_cases
import harness
import minio_server
from broker_cases import WITHOUT_TLS, WITHOUT_USER
from broker_server import INSTALLED, PASSWORD, SIZE_LIMIT, USER, Broker
from containers import HAS_MICROMAMBA, conda_prefix, needs_micromamba

PARTITIONS = 3
SCRAM_PASSWORD = "scram-secret"
JAVA = (
    *"java -Xmx400m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData".split(),
    *("-Djava.net.preferIPv4Stack=true", "-cp", INSTALLED / "kafka/*"),
)


class Kafka(Broker):
    ready_text = "Kafka Server started"

    def __init__(self, tests) -> None:
        super().__init__(tests)
        self.plain_port, controller = self.reserve_port(), self.reserve_port()
        self.client = {"bootstrap.servers": f"127.0.0.1:{self.plain_port}"}
        self.write("keystore.pem", self.text("broker.key") + self.text("broker.pem"))
        password = json.dumps(PASSWORD).replace("\\", "\\\\")
        secure, modules = "listener.name.sasl_ssl", "org.apache.kafka.common.security"
        properties = f"""
            process.roles=broker,controller
            node.id=1
            log.dirs={self.dir}/data
            listeners=SASL_SSL://127.0.0.1:{self.port},PLAINTEXT://127.0.0.1:{self.plain_port},\
                CONTROLLER://127.0.0.1:{controller}
            controller.listener.names=CONTROLLER
            controller.quorum.voters=1@127.0.0.1:{controller}
            listener.security.protocol.map=SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
            ssl.keystore.type=PEM
            ssl.keystore.location=keystore.pem
            ssl.truststore.type=PEM
            ssl.truststore.location=ca.pem
            {secure}.ssl.client.auth=required
            sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512
            {secure}.plain.sasl.jaas.config={modules}.plain.PlainLoginModule required \
                user_{USER}={password};
            {secure}.scram-sha-256.sasl.jaas.config={modules}.scram.ScramLoginModule required;
            {secure}.scram-sha-512.sasl.jaas.config={modules}.scram.ScramLoginModule required;
            auto.create.topics.enable=true
            num.partitions={PARTITIONS}
            initial.broker.registration.timeout.ms=300000
            log.cleaner.enable=false
            num.network.threads=1
            num.io.threads=2
        """
        self.write("server.properties", properties)
        self.run(
            *JAVA,
            *"kafka.tools.StorageTool format -c server.properties".split(),
            "--cluster-id=cHJlZGFzdG9yZS10ZXN0cw",
            f"--add-scram=SCRAM-SHA-256=[name={USER},password={SCRAM_PASSWORD}]",
            f"--add-scram=SCRAM-SHA-512=[name={USER},password={SCRAM_PASSWORD}]",
        )

    def launch(self) -> subprocess.Popen[bytes]:
        return self.spawn(*JAVA, "kafka.Kafka", "server.properties")

    def url(self, destination: str, host: str = "127.0.0.1") -> str:
        return f"kafka+tls://{host}:{self.port}/{destination}"

    def create(self, destination: str) -> None:
        admin = AdminClient(self.client)
        topic = NewTopic(destination, PARTITIONS, 1, config={"max.message.bytes": SIZE_LIMIT})

        # The controller fences a broker that was frozen, until its next heartbeat.
        def exists() -> bool:
            error = admin.create_topics([topic], operation_timeout=50)[destination].exception()
            return not error or error.args[0].code() == kafka.KafkaError.TOPIC_ALREADY_EXISTS

        harness.wait_for("the topic exists", exists, 120)

    def messages(self, topic: str) -> list[kafka.Message]:
        options = {"group.id": "test", "enable.auto.commit": False, "enable.partition.eof": True}
        unread, messages = set(range(PARTITIONS)), []
        with contextlib.closing(kafka.Consumer(self.client | options)) as consumer:
            consumer.assign([kafka.TopicPartition(topic, partition, 0) for partition in unread])
            while unread:
                message = consumer.poll(120)
                assert message is not None, "the consumer timed out"
                if not message.error():
                    messages.append(message)
                elif message.error().code() == kafka.KafkaError._PARTITION_EOF:
                    unread.discard(message.partition())
        return messages

    def read(self, destination: str) -> list[bytes]:
        admin = AdminClient(self.client)
        if destination not in admin.list_topics(timeout=120).topics:
            return []
        return [message.value() for message in self.messages(destination)]


class KafkaTest(broker_cases.BrokerTest):
    broker_class = Kafka
    wrong_password_error = "Invalid username or password"
    missing_destination_error = "Unknown topic"

    def start(self, **variables: object) -> None:
        """Uses the librdkafka of the release files, if it is available."""
        library = {"LD_LIBRARY_PATH": conda_prefix("rdkafka") / "lib"} if HAS_MICROMAMBA else {}
        super().start(**library | variables)

    def test_the_library_of_the_system(self) -> None:
        self.start(LD_LIBRARY_PATH="")
        self.test_both_sides_are_authenticated()
        self.test_only_the_oversized_message_is_rejected()
        self.test_a_certificate_can_name_an_ipv6_address()
        error = "needs librdkafka 2.6.1" if kafka.libversion()[1] < 0x02060100 else None
        password = self.broker.write("scram", SCRAM_PASSWORD)
        self.expect(error, f"{self.url}?sasl=scram-sha-256", password_file=password)

    @needs_micromamba
    def test_scram(self) -> None:
        password = self.broker.write("scram", SCRAM_PASSWORD)
        for mechanism in ("scram-sha-256", "scram-sha-512"):
            self.expect("invalid credentials", f"{self.url}?sasl={mechanism}")
            self.expect(None, f"{self.url}?sasl={mechanism}", password_file=password)

    def check_minio_setup(self, start, **more: object) -> None:
        topic = self.destination + "_absent"
        brokers = f"127.0.0.1:{self.broker.plain_port}"
        self.check_variables(start, "kafka", topic, brokers=brokers, topic=topic, **more)

    def test_minios_variables_for_tls_and_sasl(self) -> None:
        values = {
            "brokers": f"127.0.0.1:{self.broker.port}",
            "topic": self.destination,
            "tls": "on",
            "tls_client_cert": self.broker.dir / "chain.pem",
            "tls_client_key": self.broker.dir / f"{USER}.key",
            "sasl": "on",
            "sasl_username": USER,
            "sasl_password": PASSWORD,
        }
        self.check_variables(self.start, "kafka", self.destination, **values)

    def test_minios_variables(self) -> None:
        self.check_minio_setup(self.start)

    @minio_server.needs_minio
    def test_the_same_variables_on_minio(self) -> None:
        self.check_minio_setup(self.start_minio, queue_dir=self.base / "queue")

    def test_bucket_and_key_select_the_partition(self) -> None:
        url = f"kafka://localhost:{self.broker.plain_port}/{self.destination}"
        self.subscribe(url, **WITHOUT_TLS, **WITHOUT_USER)
        keys = [f"key{number}" for number in range(12)]
        for key in keys * 3:
            self.put(key)
        self.drain()
        messages = self.broker.messages(self.destination)
        places = {(each.key(), each.partition()) for each in messages if b"Records" in each.value()}
        self.assertCountEqual([key.decode() for key, _ in places], [f"data/{key}" for key in keys])
        self.assertEqual(len({partition for _, partition in places}), PARTITIONS)


if __name__ == "__main__":
    if HAS_MICROMAMBA:
        conda_prefix("rdkafka")  # before the network is isolated
    minio_server.main()

#!/usr/bin/env python3
"""Notifications to a real Redis server. test_minio_targets.py covers MinIO's layouts."""

import broker_cases
import harness
from broker_server import PASSWORD, USER, Broker, redis_command
from containers import output


class Redis(Broker):
    ready_text = "Ready to accept connections"

    def launch(self):
        options = (
            f"--port 0 --unixsocket socket --appendonly yes --tls-port {self.port}"
            " --tls-cert-file broker.pem --tls-key-file broker.key --tls-ca-cert-file ca.pem"
            f" --user {USER} on ~* +@all"
        )
        return self.spawn(*redis_command(self.dir), *options.split(), ">" + PASSWORD)

    def url(self, destination, host="127.0.0.1"):
        return f"rediss://{host}:{self.port}/{destination}"

    def call(self, *words):
        return output("redis-cli", "-s", "socket", *words, cwd=self.dir)

    def create(self, destination):
        self.call("DEL", destination)

    def read(self, destination):
        return self.call("LRANGE", destination, "0", "-1").strip().encode().splitlines()


class RedisTest(broker_cases.BrokerTest):
    broker_class = Redis
    wrong_password_error = "rejected the login"
    missing_destination_error = "WRONGTYPE"
    # Redis's lowest size limit, 1 MB, exceeds every event.
    test_only_the_oversized_message_is_rejected = None

    def test_events_wait_for_a_missing_destination(self):
        self.broker.call("SET", "late", "not a list")
        super().test_events_wait_for_a_missing_destination()

    def test_a_database_is_selected(self):
        self.expect(None, self.url + "?db=3")
        self.assertIn("s3:TestEvent", self.broker.call("-n", "3", "LPOP", self.destination))
        self.expect("out of range", self.url + "?db=99")

    def test_a_test_of_minios_layouts_checks_the_key_and_stores_nothing(self):
        self.broker.call("SET", "text", "1")
        for layout in "?layout=access", "?layout=namespace":
            self.expect(None, self.url + layout)
            self.expect("WRONGTYPE", self.broker.url("text") + layout)
        self.assertEqual(self.broker.call("TYPE", self.destination).strip(), "none")


if __name__ == "__main__":
    harness.main()

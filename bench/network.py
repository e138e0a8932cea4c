"""Measure transfers between three hosts, with latency and packet loss.

The table has the seconds for objects of 64 MiB, one at a time, by
a client on one of the hosts, and for as many bytes over one TCP connection between two hosts.

Hosts are network namespaces, and a program delays and loses their packets (tests/e2e/hosts.py): needs root and the packages of
scripts/install_dependencies --test. Packets pass that program in every row, so compare rows, not runs. Takes some minutes.

    scripts/bench network [--rounds 3] [MS,PER_CENT ...]         default: 0,0 1,0 10,0 10,1
"""
import json
import os
import socket
import statistics
import subprocess
import sys
import time

from common.options import Parser

MIB, SIZE_MIB, TCP_PORT, BUCKET = 1 << 20, 64, 5001, "speed"


def time_of(call):
    begun = time.monotonic()
    call()
    return time.monotonic() - begun


def transfer_objects(endpoint, rounds):
    """On a host. Prints the median seconds of a PUT and of a GET."""
    import boto3
    from botocore.config import Config
    client = boto3.client("s3", endpoint_url=endpoint, config=Config(retries={"max_attempts": 1}, read_timeout=600))
    body = os.urandom(MIB) * SIZE_MIB
    puts = [time_of(lambda: client.put_object(Bucket=BUCKET, Key="object", Body=body)) for _ in range(rounds)]
    gets = [time_of(lambda: client.get_object(Bucket=BUCKET, Key="object")["Body"].read()) for _ in range(rounds)]
    print(json.dumps([statistics.median(puts), statistics.median(gets)]))


def receive_bytes(address):
    with socket.create_server((address, TCP_PORT)) as server:
        while True:
            connection, _ = server.accept()
            with connection:
                while connection.recv(MIB):
                    pass
                connection.sendall(b"!")


def send_bytes(address, congestion_control):
    """Prints the seconds, or null where the kernel has no such congestion control."""
    with socket.socket() as connection:
        try:
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, congestion_control.encode())
        except OSError:
            print("null")
            return
        connection.connect((address, TCP_PORT))

        def send():
            for _ in range(SIZE_MIB):
                connection.sendall(bytes(MIB))
            connection.shutdown(socket.SHUT_WR)
            connection.recv(1)
        print(time_of(send))


def measure(networks, rounds):
    import hosts
    network = hosts.Network(3)
    cluster = hosts.Cluster(network)

    def on_first_host(*words):
        done = subprocess.run(network.command(1, sys.executable, __file__, *words), env={**os.environ, **cluster.env}, text=True,
                              stdout=subprocess.PIPE, check=True)
        return json.loads(done.stdout)
    receiver = subprocess.Popen(network.command(2, sys.executable, __file__, "--receive", network.addresses[2]))
    try:
        cluster.wait_healthy()
        cluster.boto3().create_bucket(Bucket=BUCKET)
        print("| one way | lost | PUT | GET | TCP with CUBIC | TCP with BBR |\n|---|---|---|---|---|---|", flush=True)
        for delay_ms, loss_percent in networks:
            network.slow(delay_ms, loss_percent)
            cluster.wait_healthy(60)
            seconds = on_first_host("--transfer", cluster.endpoint(1), rounds)
            seconds += [on_first_host("--send", network.addresses[2], control) for control in ("cubic", "bbr")]
            cells = ["-" if value is None else f"{value:.1f} s" for value in seconds]
            print(f"| {delay_ms:g} ms | {loss_percent:g} % | {' | '.join(cells)} |", flush=True)
            network.quick()
    finally:
        receiver.kill()
        receiver.wait()
        cluster.close()
        network.close()


def main():
    inner = {"--transfer": lambda endpoint, rounds: transfer_objects(endpoint, int(rounds)), "--receive": receive_bytes,
             "--send": send_bytes}
    if sys.argv[1:] and sys.argv[1] in inner:
        return inner[sys.argv[1]](*sys.argv[2:])
    parser = Parser(__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("networks", nargs="*", default=["0,0", "1,0", "10,0", "10,1"], metavar="MS,PER_CENT")
    options = parser.parse_args()
    measure([tuple(float(part) for part in each.split(",")) for each in options.networks], options.rounds)


if __name__ == "__main__":
    main()

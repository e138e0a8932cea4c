"""A test cluster built as the installation guide describes: `cluster init`, then `node token` and
`node join` for each further node.

The node directories are named like those of a demo, so that `--dir` selects the cluster and
`demo start`, `kill` and `pause` can stand in for a service manager.
"""
import os
import pathlib
import tempfile

import harness
from observe import node_of

AUTOMATIC_NODES = 3  # Further nodes enter the ring only through `ring assign`.


def address_options(s3_port):
    """The options of `cluster init` and `node token` for a node on loopback."""
    return ["--host", "127.0.0.1", "--s3-port", s3_port,
            "--cluster-port", s3_port - harness.CLUSTER_BELOW,
            "--admin-port", s3_port - harness.ADMIN_BELOW]


class JoinedCluster(harness.Cluster):
    """`rs` is the scheme that the cluster must reach automatically. `threads` is the number of
    event loops per node. `first_node` edits the text of the first configuration."""

    def __init__(self, nodes=3, rs="2+1", drive_capacity=None, drives=1, settings="",
                 threads=None, init_options=(), first_node=lambda text: text):
        harness.enter_ethernet()
        self.nodes, self.tls = 0, False
        self._init_options, self._first_node = init_options, first_node
        self.base = pathlib.Path(tempfile.mkdtemp(prefix="predastore-e2e-"))
        self.dir = self.base / "cluster"
        self.s3_port = harness.free_s3_port(nodes)
        default = os.environ["PREDASTORE_THREADS"]
        threads = threads or (default if default.isdigit() else '"auto"')
        self._settings = f"\n{settings}\n[server]\nthreads = {threads}\n"
        self._storage = f"drives = {drives}\n" if drives > 1 else ""
        if drive_capacity:
            self._storage += f'drive_capacity_bytes = "{drive_capacity}"\n'
        harness.log(f"joining {nodes} nodes with {threads} event loops each in {self.dir}")
        try:
            self._build(nodes, rs)
        except BaseException:
            self.close(failed=True)
            raise

    @property
    def ca_dir(self):
        return self.dir / "n1"

    def drive_options(self, number):
        """For `cluster init` or `node join`."""
        return []

    def join_node(self):
        """Joins and starts one more node, and returns its number."""
        number = self.nodes + 1
        token = self.base / f"n{number}.token"
        self.run("node", "token", f"n{number}", *address_options(self.s3_port + number - 1),
                 "--out", token, "--dir", self.dir)
        self.run("node", "join", "--token", token, "--data", self.dir / f"n{number}",
                 *self.drive_options(number))
        self._configure_next_node()
        self.start(number)
        self.wait_for_report("node ls", lambda listing: node_of(listing, number).get("up"))
        return number

    def assign(self, *numbers):
        """Adds nodes to the ring, which starts a rebalance."""
        for number in numbers:
            staged = self.query("ring", "assign", f"n{number}")["staged"]
        self.run("ring", "apply", "--sum", staged["sum"], "--dir", self.dir)

    def _build(self, nodes, rs):
        self.run("cluster", "init", *address_options(self.s3_port), *self._init_options,
                 "--dir", self.ca_dir, *self.drive_options(1))
        self._configure_next_node()
        self.config(1).write_text(self._first_node(self.config(1).read_text()))
        self.start_all()
        self.env = self.read_env()
        while self.nodes < min(nodes, AUTOMATIC_NODES):
            self.join_node()
        self.wait_grown(rs)
        if nodes > self.nodes:
            self.assign(*[self.join_node() for _ in range(nodes - self.nodes)])
            self.wait_grown(rs)
        self.start_all()  # Returns when every node accepts the access key.

    def _configure_next_node(self):
        self.nodes += 1
        config = self.config(self.nodes)
        text = config.read_text().replace("[storage]\n", "[storage]\n" + self._storage)
        config.write_text(text + self._settings)

    def wait_grown(self, rs):
        self.wait_for_report("ring show", lambda ring: len(ring["current"]["slots"]) == self.nodes)
        redundancy = {"may_fail": "any 1 node"} if self.nodes >= AUTOMATIC_NODES else {}
        for number in range(1, self.nodes + 1):
            self.through(number).wait_for_status(state="healthy", rs=rs, **redundancy)
        self.wait_for_jobs()


class JoinedClusterTest(harness.ClusterTest):
    cluster_class = JoinedCluster

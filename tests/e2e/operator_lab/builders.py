"""The ways to build a cluster. Each result must come to tolerate the failure of any drive."""
import harness
from joined_cluster import address_options
from operator_lab import maintenance


def demo(site):
    directory = site.root / "etc"
    site.note("demo")
    try:
        site.run("demo", "--dir", directory, "--s3-port", site.s3_port, "--detach")
    finally:
        site.run("demo", "stop", "--dir", directory, check=False)
    for _ in range(3):
        site.commission(site.new_machine())
    site.connect(directory)


def server_directories(site):
    serve_directories(site, site.random.choice([3, 3, 4]))


def grown_by_drives(site):
    if site.random.random() < 0.5:
        serve_directories(site, 1)
    else:
        _cluster_init(site)
    for _ in range(2):
        maintenance.add_drive(site, site.machines[0])


def joined_nodes(site):
    _cluster_init(site)
    for _ in range(2):
        site.join_machine()


def two_pools(site):
    """The first objects stay in the default pool."""
    serve_directories(site, 3)
    machine = site.machines[0]
    for _ in range(3):
        maintenance.add_hard_disk(site, machine)
    select = ["bucket", "set", "operator", "--pool", "hdd"]
    harness.wait_for("the pool has its drives",
                     lambda: site.administer(machine, *select, check=False).returncode == 0)


def home_server(site):
    """The data directory is on an SSD, and the objects on three hard disks."""
    machine = site.new_machine()
    hard_disks = [machine.add_disk() for _ in range(3)]
    pools = [word for point in hard_disks for word in ("--pool", f"hdd={point}")]
    site.note("cluster init --pool")
    site.run("cluster", "init", *address_options(machine.s3_port), *pools, "--dir", machine.home)
    site.commission(machine)
    site.connect(machine.home)


def serve_directories(site, count):
    machine = site.new_machine(has_home=False)
    site.note("server " + " ".join(str(machine.add_disk()) for _ in range(count)))
    machine.start()
    machine.stop()
    machine.configure(site.settings)
    machine.start()
    site.connect(machine.points[0])


def _cluster_init(site):
    machine = site.new_machine()
    site.note("cluster init")
    site.run("cluster", "init", *address_options(machine.s3_port), "--dir", machine.home)
    site.commission(machine)
    site.connect(machine.home)


ALL = [demo, server_directories, grown_by_drives, joined_nodes, two_pools]

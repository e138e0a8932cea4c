"""nginx in front of a console, below a path, with the `location` block of the console guide."""
import pathlib
import re
import shutil
import socket
import subprocess
import tempfile

import harness
import outcomes

GUIDE = harness.ROOT / "docs" / "guides" / "console.md"


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Proxy:
    """Runs until `test` ends. The console is at `url`."""

    def __init__(self, test, upstream):
        port = free_port()
        self.url = f"http://127.0.0.1:{port}/console/"
        base = pathlib.Path(tempfile.mkdtemp(prefix="predastore-proxy-"))
        test.addCleanup(shutil.rmtree, base)
        location = re.search(r"^```nginx\n(.*?)^```", GUIDE.read_text(), re.M | re.S)[1]
        location, count = re.subn(r"http://10\.0\.0\.1:\d+/", upstream, location)
        test.assertEqual(count, 1)
        paths = "".join(f"{kind}_temp_path {base};"
                        for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (base / "nginx.conf").write_text(
            f"daemon off; master_process off; pid {base}/nginx.pid; events {{}}\n"
            f"http {{ access_log off; {paths}\n"
            f"server {{ listen 127.0.0.1:{port};\n{location} }} }}\n")
        with outcomes.setup("start nginx (scripts/install_dependencies --test)"):
            nginx = shutil.which("nginx", path="/usr/sbin:/usr/bin") or "nginx"
            process = subprocess.Popen([nginx, "-c", base / "nginx.conf", "-e", "stderr"])
            test.addCleanup(process.wait)
            test.addCleanup(process.kill)
            harness.wait_for("nginx listens", lambda: is_listening(port), 60)

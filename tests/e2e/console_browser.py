"""Drives the web console in Debian's Chromium with Playwright.

A test fails if a page violates its content security policy, throws, logs an error, sends a request
to another host, or has an accessibility finding when the test calls `audit` or ends.
"""
import atexit
import functools
import json
import os
import re
import sys
import sysconfig
import tomllib
import urllib.parse

import harness
import iam_clients
import outcomes

# Appended, so that Debian's boto3 keeps precedence over the one in the virtual environment.
sys.path.append(sysconfig.get_path("purelib", "venv", {"base": harness.ROOT / "build/venv-debian"}))
with outcomes.setup("import Playwright (scripts/install_dependencies --test)"):
    from playwright.sync_api import expect, sync_playwright

SOAK = bool(os.environ.get("PREDASTORE_SOAK"))
SCREENSHOTS = os.environ.get("PREDASTORE_SCREENSHOTS")
TIMEOUT_MS = 90_000
DESKTOP, PHONE = {"width": 1280, "height": 800}, {"width": 390, "height": 844}
LOOKS = ("light", "light", DESKTOP), ("dark", "dark", DESKTOP), ("phone", "light", PHONE)
# Resolves to loopback in the browser, which does not treat it as a secure context.
INSECURE_HOST = "console.test"
# Chromium without its user interface, which costs more CPU than the pages do.
HEADLESS_SHELL = "/usr/bin/chromium-headless-shell"
DIST = harness.ROOT / "console" / "dist"
AXE = harness.ROOT / "console" / "node_modules" / "axe-core" / "axe.min.js"

REPORT_VIOLATIONS = """addEventListener("securitypolicyviolation", (event) =>
  console.error(`CSP violation: ${event.violatedDirective} ${event.blockedURI} ${event.sample}`))"""
RUN_AXE = """async () => {
  const state = innerWidth + document.documentElement.outerHTML;
  if (state === window.auditedState) return [];
  window.auditedState = state;
  const options = {preload: false, resultTypes: ["violations"]};
  const {violations} = await axe.run(document, options);
  const findings = violations.flatMap(({id, nodes}) =>
    nodes.slice(0, 3).map((node) => `${id}: ${node.html.slice(0, 200)}: ${node.failureSummary}`));
  const {scrollWidth, clientWidth} = document.documentElement;
  if (scrollWidth > clientWidth) findings.push(`the page is ${scrollWidth} px wide`);
  return findings;
}"""

expect.set_options(timeout=TIMEOUT_MS)


@functools.cache
def chromium():
    """One browser for all tests of a process, in the network namespace of its clusters."""
    harness.enter_ethernet()
    with outcomes.setup("start Chromium (scripts/install_dependencies --test)"):
        playwright = sync_playwright().start()
        atexit.register(playwright.stop)
        rules = f"MAP {INSECURE_HOST} 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"
        browser = playwright.chromium.launch(
            executable_path=HEADLESS_SHELL, timeout=TIMEOUT_MS,
            args=["--disable-gpu", "--font-render-hinting=none", "--no-proxy-server",
                  f"--host-resolver-rules={rules}"])
        atexit.register(browser.close)
    return browser


def console_url(config):
    """The console of the node with this configuration file."""
    port = tomllib.loads(config.read_text())["listen"]["console"].rpartition(":")[2]
    return f"http://127.0.0.1:{port}/"


def origin(url):
    return "{}://{}".format(*urllib.parse.urlsplit(url))


def audit(page):
    """Fails on an axe finding, and if the page scrolls sideways. Skips an unchanged page."""
    if not page.evaluate("'axe' in window"):
        page.evaluate(AXE.read_text() + ";0")
    if findings := page.evaluate(RUN_AXE):
        raise AssertionError("\n".join([f"accessibility findings on {page.url}:", *findings]))


def go(page, route):
    """Opens a route such as "buckets/photos?prefix=a%2F" without loading the page again."""
    page.evaluate("route => { location.hash = '#/' + route }", route)


def button(scope, name):
    return scope.get_by_role("button", name=name, exact=True)


def link(scope, name):
    return scope.get_by_role("link", name=name, exact=True)


def heading(scope, name):
    return scope.get_by_role("heading", name=name, exact=True)


def field(scope, label):
    return scope.get_by_label(label, exact=True)


def confirm(page, name):
    """Submits the open dialog, and waits until it has closed."""
    button(page.get_by_role("dialog"), name).click()
    expect(page.get_by_role("dialog")).to_have_count(0)


def fact(scope, label):
    return scope.locator(f"dt:text-is('{label}') + dd")


def job_card(page, title):
    """An active job. The cluster may start others at any time."""
    return page.locator(".card", has=page.get_by_role("heading", name=title))


def review(page, name):
    """Audits the page once it has loaded. A soak run, or one that saves screenshots, repeats that
    in both themes and at phone width."""
    expect(page.locator(".loading")).to_have_count(0)
    if not (SOAK or SCREENSHOTS):
        audit(page)
        return
    original = page.locator("html").get_attribute("data-theme"), page.viewport_size
    for look, scheme, viewport in LOOKS:
        set_look(page, scheme, viewport)
        if SCREENSHOTS:
            page.screenshot(path=f"{SCREENSHOTS}/{name}-{look}.png", full_page=True)
        audit(page)
    set_look(page, *original)


def set_look(page, scheme, viewport):
    page.emulate_media(color_scheme=scheme)
    page.set_viewport_size(viewport)
    expect(page.locator("html")).to_have_attribute("data-theme", scheme)
    # Charts and long lists adapt to the new size in the next frame.
    page.evaluate("new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))")


def serve_local_build(route):
    """Replaces the page in the binary with console/dist, and keeps the server's headers."""
    path = urllib.parse.urlsplit(route.request.url).path
    if path.endswith("/"):
        response = route.fetch()
        route.fulfill(body=(DIST / "index.html").read_text(), content_type="text/html", headers={
            "Content-Security-Policy": response.headers["content-security-policy"]})
    else:
        route.fulfill(path=DIST / "assets" / path.rpartition("/")[2])


def new_page(viewport=DESKTOP, dark=False, **options):
    context = chromium().new_context(viewport=viewport, color_scheme="dark" if dark else "light",
                                     reduced_motion="reduce", **options)
    context.set_default_timeout(TIMEOUT_MS)
    if os.environ.get("PREDASTORE_LOCAL_PAGE"):
        context.route(re.compile(r"^https?://127[^?]*/(assets/[^?]+|(\?.*)?)$"), serve_local_build)
    return context.new_page()


def sign_in(page, url, credentials):
    """Stores a session cookie for (access key id, secret), without using the form."""
    response = page.request.post(f"{url}session", headers={"Origin": origin(url)}, data={
        "access_key_id": credentials[0], "secret_access_key": credentials[1]})
    assert response.ok, f"sign-in returned {response.status}: {response.text()}"


def run_command(cluster, *words):
    """The JSON output of a `predastore` command."""
    done = cluster.run(*words, "--output", "json", "--dir", cluster.dir, timeout=180)
    return json.loads(done.stdout)


class BrowserMixin:
    """For a unittest.TestCase."""

    def open_url(self, url, route="", credentials=None, other_origins=(), **options):
        """Returns a Playwright page with its own cookies. `options` are those of `new_page`."""
        page, problems = new_page(**options), []
        allowed = {origin(url), *other_origins}

        def on_request(request):
            if not request.url.startswith(("blob:", "data:")):
                if origin(request.url) not in allowed:
                    problems.append(f"request to another host: {request.url}")

        def on_message(message):
            # Chromium also logs each response with an error status.
            if message.type == "error" and not message.text.startswith("Failed to load resource"):
                problems.append(message.text)

        page.add_init_script(REPORT_VIOLATIONS)
        page.context.on("request", on_request)
        page.on("console", on_message)
        page.on("pageerror", lambda error: problems.append(f"uncaught: {error.stack or error}"))
        self.addCleanup(self._finish, page, problems)
        if credentials:
            sign_in(page, url, credentials)
        page.goto(f"{url}#/{route}")
        return page

    def _finish(self, page, problems):
        try:
            if not page.is_closed():
                audit(page)
        finally:
            page.context.close()
            self.assertEqual(problems, [])


class ConsoleTest(BrowserMixin, harness.ClusterTest):
    def open(self, route="", credentials=None, node=1, **options):
        """Opens the console of a node, signed in as root unless `credentials` are given."""
        return self.open_url(self.url(node), route, credentials or self.root_key(), **options)

    def url(self, node=1):
        return console_url(self.cluster.config(node))

    def root_key(self):
        return self.cluster.env["AWS_ACCESS_KEY_ID"], self.cluster.env["AWS_SECRET_ACCESS_KEY"]

    def user(self, name, *statements):
        """Creates a user with these statements, which allow by default, and returns its key."""
        iam = iam_clients.client(self.cluster, "iam")
        iam.create_user(UserName=name)
        policy = {"Version": "2012-10-17",
                  "Statement": [{"Effect": "Allow", **statement} for statement in statements]}
        iam.put_user_policy(UserName=name, PolicyName="test", PolicyDocument=json.dumps(policy))
        key = iam.create_access_key(UserName=name)["AccessKey"]
        return key["AccessKeyId"], key["SecretAccessKey"]

    def command(self, *words):
        return run_command(self.cluster, *words)

    def job_state(self, number):
        jobs = self.command("job", "ls")["jobs"]
        return next(job["state"] for job in jobs if job["id"] == number)

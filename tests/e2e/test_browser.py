#!/usr/bin/env python3
"""A page of another origin, in Chromium: it uploads and downloads by presigned URLs, and posts a form with a policy."""
import http.server
import shlex
import sys
import threading
import unittest

import harness
import manual
import webdriver
from harness import MIB, wait_for

PAGE = b"""<!doctype html><title>a page</title>
<form method=post enctype=multipart/form-data><input type=file name=file></form>"""

# The page makes its own bytes, and says what it could see of each answer.
UPLOAD = """
const [url, size] = words;
const bytes = new Uint8Array(size).map((_, i) => i * 7 + (i >> 8));
const answer = await fetch(url, {method: 'PUT', body: bytes, headers: {'Content-Type': 'image/png', 'x-amz-meta-colour': 'blue'}});
return [answer.status, answer.headers.get('ETag'), answer.headers.get('x-amz-request-id')];"""
DOWNLOAD = """
const answer = await fetch(words[0], {headers: words[1]});
const bytes = new Uint8Array(await answer.arrayBuffer());
return [answer.status, answer.headers.get('Content-Type'), bytes.length, bytes.every((b, i) => b == ((i * 7 + (i >> 8)) & 255))];"""
POST = """
const [url, fields, size] = words;
const form = new FormData();
for (const [name, value] of Object.entries(fields)) form.append(name, value);
form.append('file', new File([new Uint8Array(size)], 'photo.png', {type: 'image/png'}));
const answer = await fetch(url, {method: 'POST', body: form});
return [answer.status, new DOMParser().parseFromString(await answer.text(), 'text/xml').documentElement.firstElementChild.textContent];"""
# As a user does it who picks a file and submits: the browser goes where the answer sends it.
SUBMIT = """
const [url, fields] = words;
const form = document.forms[0];
form.action = url;
for (const [name, value] of Object.entries(fields)) {
  const input = Object.assign(document.createElement('input'), {type: 'hidden', name, value});
  form.insertBefore(input, form.firstChild);
}
const files = new DataTransfer();
files.items.add(new File(['from a form'], 'gr\\u00fc\\u00dfe.txt', {type: 'text/plain'}));
form.elements.file.files = files.files;
setTimeout(() => form.submit(), 0);"""


class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Type", "text/html; charset=utf-8")
        self.send_header("Content-Length", str(len(PAGE)))
        self.end_headers()
        self.wfile.write(PAGE)

    def log_message(self, *_):
        pass


class InABrowser(harness.ClusterTest):
    @classmethod
    def setUpClass(cls):
        if reason := webdriver.missing():
            raise unittest.SkipTest(reason)
        super().setUpClass()
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Page)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        cls.addClassCleanup(server.server_close)
        cls.addClassCleanup(server.shutdown)
        cls.origin = f"http://127.0.0.1:{server.server_port}"
        cls.browser = webdriver.Browser(cls.cluster.base)
        cls.addClassCleanup(cls.browser.close)

    def setUp(self):
        self.browser.open(self.origin)

    def allow(self, bucket, **rule):
        rule = {"AllowedOrigins": [self.origin], "AllowedMethods": ["GET", "PUT", "POST"], "AllowedHeaders": ["*"], "ExposeHeaders": ["ETag"], **rule}
        self.s3.put_bucket_cors(Bucket=bucket, CORSConfiguration={"CORSRules": [rule]})

    def test_the_upload_of_the_manual(self):
        task = "guides/tasks.md", "Upload from a browser"
        reader = manual.Reader.of_cluster(self.cluster, {"https://app.example.com": self.origin})
        reader.follow(*task)
        reader.values["photos"] = "avatars"
        (program,) = manual.blocks("applications/python.md", "Set up", "python")
        client = program.partition("target = ")[0]
        (sign,) = manual.blocks(*task, "python")
        url = reader.run(shlex.join([sys.executable, "-c", f"{client}{sign}print(url)"])).strip()
        (upload,) = manual.blocks(*task, "js")
        script = f"const url = words[0], file = new File(['face'], 'a'); {upload} return 'sent';"
        self.assertEqual(self.browser.run(script, url), "sent")
        stored = self.s3.get_object(Bucket="avatars", Key="ann.png")
        self.assertEqual((stored["Body"].read(), stored["ContentType"]), (b"face", "image/png"))
        self.browser.open(self.origin.replace("127.0.0.1", "localhost"))
        self.assertIn("Failed to fetch", self.browser.run(script, url))

    def test_presigned_urls(self):
        bucket, size = self.bucket(), 3 * MIB + 1
        gateway = self.cluster.boto3(2)
        words = {"Bucket": bucket, "Key": "a b/ü.png"}
        put = gateway.generate_presigned_url("put_object", Params={**words, "ContentType": "image/png", "Metadata": {"colour": "blue"}})
        get = gateway.generate_presigned_url("get_object", Params=words)
        self.assertIn("Failed to fetch", self.browser.run(UPLOAD, put, size))  # no rule yet
        self.allow(bucket)
        uploaded = wait_for("the rule at the second gateway", lambda: [a for a in [self.browser.run(UPLOAD, put, size)] if "failed" not in a], 30)[0]
        found = self.s3.head_object(**words)
        self.assertEqual(uploaded, [200, found["ETag"], None])  # of the headers a page sees only those that the rule exposes
        self.assertEqual((found["ContentLength"], found["ContentType"], found["Metadata"]), (size, "image/png", {"colour": "blue"}))
        self.assertEqual(self.browser.run(DOWNLOAD, get, {}), [200, "image/png", size, True])
        self.assertEqual(self.browser.run(DOWNLOAD, get, {"Range": "bytes=0-99"}), [206, "image/png", 100, True])
        none = gateway.generate_presigned_url("get_object", Params={**words, "Key": "none"})
        self.assertEqual(self.browser.run(DOWNLOAD, none, {})[0], 404)  # pages see errors, too

    def test_a_form_that_a_script_sends(self):
        bucket = self.bucket()
        self.allow(bucket)
        form = self.s3.generate_presigned_post(bucket, "uploads/${filename}", Fields={"success_action_status": "201", "Content-Type": "image/png"},
                                               Conditions=[{"success_action_status": "201"}, ["starts-with", "$Content-Type", "image/"],
                                                           ["content-length-range", 1, MIB]])
        sent = self.browser.run(POST, form["url"], form["fields"], MIB)
        self.assertEqual(sent, [201, f"{form['url'].rstrip('/')}/uploads/photo.png"])
        self.assertEqual(self.browser.run(POST, form["url"], form["fields"], MIB + 1), [400, "EntityTooLarge"])
        self.assertEqual(self.s3.head_object(Bucket=bucket, Key="uploads/photo.png")["ContentLength"], MIB)

    def test_a_form_that_a_user_submits(self):
        bucket, after = self.bucket(), self.origin + "/thanks"
        form = self.s3.generate_presigned_post(bucket, "uploads/${filename}", Fields={"success_action_redirect": after},
                                               Conditions=[{"success_action_redirect": after}])
        self.browser.run(SUBMIT, form["url"], form["fields"])
        address = wait_for("the page after the upload", lambda: [a for a in [self.browser.address()] if a.startswith(after)], 60)[0]
        self.assertIn(f"?bucket={bucket}&key=uploads%2Fgr%C3%BC%C3%9Fe.txt&etag=", address)
        self.assertEqual(self.s3.get_object(Bucket=bucket, Key="uploads/grüße.txt")["Body"].read(), b"from a form")


if __name__ == "__main__":
    harness.main()

"""What the browser tests of buckets and objects share."""
import concurrent.futures
import urllib.error
import urllib.parse
import urllib.request

from console_browser import ConsoleTest


def route(bucket, **query):
    return f"buckets/{bucket}?{urllib.parse.urlencode(query, quote_via=urllib.parse.quote)}"


def names(page):
    """The names in the object list."""
    return page.locator(".object-grid a")


def download(page, control):
    """Clicks the control, and returns the download that it starts."""
    with page.expect_download() as started:
        control.click()
    return started.value


def downloaded(page, control):
    return download(page, control).path().read_bytes()


def unsigned(url, method="GET", headers=None):
    """(status, body) of a request without credentials."""
    request = urllib.request.Request(url, method=method, headers=headers or {})
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
            return response.status, response.read()
    except urllib.error.HTTPError as error:
        with error:
            return error.code, error.read()


class StorageTest(ConsoleTest):
    def put(self, bucket, objects, **options):
        """Stores {key: bytes}."""
        def put_one(key):
            self.s3.put_object(Bucket=bucket, Key=key, Body=objects[key], **options)
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(put_one, objects))

    def get(self, bucket, key, **options):
        return self.s3.get_object(Bucket=bucket, Key=key, **options)["Body"].read()

    def keys(self, bucket):
        pages = self.s3.get_paginator("list_objects_v2").paginate(Bucket=bucket)
        return [entry["Key"] for page in pages for entry in page.get("Contents", [])]

    def versioned_bucket(self, name):
        self.s3.create_bucket(Bucket=name)
        self.s3.put_bucket_versioning(Bucket=name, VersioningConfiguration={"Status": "Enabled"})
        return name

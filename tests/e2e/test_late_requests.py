#!/usr/bin/env python3
"""A node stands still while it has requests whose clients give up, do the same through another node, and then something newer. When
it goes on, it executes none of them."""
import socket
import time
import urllib.parse

import botocore.exceptions

import harness
from harness import wait_for
from joined_cluster import JoinedClusterTest

BUCKET = "late"


class LateRequests(JoinedClusterTest):
    def request(self, method, key, body=b""):
        """A connection with all of a request but its last byte, and that byte."""
        operation = {"PUT": "put_object", "DELETE": "delete_object"}[method]
        url = urllib.parse.urlsplit(self.s3.generate_presigned_url(operation, Params={"Bucket": BUCKET, "Key": key}, ExpiresIn=600))
        length = f"Content-Length: {len(body)}\r\n" if body else ""
        whole = f"{method} {url.path}?{url.query} HTTP/1.1\r\nHost: {url.netloc}\r\n{length}\r\n".encode() + body
        client = socket.create_connection((url.hostname, url.port))
        client.sendall(whole[:-1])
        return client, whole[-1:]

    def patiently(self, call, **words):
        """Until there is a leader again."""
        def attempt():
            try:
                call(Bucket=BUCKET, **words)
                return True
            except botocore.exceptions.ClientError as error:
                if error.response["ResponseMetadata"]["HTTPStatusCode"] not in (500, 503):
                    raise
                return False
        wait_for(f"{call.__name__} {words['Key']}", attempt, 60)

    def test_nothing_that_was_given_up_replaces_what_came_later(self):
        self.s3.create_bucket(Bucket=BUCKET)
        old, new = b"1" * 20000, b"2" * 20000
        self.s3.put_object(Bucket=BUCKET, Key="deleted", Body=old)
        other = self.cluster.boto3(2)
        late = [self.request("PUT", "closed", old), self.request("PUT", "small", b"1"), self.request("PUT", "open", old),
                self.request("PUT", "gone", old), self.request("DELETE", "deleted")]
        time.sleep(0.5)  # all of them are being read
        self.cluster.pause(1)
        begun = time.monotonic()
        for client, last in late:
            client.sendall(last)
        for index, (client, _) in enumerate(late):
            if index != 2:
                client.close()
        for key in ("closed", "small", "open", "deleted"):
            self.patiently(other.put_object, Key=key, Body=new)
        self.patiently(other.put_object, Key="gone", Body=old)
        self.patiently(other.delete_object, Key="gone")
        time.sleep(max(0.0, begun + 6 - time.monotonic()))  # longer than a client that keeps its connection is waited for
        self.cluster.resume(1)
        self.assertTrue(late[2][0].recv(100).startswith(b"HTTP/1.1 503 "), "the client that still waits may come again")
        late[2][0].close()
        self.cluster.wait_healthy()
        for client in (self.s3, other):
            for key in ("closed", "small", "open", "deleted"):
                self.assertEqual(client.get_object(Bucket=BUCKET, Key=key)["Body"].read(), new, key)
            keys = [entry["Key"] for entry in client.list_objects_v2(Bucket=BUCKET)["Contents"]]
            self.assertEqual(keys, ["closed", "deleted", "open", "small"])


if __name__ == "__main__":
    harness.main()

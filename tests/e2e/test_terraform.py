#!/usr/bin/env python3
"""What Terraform's AWS provider (6.x) asks for a bucket, its settings and an object, in its order and in the form that its SDK sends.
test_terraform_provider.py runs the provider itself."""
import base64
import http.client
import re
import zlib

import harness
import sigv4

NAMESPACE = 'xmlns="http://s3.amazonaws.com/doc/2006-03-01/"'
CONTROL = 'xmlns="http://awss3control.amazonaws.com/doc/2018-08-20/"'
ACCOUNT = "000000000000"

# What the provider reads of every bucket, whether or not somebody has set it, and the answers after which it goes on.
READS = {"policy": "NoSuchBucketPolicy", "acl": None, "cors": "NoSuchCORSConfiguration", "website": "NoSuchWebsiteConfiguration", "versioning": None,
         "accelerate": None, "requestPayment": None, "logging": None, "lifecycle": "NoSuchLifecycleConfiguration",
         "replication": "ReplicationConfigurationNotFoundError", "encryption": "ServerSideEncryptionConfigurationNotFoundError",
         "object-lock": "ObjectLockConfigurationNotFoundError"}

# One resource each: (sub-resource, document, how the answer to the next read begins, the answer after a delete).
SETTINGS = (
    ("cors", f"<CORSConfiguration {NAMESPACE}><CORSRule><AllowedHeader>*</AllowedHeader><AllowedMethod>PUT</AllowedMethod><AllowedOrigin>https://a.example"
             "</AllowedOrigin><ExposeHeader>ETag</ExposeHeader><MaxAgeSeconds>3000</MaxAgeSeconds></CORSRule></CORSConfiguration>",
     "<AllowedOrigin>https://a.example</AllowedOrigin>", "NoSuchCORSConfiguration"),
    ("website", f"<WebsiteConfiguration {NAMESPACE}><ErrorDocument><Key>error.html</Key></ErrorDocument><IndexDocument><Suffix>index.html</Suffix>"
                "</IndexDocument></WebsiteConfiguration>", "<Suffix>index.html</Suffix>", "NoSuchWebsiteConfiguration"),
    ("ownershipControls", f"<OwnershipControls {NAMESPACE}><Rule><ObjectOwnership>BucketOwnerPreferred</ObjectOwnership></Rule></OwnershipControls>",
     "<ObjectOwnership>BucketOwnerPreferred</ObjectOwnership>", "OwnershipControlsNotFoundError"),
    ("requestPayment", f"<RequestPaymentConfiguration {NAMESPACE}><Payer>Requester</Payer></RequestPaymentConfiguration>", "<Payer>Requester</Payer>", None),
    ("accelerate", f"<AccelerateConfiguration {NAMESPACE}><Status>Enabled</Status></AccelerateConfiguration>", "<Status>Enabled</Status>", None),
)


class Terraform(harness.ClusterTest):
    def ask(self, method, path, query="", body=b"", headers=(), host=None):
        """(status, headers, text). As the SDK for Go: it signs every header, and sends a sub-resource with an empty value."""
        host = host or f"127.0.0.1:{self.cluster.s3_port}"
        every = [("accept-encoding", "identity"), ("amz-sdk-invocation-id", "5f2c"), ("amz-sdk-request", "attempt=1; max=25"), *headers]
        if body:
            every += [("content-length", str(len(body))), ("x-amz-checksum-crc32", base64.b64encode(zlib.crc32(body).to_bytes(4, "big")).decode()),
                      ("x-amz-sdk-checksum-algorithm", "CRC32")]
        digest = sigv4.hashlib.sha256(body).hexdigest()
        signed, _, _ = sigv4.Signer(self.cluster.env).sign(method, path, host, digest, every, query)
        link = http.client.HTTPConnection("127.0.0.1", self.cluster.s3_port, timeout=60)
        link.request(method, path + ("?" + query if query else ""), body=body or None, headers=dict(signed))
        answer = link.getresponse()
        text = answer.read().decode()
        link.close()
        return answer.status, answer.headers, text

    def get(self, bucket, setting):
        """The error's code, or the document."""
        status, _, text = self.ask("GET", f"/{bucket}", f"{setting}=")
        return text if status == 200 else re.search("<Code>(.*?)</Code>", text)[1]

    def tags(self, bucket):
        """The SDK puts the account in front of the host's name."""
        status, _, text = self.ask("GET", f"/v20180820/tags/arn%3Aaws%3As3%3A%3A%3A{bucket}", headers=[("x-amz-account-id", ACCOUNT)],
                                   host=f"{ACCOUNT}.localhost:{self.cluster.s3_port}")
        self.assertEqual(status, 200, text)
        return dict(re.findall("<Key>(.*?)</Key><Value>(.*?)</Value>", text))

    def read(self, bucket):
        self.assertEqual(self.ask("HEAD", f"/{bucket}")[0], 200)
        for setting, code in READS.items():
            with self.subTest(setting):
                answer = self.get(bucket, setting)
                self.assertTrue(answer == code if code else answer.startswith("<?xml"), answer)
        self.assertEqual(self.ask("HEAD", f"/{bucket}")[1]["x-amz-bucket-region"], "us-east-1")

    def create(self, bucket, tags):
        self.assertEqual(self.ask("HEAD", f"/{bucket}")[0], 404)
        body = f"<CreateBucketConfiguration {NAMESPACE}>{tags}</CreateBucketConfiguration>".encode()
        status, _, text = self.ask("PUT", f"/{bucket}", body=body, headers=[("x-amz-acl", "private"), ("content-type", "application/xml")])
        self.assertEqual(status, 200, text)
        self.read(bucket)

    def test_a_bucket(self):
        for number, tags in enumerate(("", "<Tags></Tags>")):
            self.create(f"plain{number}", tags)
            self.assertEqual(self.tags(f"plain{number}"), {})
        self.create("tagged", "<Tags><Tag><Key>team</Key><Value>a b</Value></Tag><Tag><Key>stage</Key><Value></Value></Tag></Tags>")
        self.assertEqual(self.tags("tagged"), {"team": "a b", "stage": ""})
        path, account = "/v20180820/tags/arn%3Aaws%3As3%3A%3A%3Atagged", [("x-amz-account-id", ACCOUNT)]
        self.assertEqual(self.ask("DELETE", path, "tagKeys=stage", headers=account)[0], 204)
        body = f"<TagResourceRequest {CONTROL}><Tags><Tag><Key>team</Key><Value>c</Value></Tag></Tags></TagResourceRequest>".encode()
        self.assertEqual(self.ask("POST", path, body=body, headers=account)[0], 204)
        self.assertEqual(self.tags("tagged"), {"team": "c"})
        for bucket in ("plain0", "plain1", "tagged"):
            self.assertEqual(self.ask("DELETE", f"/{bucket}")[0], 204)
            self.assertEqual(self.ask("HEAD", f"/{bucket}")[0], 404)

    def test_each_setting_is_a_resource(self):
        self.create("settings", "")
        for setting, document, found, after in SETTINGS:
            with self.subTest(setting):
                status, _, text = self.ask("PUT", "/settings", f"{setting}=", document.encode(), [("content-type", "application/xml")])
                self.assertEqual(status, 200, text)
                self.assertIn(found, self.get("settings", setting))
                if after:
                    self.assertEqual(self.ask("DELETE", "/settings", f"{setting}=")[0], 204)
                    self.assertEqual(self.get("settings", setting), after)
        self.create("logs", "")
        logging = f"<BucketLoggingStatus {NAMESPACE}>%s</BucketLoggingStatus>"
        enabled = "<LoggingEnabled><TargetBucket>logs</TargetBucket><TargetPrefix>log/</TargetPrefix></LoggingEnabled>"
        self.assertEqual(self.ask("PUT", "/settings", "logging=", (logging % enabled).encode())[0], 200)
        self.assertIn("<TargetPrefix>log/</TargetPrefix>", self.get("settings", "logging"))
        self.assertEqual(self.ask("PUT", "/settings", "logging=", (logging % "").encode())[0], 200)
        self.assertNotIn("LoggingEnabled", self.get("settings", "logging"))

    def test_an_object(self):
        self.create("objects", "")
        put = [("x-amz-acl", "private"), ("content-type", "application/octet-stream"), ("x-amz-tagging", "team=a%20b"), ("x-amz-meta-colour", "blue")]
        status, _, text = self.ask("PUT", "/objects/a/b.txt", "x-id=PutObject", b"content", put)
        self.assertEqual(status, 200, text)
        status, headers, _ = self.ask("HEAD", "/objects/a/b.txt", headers=[("x-amz-checksum-mode", "ENABLED")])
        self.assertEqual((status, headers["x-amz-meta-colour"], headers["Content-Length"]), (200, "blue", "7"))
        self.assertTrue(headers["x-amz-checksum-crc32"])
        self.assertIn("<Value>a b</Value>", self.ask("GET", "/objects/a/b.txt", "tagging=")[2])
        # With force_destroy the provider deletes every version of a bucket that is not empty.
        self.assertIn("<Code>BucketNotEmpty</Code>", self.ask("DELETE", "/objects")[2])
        listed = self.ask("GET", "/objects", "versions=")[2]
        self.assertEqual(re.findall("<Key>(.*?)</Key>", listed), ["a/b.txt"])
        version = re.search("<VersionId>(.*?)</VersionId>", listed)[1]
        body = f"<Delete {NAMESPACE}><Object><Key>a/b.txt</Key><VersionId>{version}</VersionId></Object><Quiet>true</Quiet></Delete>".encode()
        status, _, text = self.ask("POST", "/objects", "delete=", body)
        self.assertEqual((status, "<Error>" in text), (200, False), text)
        self.assertEqual(self.ask("DELETE", "/objects")[0], 204)


if __name__ == "__main__":
    harness.main()

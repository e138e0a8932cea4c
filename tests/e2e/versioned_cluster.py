"""The base class of tests on a versioned bucket in a joined cluster."""
import base64
import hashlib
import re
import urllib.error
import urllib.request

import botocore.auth
import botocore.awsrequest
import botocore.credentials

from joined_cluster import JoinedClusterTest


class VersionedBucketTest(JoinedClusterTest):
    """Each test has the bucket `self.name`. `self.s3` uses node 1, and `self.other` node 2."""
    has_object_lock = False

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.other = cls.cluster.boto3(2)

    def setUp(self):
        self.name = self._testMethodName.replace("_", "-")[5:60].strip("-")
        self.key = {"Bucket": self.name, "Key": "k"}
        self.s3.create_bucket(Bucket=self.name, ObjectLockEnabledForBucket=self.has_object_lock)
        self.set_versioning("Enabled")

    def set_versioning(self, status):
        self.s3.put_bucket_versioning(Bucket=self.name, VersioningConfiguration={"Status": status})

    def put(self, body=b"data", key="k", **options):
        """Returns the id of the new version."""
        return self.s3.put_object(Bucket=self.name, Key=key, Body=body, **options).get("VersionId")

    def put_in_parts(self, **options):
        upload = self.key | {
            "UploadId": self.s3.create_multipart_upload(**self.key, **options)["UploadId"]}
        part = {"PartNumber": 1,
                "ETag": self.s3.upload_part(**upload, PartNumber=1, Body=b"part")["ETag"]}
        first, repeated = (
            client.complete_multipart_upload(**upload, MultipartUpload={"Parts": [part]})
            for client in (self.s3, self.other))
        self.assertEqual(first["VersionId"], repeated["VersionId"])
        return first["VersionId"]

    def read(self, **options):
        return self.other.get_object(**self.key, **options)["Body"].read()

    def history(self):
        """The ids of all versions, and those of all delete markers."""
        page = self.other.list_object_versions(Bucket=self.name)
        return tuple([entry["VersionId"] for entry in page.get(kind, [])]
                     for kind in ("Versions", "DeleteMarkers"))

    def send(self, target, body=b"", headers=None, with_md5=False):
        """A signed PUT without the headers that an SDK adds. Returns the status and error code."""
        headers = {"Content-Type": "application/octet-stream", **(headers or {})}
        if with_md5:
            headers["Content-MD5"] = base64.b64encode(hashlib.md5(body).digest()).decode()
        url = f"{self.cluster.endpoint(1)}/{self.name}/{target}"
        request = botocore.awsrequest.AWSRequest("PUT", url, headers, body)
        env = self.cluster.env
        credentials = botocore.credentials.Credentials(env["AWS_ACCESS_KEY_ID"],
                                                       env["AWS_SECRET_ACCESS_KEY"])
        botocore.auth.S3SigV4Auth(credentials, "s3", env["AWS_DEFAULT_REGION"]).add_auth(request)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(urllib.request.Request(url, body, dict(request.headers),
                                                    method="PUT"), timeout=60) as response:
                return str(response.status)
        except urllib.error.HTTPError as error:
            return f"{error.code} {re.search('<Code>(.*?)<', error.read().decode())[1]}"

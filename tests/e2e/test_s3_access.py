#!/usr/bin/env python3
"""Access decisions that other S3 stores got wrong, on three nodes.

Changes go through n1 and requests through n2. n3 serves HTTPS."""
import http.client
import json
import ssl
import subprocess
import time
import urllib.parse

import boto3
import botocore.config
import botocore.exceptions
import urllib3

import harness
import joined_cluster

PROXY = "127.0.0.2"
PROPAGATION_SECONDS = 1


def policy(*statements):
    return json.dumps({"Version": "2012-10-17", "Statement": statements})


def allow(action, resource, **more):
    return {"Effect": "Allow", "Action": action, "Resource": resource, **more}


def status(call, **arguments):
    try:
        response = call(**arguments)
    except botocore.exceptions.ClientError as error:
        response = error.response
    return response["ResponseMetadata"]["HTTPStatusCode"]


def propagate():
    """The bound is the behaviour under test: however slow a node is, it uses nothing older."""
    time.sleep(PROPAGATION_SECONDS)


class ProxiedCluster(joined_cluster.JoinedCluster):
    def _configure_next_node(self):
        super()._configure_next_node()
        self.add_s3_settings(self.nodes, f'trusted_proxies = ["{PROXY}"]\n')

    def add_s3_settings(self, node, text):
        config = self.config(node)
        config.write_text(config.read_text().replace("[s3]\n", "[s3]\n" + text))

    def enable_tls(self, node):
        key = self.dir / "s3.key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj",
                        "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key,
                        "-out", self.s3_ca], check=True, capture_output=True)
        self.kill(node)
        self.add_s3_settings(node, f'tls_certificate = "{self.s3_ca}"\ntls_key = "{key}"\n')
        self.start(node)
        self.wait_healthy()


class Access(harness.ClusterTest):
    cluster_class = ProxiedCluster

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.enable_tls(3)
        cls.root = {"AccessKeyId": cls.cluster.env["AWS_ACCESS_KEY_ID"],
                    "SecretAccessKey": cls.cluster.env["AWS_SECRET_ACCESS_KEY"]}
        cls.iam = cls.client(cls.root, "iam", node=1)

    @classmethod
    def client(cls, key, service="s3", node=2, signature=None):
        endpoint = cls.cluster.endpoint(node).replace("http", "https" if node == 3 else "http")
        return boto3.client(
            service, endpoint_url=endpoint, verify=str(cls.cluster.s3_ca), region_name="us-east-1",
            aws_access_key_id=key["AccessKeyId"], aws_secret_access_key=key["SecretAccessKey"],
            aws_session_token=key.get("SessionToken"),
            config=botocore.config.Config(signature_version=signature))

    def setUp(self):
        self.name = self.bucket(self._testMethodName.replace("_", "-")[5:50].strip("-"))
        self.arn = f"arn:aws:s3:::{self.name}"
        self.objects = self.arn + "/*"
        self.object = {"Bucket": self.name, "Key": "k"}
        self.s3.put_object(Body=b"data", **self.object)

    def user_key(self, *statements, name=None):
        name = name or self.name
        self.iam.create_user(UserName=name)
        if statements:
            self.iam.put_user_policy(UserName=name, PolicyName="p",
                                     PolicyDocument=policy(*statements))
        return self.iam.create_access_key(UserName=name)["AccessKey"]

    def user(self, *statements, name=None):
        return self.client(self.user_key(*statements, name=name))

    def session_key(self, statement):
        trust = {"Effect": "Allow", "Action": "sts:AssumeRole",
                 "Principal": {"AWS": "000000000000"}}
        role = self.iam.create_role(RoleName=self.name, AssumeRolePolicyDocument=policy(trust))
        self.iam.put_role_policy(RoleName=self.name, PolicyName="p",
                                 PolicyDocument=policy(statement))
        sts = self.client(self.user_key(allow("sts:AssumeRole", "*")), "sts", node=1)
        return sts.assume_role(RoleArn=role["Role"]["Arn"], RoleSessionName="test",
                               DurationSeconds=900)["Credentials"]

    def publish(self, *statements, **more):
        self.s3.delete_public_access_block(Bucket=self.name)
        self.s3.put_bucket_policy(Bucket=self.name, Policy=policy(
            allow("s3:GetObject", self.objects, Principal="*", **more), *statements))
        propagate()

    def fetch(self, headers=None, source="127.0.0.1", node=2, method="GET", url=None, body=None):
        """The status of an unsigned request. Its connection stays open, so that consecutive
        requests reach different event loops."""
        options = {"host": "127.0.0.1", "port": self.cluster.s3_port + node - 1, "timeout": 60,
                   "source_address": (source, 0)}
        if node == 3:
            context = ssl.create_default_context(cafile=self.cluster.s3_ca)
            link = http.client.HTTPSConnection(context=context, **options)
        else:
            link = http.client.HTTPConnection(**options)
        self.addCleanup(link.close)
        target = urllib.parse.urlsplit(url or f"/{self.name}/k")._replace(scheme="", netloc="")
        link.request(method, target.geturl(), body, headers or {})
        response = link.getresponse()
        response.read()
        return response.status

    def fetch_on_all_loops(self, *nodes):
        return {self.fetch(node=node) for node in nodes for _ in range(6)}

    def test_rights_on_objects_do_not_cover_the_bucket(self):
        user = self.user(allow("s3:*", self.objects))
        self.assertEqual(status(user.list_objects_v2, Bucket=self.name), 403)
        self.assertEqual(status(user.delete_object, **self.object), 204)
        self.assertEqual(status(user.delete_bucket, Bucket=self.name), 403)

    def test_each_key_of_a_batch_delete_is_decided(self):
        keys = [{"Key": "t/1"}, {"Key": "u/1"}]
        for key in keys:
            self.s3.put_object(Bucket=self.name, **key)
        user = self.user(allow("s3:DeleteObject", self.arn + "/t/*"))
        result = user.delete_objects(Bucket=self.name, Delete={"Objects": keys})
        self.assertEqual([(error["Key"], error["Code"]) for error in result["Errors"]],
                         [("u/1", "AccessDenied")])
        self.assertEqual([status(self.s3.head_object, Bucket=self.name, **key) for key in keys],
                         [404, 200])

    def test_a_version_needs_its_own_action(self):
        user = self.user(allow("s3:GetObject", self.objects))
        self.assertEqual(status(user.get_object, **self.object), 200)
        self.assertEqual(status(user.get_object, VersionId="null", **self.object), 403)

    def test_an_absent_prefix_differs_from_an_empty_one(self):
        user = self.user(allow("s3:ListBucket", self.arn,
                               Condition={"StringEquals": {"s3:prefix": ["", "data/"]}}))
        requests = ({"Prefix": ""}, {"Prefix": "data/"}, {"Prefix": "x"}, {})
        found = [status(user.list_objects_v2, Bucket=self.name, **each) for each in requests]
        self.assertEqual(found, [200, 200, 403, 403])

    def test_short_forms_work(self):
        self.assertEqual(status(self.user(allow("s3:*", "*")).head_object, **self.object), 200)
        self.publish()
        self.assertEqual(self.fetch(), 200)

    def test_if_exists_accepts_an_absent_header(self):
        self.publish(Condition={"StringLikeIfExists": {"aws:Referer": "https://a.example/*"}})
        requests = ({"Referer": "https://a.example/x"}, {"Referer": "https://b.example/"}, {})
        self.assertEqual([self.fetch(headers) for headers in requests], [200, 403, 200])

    def test_a_variable_gives_each_user_a_bucket(self):
        names = ("alice", "bob")
        for name in names:
            self.s3.put_object(Bucket=self.bucket(name), Key="k")
        own = allow("s3:GetObject", "arn:aws:s3:::${aws:username}/*")
        users = [self.user(own, name=name) for name in names]
        found = [status(user.head_object, Bucket=name, Key="k") for user in users for name in names]
        self.assertEqual(found, [200, 403, 403, 200])

    def test_a_narrow_policy_takes_nothing_away(self):
        user = self.user(allow("*", "*"))
        narrow = policy(allow("s3:GetObject", "arn:aws:s3:::elsewhere/*"))
        arn = self.iam.create_policy(PolicyName="narrow", PolicyDocument=narrow)["Policy"]["Arn"]
        self.iam.attach_user_policy(UserName=self.name, PolicyArn=arn)
        propagate()
        self.assertEqual(status(user.put_object, **self.object), 200)
        with self.assertRaises(self.iam.exceptions.DeleteConflictException):
            self.iam.delete_policy(PolicyArn=arn)

    def test_leaving_a_group_ends_its_rights_everywhere(self):
        key = self.user_key()
        member = {"GroupName": "readers", "UserName": self.name}
        self.iam.create_group(GroupName="readers")
        self.iam.put_group_policy(GroupName="readers", PolicyName="p",
                                  PolicyDocument=policy(allow("s3:GetObject", self.objects)))
        self.iam.add_user_to_group(**member)
        users = [self.client(key, node=node) for node in (1, 1, 2, 2, 3, 3)]
        propagate()
        self.assertEqual({status(user.head_object, **self.object) for user in users}, {200})
        self.iam.remove_user_from_group(**member)
        propagate()
        self.assertEqual({status(user.head_object, **self.object) for user in users}, {403})
        for node in (1, 2, 3):
            iam = self.client(self.root, "iam", node)
            self.assertEqual(iam.list_groups_for_user(UserName=self.name)["Groups"], [])

    def test_restricting_a_public_bucket_takes_effect_everywhere(self):
        self.publish()
        self.assertEqual(self.fetch_on_all_loops(3, 2, 1), {200})
        self.s3.put_public_access_block(
            Bucket=self.name, PublicAccessBlockConfiguration={"RestrictPublicBuckets": True})
        self.assertEqual(self.fetch_on_all_loops(1), {403})
        propagate()
        self.assertEqual(self.fetch_on_all_loops(2, 3), {403})

    def test_a_recreated_bucket_is_never_public(self):
        self.publish()
        self.assertEqual(self.fetch_on_all_loops(2), {200})
        self.s3.delete_object(**self.object)
        self.s3.delete_bucket(Bucket=self.name)
        self.bucket(self.name)
        self.s3.put_object(**self.object)
        self.assertEqual(self.fetch_on_all_loops(2), {403})

    def test_a_recreated_user_inherits_no_grant(self):
        key = self.user_key()
        principal = {"AWS": self.iam.get_user(UserName=self.name)["User"]["Arn"]}
        self.client(self.root, node=3).put_bucket_policy(
            Bucket=self.name, Policy=policy(allow("s3:*", self.objects, Principal=principal)))
        self.assertEqual(status(self.client(key).head_object, **self.object), 200)
        self.iam.delete_access_key(UserName=self.name, AccessKeyId=key["AccessKeyId"])
        self.iam.delete_user(UserName=self.name)
        self.assertEqual(status(self.user().head_object, **self.object), 403)

    def test_only_a_trusted_proxy_names_the_client(self):
        self.publish(Condition={"IpAddress": {"aws:SourceIp": "192.0.2.7"}})
        self.assertEqual(self.fetch({"X-Forwarded-For": "192.0.2.7"}), 403)
        self.assertEqual(self.fetch({"X-Forwarded-For": f"192.0.2.7, {PROXY}"}, PROXY), 200)
        self.assertEqual(self.fetch({"X-Forwarded-For": "192.0.2.7, 192.0.2.8"}, PROXY), 403)

    def test_secure_transport_needs_tls_or_a_trusted_proxy(self):
        self.publish(allow("s3:*", self.objects, Effect="Deny", Principal="*",
                           Condition={"Bool": {"aws:SecureTransport": "false"}}))
        self.assertEqual((self.fetch(), self.fetch(node=3)), (403, 200))
        self.assertEqual(self.fetch({"X-Forwarded-Proto": "https"}), 403)
        self.assertEqual(self.fetch({"X-Forwarded-Proto": "https"}, PROXY), 200)
        self.assertEqual(self.fetch({"X-Forwarded-Proto": "http"}, PROXY, node=3), 403)

    def test_the_tls_version_is_unknown_behind_a_proxy(self):
        self.publish(Condition={"NumericGreaterThanEquals": {"s3:TlsVersion": 1.2}})
        self.assertEqual((self.fetch(), self.fetch(node=3)), (403, 200))
        self.assertEqual(self.fetch({"X-Forwarded-Proto": "https"}, PROXY, node=3), 403)

    def presigned_requests(self):
        key = self.session_key(allow("s3:*", self.objects))
        for signature in ("s3v4", "s3"):
            client = self.client(key, signature=signature)
            yield {"url": client.generate_presigned_url("get_object", self.object)}
            yield {"url": client.generate_presigned_url("put_object", self.object),
                   "method": "PUT", "body": b"x"}
            form = client.generate_presigned_post(**self.object)
            body, kind = urllib3.encode_multipart_formdata({**form["fields"], "file": ("f", b"x")})
            yield {"url": form["url"], "method": "POST", "body": body,
                   "headers": {"Content-Type": kind}}

    def test_a_session_presigns_links_and_forms(self):
        """Sessions last at least 15 minutes, so access_matrix_test.cc covers their expiry."""
        self.assertEqual([self.fetch(**request) for request in self.presigned_requests()],
                         [200, 200, 204] * 2)

    def test_a_public_policy_covers_sessions(self):
        session = self.client(self.session_key(allow("s3:*", "arn:aws:s3:::elsewhere")))
        self.assertEqual(status(session.head_object, **self.object), 403)
        self.publish()
        self.assertEqual(status(session.head_object, **self.object), 200)


if __name__ == "__main__":
    harness.main()

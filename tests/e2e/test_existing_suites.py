#!/usr/bin/env python3
"""Runs the pytest suites in tests/e2e/suites, which are written like those for S3 mocks."""

import shlex
import shutil
import subprocess

import harness
import manual
import outcomes
import python_packages
from declared_server import environment
from harness import BINARY
from temporary_server import TemporaryServerTest, require_loopback_only

PACKAGES = (
    "boto3==1.45.15 freezegun==1.5.5 moto[s3,sqs]==5.2.7 obstore==0.12.1"
    " pytest==9.2.0 pytest-randomly==5.1.0 pytest-xdist==3.9.0"
)
GUIDE = "guides/test_server.md"
REFERENCE = "reference/test_server.md"
SEEDS = (1, 2)
SESSION_TESTS = """
import os, boto3

os.environ["AWS_ENDPOINT_URL_SQS"] = "http://127.0.0.1:9324"

def test_first(s3_server):
    s3_server.create_bucket("first")

def test_without_a_fixture():
    assert os.environ["AWS_ENDPOINT_URL_SQS"] == "http://127.0.0.1:9324"
    boto3.client("s3", endpoint_url=os.environ["AWS_ENDPOINT_URL"]).head_bucket(Bucket="first")

def test_with_another_key(s3_server):
    boto3.Session("dummy", "dummy").client("s3", endpoint_url=s3_server.endpoint_url).list_buckets()
"""
WORKER_TESTS = """
import boto3, moto, predastore, pytest

@moto.mock_aws
def test_decorated(predastore_reset):
    boto3.client("s3", endpoint_url=predastore_reset.endpoint_url).create_bucket(Bucket="fixed")

def test_arguments_of_the_wrong_type():
    with pytest.raises(TypeError, match="buckets must be a list"):
        predastore.Server(buckets="uploads")
    with pytest.raises(TypeError, match="keys must map"):
        predastore.Server(keys=["testing:testing"])
"""
MINIO_TESTS = """
import boto3

def test_upload():
    session = boto3.Session("minioadmin", "minioadmin")
    s3 = session.client("s3", endpoint_url="http://localhost:9000")
    s3.put_object(Bucket="uploads", Key="a", Body=b"data")
"""
SHARING_TESTS = """
import boto3, moto, pytest

@pytest.fixture(scope="module")
def s3():
    with moto.mock_aws():
        client = boto3.client("s3")
        assert client.list_buckets()["Buckets"] == []
        client.create_bucket(Bucket="shared")
        yield client

@pytest.mark.parametrize("key", "ab")
def test_upload(s3, key):
    response = s3.put_object(Bucket="shared", Key=key)
    assert response["ResponseMetadata"]["HTTPHeaders"]["server"] == "Predastore"
"""
MOCKED_TESTS = """
import boto3, moto

@moto.mock_aws
def test_a_bucket_notifies_a_mocked_queue():
    s3, sqs = (boto3.client(name, region_name="us-east-1") for name in ("s3", "sqs"))
    s3.create_bucket(Bucket="reports")
    sqs.create_queue(QueueName="events")
    rule = {"QueueArn": "arn:aws:sqs:us-east-1:123456789012:events"}
    rules = {"QueueConfigurations": [rule | {"Events": ["s3:ObjectCreated:*"]}]}
    s3.put_bucket_notification_configuration(Bucket="reports", NotificationConfiguration=rules)
"""


class ExistingSuites(TemporaryServerTest):
    @classmethod
    def setUpClass(cls):
        with outcomes.setup("install the Python packages"):
            cls.tools = python_packages.install("suites", *PACKAGES.split())
        require_loopback_only()

    def setUp(self):
        super().setUp()
        package = self.base / "site/predastore"
        shutil.copytree(harness.ROOT / "packaging/python/predastore", package)
        (package / "program/bin").mkdir(parents=True)
        (package / "program/bin/predastore").symlink_to(BINARY)
        self.variables |= {
            "PATH": f"{package}/program/bin:{self.tools}:/usr/bin",
            "PYTHONPATH": package.parent,
            "PYTEST_ADDOPTS": "-p predastore.pytest_plugin -o python_files=check_*.py",
            "AWS_EC2_METADATA_DISABLED": "true",
        }

    def run_suite(self, *command):
        """Takes longer than execute() allows on a busy machine."""
        options = {"env": environment(self.variables), "cwd": self.base, "timeout": 900}
        return subprocess.run(command, text=True, capture_output=True, check=False, **options)

    def assert_passes(self, suite, command, count):
        shutil.copytree(harness.ROOT / "tests/e2e/suites" / suite, self.base, dirs_exist_ok=True)
        for seed in SEEDS:
            done = self.run_suite(*command, f"--randomly-seed={seed}")
            self.assertIn(f"= {count} passed", done.stdout, done.stdout + done.stderr)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assert_nothing_remains()

    def test_suites_move_with_the_guides_options_and_conftest(self):
        titles = ("From moto", "From LocalStack")
        conftest = [block for title in titles for block in manual.blocks(GUIDE, title, "python")]
        (self.base / "conftest.py").write_text("\n".join(conftest))
        commands = [shlex.split(manual.blocks(GUIDE, title)[0]) for title in titles]
        options = [word for command in commands for word in command[2 : command.index("--")]]
        self.assert_passes("moved", ["predastore", "run", *options, "--", "pytest"], 13)

    def follow(self, step):
        done = self.run_suite("bash", "-ec", step.commands)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIsNone(manual.missing_line(step.shown, done.stdout), done.stdout)
        return done.stdout

    def test_the_guides_checks_show_a_server_and_its_address(self):
        _, check = manual.steps(GUIDE, "Install the program")  # test_wheel.py installs the wheel.
        self.follow(check)
        (check,) = manual.steps(GUIDE, "Check your client")
        self.assertRegex(self.follow(check), r"^http://127\.0\.0\.1:\d+$")

    def test_a_suite_for_a_minio_container_needs_no_change(self):
        (self.base / "check_minio.py").write_text(MINIO_TESTS)
        (step,) = manual.steps(GUIDE, "From a MinIO container")
        self.assertIn("= 1 passed", self.follow(step))
        self.assert_nothing_remains()

    def test_the_tests_of_a_module_can_share_a_bucket(self):
        (fixture,) = manual.blocks(GUIDE, "Buckets that tests share", "python")
        (self.base / "conftest.py").write_text(fixture)
        for name in ("first", "second"):
            (self.base / f"check_{name}.py").write_text(SHARING_TESTS)
        (step,) = manual.steps(GUIDE, "From moto")
        self.assertIn("= 4 passed", self.follow(step))

    def test_a_test_that_needs_motos_s3_can_stay_on_it(self):
        (self.base / "conftest.py").write_text(manual.blocks(GUIDE, "From moto", "python")[0])
        (self.base / "check_mocked.py").write_text(MOCKED_TESTS)
        moved = self.run_suite("bash", "-c", manual.blocks(GUIDE, "From moto")[0])
        self.assertIn("Unable to validate the following destination", moved.stdout)
        (override,) = manual.blocks(REFERENCE, "Keep a test on moto", "python")
        self.assertIn("def empty_s3", override)
        (self.base / "check_mocked.py").write_text(override + MOCKED_TESTS)
        self.assertIn("= 1 passed", self.run_suite("pytest", "check_mocked.py").stdout)

    def test_fixtures_affect_only_the_tests_that_request_them(self):
        self.assert_passes("mixed", ["pytest"], 12)

    def test_s3_server_lasts_for_the_session_and_explains_failures(self):
        (self.base / "check_session.py").write_text(SESSION_TESTS)
        done = self.run_suite("pytest", "-p", "no:randomly")
        self.assertIn("1 failed, 2 passed", done.stdout)
        self.assertIn("1 request used the unknown access key dummy", done.stdout)
        self.assert_nothing_remains()

    def test_parallel_workers_explain_failures_and_the_guides_options_fix_them(self):
        (self.base / "check_workers.py").write_text(WORKER_TESTS)
        pytest = ("pytest", "-n2", "--basetemp=workers")
        command = ("predastore", "run", "--root-key=FOOBARKEY:FOOBARSECRET", "--", *pytest)
        done = self.run_suite(*command)
        self.assertIn("1 request used the unknown access key FOOBARKEY", done.stdout)
        self.assertIn("in the fixture `predastore_options`", done.stdout)
        self.assertIn("1 failed, 1 passed", done.stdout)
        (options,) = manual.blocks(GUIDE, "Parallel tests", "python")
        (self.base / "conftest.py").write_text(options)
        self.assertIn("= 2 passed", self.run_suite(*command).stdout)
        self.assert_nothing_remains()


if __name__ == "__main__":
    outcomes.main()

"""boto3 clients for IAM, STS and S3 with chosen credentials, and policy documents for tests."""
import json

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError


def client(cluster, service, credentials=None, node=1):
    """`credentials` is an AccessKey or Credentials structure. The default is the first key."""
    credentials = credentials or {"AccessKeyId": cluster.env["AWS_ACCESS_KEY_ID"],
                                  "SecretAccessKey": cluster.env["AWS_SECRET_ACCESS_KEY"]}
    return boto3.client(service, endpoint_url=cluster.endpoint(node), region_name="us-east-1",
                        aws_access_key_id=credentials["AccessKeyId"],
                        aws_secret_access_key=credentials["SecretAccessKey"],
                        aws_session_token=credentials.get("SessionToken"),
                        config=Config(retries={"max_attempts": 3, "mode": "standard"}))


def allow(action, **elements):
    """A policy with one statement. Without a Principal, the resource defaults to all."""
    if "Principal" not in elements:
        elements.setdefault("Resource", "*")
    return json.dumps({"Version": "2012-10-17",
                       "Statement": [{"Effect": "Allow", "Action": action, **elements}]})


def outcome(call, **arguments):
    """Returns "ok", or status and error code such as "403 AccessDenied"."""
    try:
        call(**arguments)
    except ClientError as error:
        status = error.response["ResponseMetadata"]["HTTPStatusCode"]
        return f"{status} {error.response['Error']['Code']}"
    return "ok"

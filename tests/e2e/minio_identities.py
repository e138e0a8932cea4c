"""Identities for MinIO, and the requests whose decisions test_import_iam.py compares."""

import datetime
import json
import pathlib
import zipfile
from collections.abc import Mapping
from typing import Any, NamedTuple

from s3_store import Store

Json = dict[str, Any]

SECRET = "old-secret/+= 1"
FILES = ("policies", "users", "groups", "svcaccts", "user_mappings", "group_mappings")


def write_export(path: pathlib.Path, **files: object) -> pathlib.Path:
    """An archive in the format of `mc admin cluster iam export`."""
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, content in (dict.fromkeys(FILES, {}) | files).items():
            text = content if isinstance(content, str) else json.dumps(content)
            archive.writestr(f"iam-assets/{name}.json", text)
    return path


def rule(effect: str, actions: str, resources: str, **conditions: Json) -> Json:
    """Lists are separated by spaces. Resources after "!" are a NotResource."""
    field = "NotResource" if resources.startswith("!") else "Resource"
    return {
        "Effect": effect,
        "Action": [f"s3:{name}" for name in actions.split()],
        field: [f"arn:aws:s3:::{name}" for name in resources.removeprefix("!").split()],
    } | ({"Condition": conditions} if conditions else {})


def allow(actions: str, resources: str, **conditions: Json) -> Json:
    return rule("Allow", actions, resources, **conditions)


def deny(actions: str, resources: str, **conditions: Json) -> Json:
    return rule("Deny", actions, resources, **conditions)


def policy(*statements: Json) -> Json:
    return {"Version": "2012-10-17", "Statement": list(statements)}


def user(status: str = "enabled") -> Json:
    return {"secretKey": SECRET, "status": status}


def service_account(name: str, parent: str, *statements: Json, **fields: object) -> Json:
    session_policy = policy(*statements) if statements else None
    account = {"parent": parent, "accessKey": name, "secretKey": SECRET, "status": "on"}
    account |= {"sessionPolicy": session_policy, "expiration": "1970-01-01T00:00:00Z"}
    return {name: account | fields}


def mappings(policies: Mapping[str, str]) -> Json:
    return {name: {"version": 1, "policy": names} for name, names in policies.items()}


ALL = allow("*", "*")

# Each has a user of the same name.
POLICIES = {
    "any-action": policy(ALL | {"Action": ["*"]}),
    "deny-any-action": policy(ALL, deny("*", "data/*") | {"Action": ["*"]}),
    "objects-pattern": policy(allow("*", "data/*"), deny("*", "data/private/*")),
    "bucket-only": policy(allow("*", "data")),
    "suffix": policy(allow("*", "*-logs")),
    "suffix-objects": policy(allow("*", "*-logs/*")),
    "get-wildcard": policy(allow("Get* List*", "da*")),
    "one-folder": policy(allow("GetObject", "data/pub data/pub/?")),
    "plain-actions": policy(allow("GetObject PutObject DeleteObject ListBucket", "data/*")),
    "version-actions": policy(
        allow("GetObjectVersion DeleteObjectVersion ListBucketVersions", "data/*"),
        allow("GetObjectVersionTagging PutObjectVersionTagging", "data/*"),
    ),
    "keep-versions": policy(ALL, deny("DeleteObjectVersion GetObjectVersion", "data/*")),
    "deny-bucket": policy(ALL, deny("*", "data/*")),
    "deny-listing": policy(ALL, deny("ListBucket", "data/*")),
    "not-resource": policy(allow("*", "!data/*"), deny("PutObject", "!*/new")),
    "prefixes": policy(
        allow("ListBucket", "data", StringLike={"s3:prefix": ["pub/*"]}),
        allow("ListBucket", "app-logs", NumericNotEquals={"s3:max-keys": ["5"]}),
    ),
    "referer": policy(
        allow("GetObject", "data/*", StringLike={"aws:Referer": ["*"]}),
        deny("GetObject", "data/private/*", StringNotEquals={"aws:Referer": [""]}),
    ),
    "network": policy(
        allow("GetObject", "data/*", IpAddress={"aws:SourceIp": ["127.0.0.0/8"]}),
        allow("PutObject", "data/*", NotIpAddress={"aws:SourceIp": ["127.0.0.1/32"]}),
        deny("GetObject", "data/private/*", Bool={"aws:SecureTransport": ["false"]}),
        allow("ListBucket", "data", DateLessThan={"aws:CurrentTime": ["2020-01-01T00:00:00Z"]}),
    ),
    "tags": policy(
        allow("GetObject", "data/*", StringEquals={"s3:ExistingObjectTag/class": ["open"]}),
        allow("PutObject", "data/*", StringEquals={"s3:RequestObjectTag/class": ["open"]}),
    ),
    "deny-tags": policy(
        ALL, deny("PutObject", "data/*", StringNotEquals={"s3:RequestObjectTag/class": ["open"]})
    ),
    "home": policy(
        allow("*", "data/home/${aws:username}/*"),
        allow("ListBucket", "data", StringLike={"s3:prefix": ["home/${aws:userid}/*"]}),
    ),
    "claims": policy(
        allow("GetObject ListBucket", "*"),
        allow("PutObject", "data/${jwt:sub}/*"),
        deny("GetObject", "data/private/*", StringEquals={"jwt:groups": ["guests"]}),
    ),
}
BUILT_IN = ("readwrite", "readonly", "writeonly", "consoleAdmin", "diagnostics")
ODD_NAMES = ("Home", "jörg b", "a/b+c", "dom\\x:y#%41")

USERS = {name: user() for name in (*POLICIES, *BUILT_IN, *ODD_NAMES, "member", "suspended")}
USERS["off"] = user("disabled")
USER_POLICIES = {name: name for name in (*POLICIES, *BUILT_IN)} | {
    "Home": "home",
    "a/b+c": "readonly",
    "dom\\x:y#%41": "readonly,writeonly",
    "member": "readwrite",
    "suspended": "readwrite",
    "off": "readwrite",
}
GROUPS = {"home owners": ["jörg b"], "limited": ["member"], "closed": ["suspended"]}
GROUP_POLICIES = {"home owners": "home", "limited": "objects-pattern", "closed": "readonly"}
NEXT_MONTH = datetime.date.today() + datetime.timedelta(days=30)
SERVICE_ACCOUNTS = (
    service_account("svc-inherits", "home")
    | service_account("svc-empty", "home", expiration=f"{NEXT_MONTH}T00:00:00Z")
    | service_account("svc-limited", "member", allow("GetObject ListBucket", "data/*"))
    | service_account("svc-wider", "readonly", ALL)
    | service_account("svc-renamed", "Home", allow("GetObject", "data/home/${aws:username}/*"))
    | service_account("svc-admin", "readwrite", {"Effect": "Allow", "Action": ["admin:*"]})
    | service_account("svc-of-off", "off")
    | service_account("svc-off", "readwrite")
)


class Probe(NamedTuple):
    """A request. The value "VERSION" in its query stands for the version of data/pub/a."""

    method: str
    path: str
    query: Mapping[str, str] = {}
    headers: Mapping[str, str] = {}
    body: bytes = b""

    def is_allowed(self, store: Store, version_id: str) -> bool:
        bucket, _, key = self.path.partition("/")
        query = {name: value.replace("VERSION", version_id) for name, value in self.query.items()}
        response = store.request(self.method, bucket, key, query, self.headers, self.body)
        if response.status >= 400 and response.status not in (403, 404):
            raise AssertionError(f"{self} as {store.access_key}: {response}")
        return response.status != 403


OPEN = {"x-amz-tagging": "class=open"}
TAGS = b"<Tagging><TagSet><Tag><Key>class</Key><Value>open</Value></Tag></TagSet></Tagging>"
VERSION = {"versionId": "VERSION"}
OBJECTS = ("data/pub/", "data/private/a", "data/x-logs", "app-logs/a", "data/home/home/a")
OBJECTS += ("data/home/Home/a", "data/home/jörg b/a")

PROBES = {f"get {path}": Probe("GET", path) for path in (*OBJECTS, "data/pub/a")} | {
    "get with referer": Probe("GET", "data/private/a", headers={"referer": "http://a.example"}),
    "get version": Probe("GET", "data/pub/a", VERSION),
    "get version tags": Probe("GET", "data/pub/a", VERSION | {"tagging": ""}),
    "put version tags": Probe("PUT", "data/pub/a", VERSION | {"tagging": ""}, body=TAGS),
    "get acl": Probe("GET", "data/pub/a", {"acl": ""}),
    "put": Probe("PUT", "data/new"),
    "put elsewhere": Probe("PUT", "app-logs/other"),
    "put with tags": Probe("PUT", "data/new", headers=OPEN),
    "copy": Probe("PUT", "data/copy", headers={"x-amz-copy-source": "data/pub/a"}),
    "delete": Probe("DELETE", "data/absent"),
    "delete version": Probe("DELETE", "data/absent", {"versionId": "null"}),
    "list": Probe("GET", "data"),
    "list prefix": Probe("GET", "data", {"prefix": "pub/"}),
    "list home": Probe("GET", "data", {"prefix": "home/home/"}),
    "list logs": Probe("GET", "app-logs"),
    "list some logs": Probe("GET", "app-logs", {"max-keys": "2"}),
    "list versions": Probe("GET", "data", {"versions": "", "prefix": "pub/"}),
    "list uploads": Probe("GET", "data", {"uploads": ""}),
    "get location": Probe("GET", "data", {"location": ""}),
    "get policy": Probe("GET", "data", {"policy": ""}),
    "put bucket tags": Probe("PUT", "app-logs", {"tagging": ""}, body=TAGS),
}


def fill(store: Store) -> str:
    """Creates what the probes read. Returns the version id of data/pub/a."""
    store.create_bucket("data", "Enabled")
    store.create_bucket("app-logs")
    for path in OBJECTS:
        store.put(*path.split("/", 1), b"")
    return store.put("data", "pub/a", b"content", OPEN)

"""The requests of test_minio_differences.py. They run in order, and later ones see earlier changes.

docs/reference/minio.md and minio_minor_differences.md refer to them by name.
"""

import json
import urllib.parse
from typing import NamedTuple


class Request(NamedTuple):
    name: str
    line: str  # $upload and $version are the last ids that a write returned
    headers: dict[str, str] = {}
    body: str = ""
    # root, reader (has `readonly`), anonymous, stranger, forger (wrong secret), sts,
    # presigned (signs no header), curl (sends no digest) or curl -T (also signs no body)
    caller: str = "root"


def xml(root, *content, **children):
    inner = "".join(f"<{name}>{value}</{name}>" for name, value in children.items())
    return f"<{root}>{inner}{''.join(content)}</{root}>"


def amz(**fields):
    return {"x-amz-" + name.replace("_", "-"): value for name, value in fields.items()}


def tags(*pairs):
    return xml("Tagging", TagSet="".join(xml("Tag", Key=key, Value=value) for key, value in pairs))


def deletion(*keys, **more):
    return xml("Delete", *(xml("Object", Key=key) for key in keys), **more)


def completion(*numbers, etag=None):
    parts = (xml("Part", PartNumber=number, ETag=etag or ETAG) for number in numbers)
    return xml("CompleteMultipartUpload", *parts)


def lifecycle(name, **fields):
    rule = {"ID": "r", "Status": "Enabled", "Expiration": xml("Days", "30")} | fields
    body = xml("LifecycleConfiguration", xml("Rule", **rule))
    return Request(name, "PUT /settings?lifecycle", {}, body)


def policy(name, *changes, **top):
    public = {"Effect": "Allow", "Principal": {"AWS": ["*"]}, "Action": ["s3:GetObject"]}
    public["Resource"] = ["arn:aws:s3:::main/*"]
    statements = [public | change for change in ({}, *changes)]
    body = json.dumps({"Version": "2012-10-17", **top, "Statement": statements})
    return Request(name, "PUT /main?policy", body=body)


def session(name, **fields):
    body = urllib.parse.urlencode({"Action": "AssumeRole", "Version": "2011-06-15"} | fields)
    form = {"content-type": "application/x-www-form-urlencoded"}
    return Request(name, "POST /", form, body, "sts")


def upload(name, headers, caller="root"):
    return Request("PutObject with " + name, "PUT /scratch/a", headers, DATA, caller)


def versioning(status, *more):
    return xml("VersioningConfiguration", *more, Status=status)


R = Request
DATA, ETAG, CRC32 = "hello", '"5d41402abc4b2a76b9719d911017c592"', "NhCmhg=="
PAST, FUTURE = "Sat, 01 Jan 2000 00:00:00 GMT", "2090-01-01T00:00:00Z"
CONTENT = {
    "content-type": "text/plain",
    "cache-control": "no-cache",
    "content-disposition": "attachment",
    "content-language": "en",
    "expires": PAST,
    "x-amz-meta-colour": "red",
    "x-amz-tagging": "k=v",
}
SOURCE = amz(copy_source="/main/a")
SSE = xml("Rule", ApplyServerSideEncryptionByDefault=xml("SSEAlgorithm", "AES256"))
CORS = xml("CORSRule", AllowedOrigin="*", AllowedMethod="GET")
QUEUE = xml("QueueConfiguration", Queue="arn:minio:sqs::no:webhook", Event="s3:ObjectCreated:*")
PREFIX = xml("Prefix", "tmp/")

BUCKETS = [
    *(R("CreateBucket " + name, "PUT /" + name) for name in ("main", "scratch", "settings", "old")),
    R("ListBuckets", "GET /"),
    R("CreateBucket for an own bucket", "PUT /main"),
    R("CreateBucket with a short name", "PUT /ab"),
    R("CreateBucket with capitals", "PUT /Capitals"),
    R("CreateBucket with a name that AWS reserves", "PUT /a--table-s3"),
    R("CreateBucket from curl", "PUT /from-curl", caller="curl"),
    R("CreateBucket with a public ACL", "PUT /public", amz(acl="public-read")),
    R("CreateBucket with an empty ACL", "PUT /empty", amz(acl="")),
    R("CreateBucket in another region", "PUT /far",
      body=xml("CreateBucketConfiguration", LocationConstraint="x")),
    R("HeadBucket", "HEAD /main"),
    R("HeadBucket of a missing bucket", "HEAD /missing"),
    R("DeleteBucket", "DELETE /public"),
    R("DeleteBucket of a missing bucket", "DELETE /missing"),
    *(R("probe " + name, "GET /minio/health/" + name, caller="anonymous")
      for name in ("live", "ready", "cluster", "cluster/read", "cluster?maintenance=true")),
]

OBJECTS = [
    R("PutObject", "PUT /main/a", CONTENT, DATA),
    *(R("PutObject " + key, "PUT /main/" + key, body=DATA)
      for key in ("d/b", "d/e/f", "%C3%BC%20%2B", "/slash")),
    R("PutObject without data", "PUT /main/empty"),
    R("PutObject of a directory", "PUT /main/folder/"),
    R("PutObject to a missing bucket", "PUT /missing/a"),
    R("PutObject with `//` in the key", "PUT /scratch/x//y"),
    R("PutObject with `..` in the key", "PUT /scratch/x/../y"),
    R("PutObject with a key of 1,025 bytes", "PUT /scratch/" + "k/" * 512 + "k"),
    upload("an empty ACL", amz(acl="")),
    upload("a public ACL", amz(acl="public-read")),
    upload("an unknown ACL", amz(acl="other")),
    upload("a grant", amz(grant_read="uri=http://acs.amazonaws.com/groups/global/AllUsers")),
    upload("an empty storage class", amz(storage_class="")),
    upload("REDUCED_REDUNDANCY", amz(storage_class="REDUCED_REDUNDANCY")),
    upload("STANDARD_IA", amz(storage_class="STANDARD_IA")),
    upload("empty tags", amz(tagging="")),
    upload("a repeated tag", amz(tagging="a=1&a=2")),
    upload("3 KB of metadata", amz(meta_a="x" * 3000)),
    upload("a checksum", amz(checksum_crc32=CRC32)),
    upload("a wrong checksum", amz(checksum_crc32="AAAAAA==")),
    upload("a wrong MD5", {"content-md5": "A" * 22 + "=="}),
    upload("If-None-Match", {"if-none-match": "*"}),
    upload("If-Match", {"if-match": ETAG}),
    upload("a wrong If-Match", {"if-match": '"0"'}),
    upload("another expected owner", amz(expected_bucket_owner="111111111111")),
    upload("a hold but no Object Lock", amz(object_lock_legal_hold="ON")),
    upload("SSE-S3", amz(server_side_encryption="AES256")),
    upload("a presigned URL", {}, "presigned"),
    upload("an unsigned ACL", amz(acl="public-read"), "presigned"),
    R("anonymous read after an unsigned ACL", "GET /scratch/a", caller="anonymous"),
    upload("unsigned metadata", amz(meta_a="1"), "presigned"),
    upload("unsigned tags", amz(tagging="a=1"), "presigned"),
    upload("a body from curl", {}, "curl"),
    upload("`curl -T`", {}, "curl -T"),
    *(R("GetObject by " + caller, "GET /main/a", caller=caller)
      for caller in ("root", "anonymous", "stranger", "forger", "presigned", "curl")),
    R("HeadObject", "HEAD /main/a"),
    R("GetObject without a type", "GET /main/slash"),
    R("GetObject of a missing key", "GET /main/missing"),
    R("HeadObject of a prefix", "HEAD /main/d/"),
    *(R(f"GetObject with the range `{text}`", "GET /main/a", {"range": "bytes=" + text})
      for text in ("1-2", "-2", "3-", "0-99", "9-", "3-1", "0-0,2-2", "x")),
    R("GetObject with a range of no data", "GET /main/empty", {"range": "bytes=0-"}),
    R("GetObject with If-None-Match", "GET /main/d/b", {"if-none-match": ETAG}),
    R("GetObject with a wrong If-Match", "GET /main/a", {"if-match": '"0"'}),
    R("GetObject with If-Modified-Since", "GET /main/a", {"if-modified-since": PAST}),
    R("GetObject with If-Unmodified-Since", "GET /main/a", {"if-unmodified-since": PAST}),
    *(R(f"GetObject with `{query}`", "GET /main/a?" + query)
      for query in ("versionId=", "versionId=null", "versionId=x", "partNumber=1", "partNumber=2",
                    "response-content-type=a%2Fb", "unknown=1")),
    R("GetObjectAttributes", "GET /main/a?attributes", amz(object_attributes="ETag,ObjectSize")),
    R("GetObjectAcl", "GET /main/a?acl"),
    R("PutObjectAcl private", "PUT /main/a?acl", amz(acl="private")),
    R("PutObjectAcl public-read", "PUT /main/a?acl", amz(acl="public-read")),
    R("CopyObject", "PUT /scratch/copy", SOURCE),
    R("HeadObject of a copy", "HEAD /scratch/copy"),
    R("CopyObject onto itself", "PUT /main/a", SOURCE),
    R("CopyObject with new metadata", "PUT /scratch/b", SOURCE | amz(metadata_directive="REPLACE")),
    R("CopyObject of a missing key", "PUT /scratch/b", amz(copy_source="main/missing")),
    R("CopyObject with an empty version", "PUT /scratch/b", amz(copy_source="main/a?versionId=")),
    R("CopyObject with a wrong ETag", "PUT /scratch/b", SOURCE | amz(copy_source_if_match="0")),
    R("PutObjectTagging", "PUT /scratch/copy?tagging", body=tags(("a", "1"))),
    R("GetObjectTagging", "GET /scratch/copy?tagging"),
    R("DeleteObjectTagging", "DELETE /scratch/copy?tagging"),
    R("DeleteObject", "DELETE /scratch/copy"),
    R("DeleteObject of a missing key", "DELETE /scratch/copy"),
    R("DeleteObject with an empty version", "DELETE /scratch/b?versionId="),
    R("DeleteObjects", "POST /scratch?delete", body=deletion("a", "missing")),
    R("DeleteObjects quietly", "POST /scratch?delete", body=deletion("a", Quiet="true")),
    R("DeleteObjects with an empty version", "POST /scratch?delete",
      body=xml("Delete", xml("Object", Key="a", VersionId=""))),
    R("DeleteBucket with objects", "DELETE /main"),
    R("preflight", "OPTIONS /main/a",
      {"origin": "https://app.test", "access-control-request-method": "PUT"}, caller="anonymous"),
]

LISTINGS = [
    R(f"listing with `{query}`", "GET /main?" + query)
    for query in (
        "prefix=", "delimiter=%2F", "marker=d%2Fb", "max-keys=0", "max-keys=-1", "max-keys=",
        "encoding-type=url", "encoding-type=", "list-type=2", "list-type=2&max-keys=2",
        "list-type=2&prefix=d%2F&delimiter=%2F", "list-type=2&delimiter=", "delimiter=e",
        "list-type=2&start-after=e&fetch-owner=true", "list-type=2&continuation-token=",
        "versions", "versions&key-marker=&version-id-marker=", "uploads&upload-id-marker=",
    )
]

UPLOAD = "/scratch/parts?uploadId=$upload"
MULTIPART = [
    R("CreateMultipartUpload", "POST /scratch/parts?uploads", CONTENT),
    R("UploadPart", f"PUT {UPLOAD}&partNumber=1", body=DATA),
    R("UploadPartCopy", f"PUT {UPLOAD}&partNumber=2", SOURCE),
    R("UploadPart 10,001", f"PUT {UPLOAD}&partNumber=10001", body=DATA),
    R("ListParts", "GET " + UPLOAD),
    R("ListMultipartUploads", "GET /scratch?uploads&prefix=parts"),
    R("completion with a small part", "POST " + UPLOAD, body=completion(1, 2)),
    R("completion out of order", "POST " + UPLOAD, body=completion(2, 1)),
    R("completion with a wrong ETag", "POST " + UPLOAD, body=completion(1, etag="0" * 32)),
    R("completion without parts", "POST " + UPLOAD, body=completion()),
    R("completion", "POST " + UPLOAD, body=completion(1)),
    R("repeated completion", "POST " + UPLOAD, body=completion(1)),
    R("GetObject of parts", "GET /scratch/parts"),
    R("upload to abort", "POST /scratch/parts?uploads"),
    R("abort", "DELETE " + UPLOAD),
    R("repeated abort", "DELETE " + UPLOAD),
    R("UploadPart after an abort", f"PUT {UPLOAD}&partNumber=1", body=DATA),
]

VERSIONS = [
    R("PutBucketVersioning", "PUT /old?versioning", body=versioning("Enabled")),
    R("GetBucketVersioning", "GET /old?versioning"),
    R("PutObject of a version", "PUT /old/a", body=DATA),
    R("GetObject of a version", "GET /old/a?versionId=$version"),
    R("DeleteObject with versioning", "DELETE /old/a"),
    R("GetObject behind a marker", "GET /old/a"),
    R("GetObject of a marker", "GET /old/a?versionId=$version"),
    R("ListObjectVersions", "GET /old?versions"),
    R("DeleteObject of a marker", "DELETE /old/a?versionId=$version"),
    R("GetObject of a deleted version", "GET /old/a?versionId=$version"),
    R("versioning with excluded prefixes", "PUT /old?versioning",
      body=versioning("Enabled", xml("ExcludedPrefixes", PREFIX))),
    R("CreateBucket with Object Lock", "PUT /locked", amz(bucket_object_lock_enabled="true")),
    R("GetObjectLockConfiguration", "GET /locked?object-lock"),
    R("suspension with Object Lock", "PUT /locked?versioning", body=versioning("Suspended")),
    R("PutObject with retention", "PUT /locked/a",
      amz(object_lock_mode="GOVERNANCE", object_lock_retain_until_date=FUTURE), DATA),
    R("GetObjectRetention", "GET /locked/a?retention"),
    R("GetObjectLegalHold without a hold", "GET /locked/a?legal-hold"),
    R("DeleteObject of a retained version", "DELETE /locked/a?versionId=$version"),
    R("bypass", "DELETE /locked/a?versionId=$version", amz(bypass_governance_retention="true")),
]

SETTINGS = [
    *(R(f"unset `?{name}`", "GET /settings?" + name)
      for name in ("location", "acl", "policy", "policyStatus", "versioning", "tagging", "cors",
                   "lifecycle", "encryption", "object-lock", "notification", "replication",
                   "website", "logging", "accelerate", "requestPayment")),
    R("PutBucketAcl private", "PUT /settings?acl", amz(acl="private")),
    R("PutBucketAcl public-read", "PUT /settings?acl", amz(acl="public-read")),
    R("PutBucketTagging", "PUT /settings?tagging", body=tags(("a", "1"))),
    R("PutBucketCors", "PUT /settings?cors", body=xml("CORSConfiguration", CORS)),
    R("default SSE", "PUT /settings?encryption", {}, xml("ServerSideEncryptionConfiguration", SSE)),
    R("unknown target", "PUT /settings?notification", {}, xml("NotificationConfiguration", QUEUE)),
    lifecycle("lifecycle rule without a filter"),
    lifecycle("lifecycle rule with an empty filter", Filter=""),
    lifecycle("lifecycle rule with a prefix", Prefix="tmp/"),
    lifecycle("lifecycle rule with a misspelled filter", Filtre=PREFIX),
    lifecycle("lifecycle rule with 0 days", Filter="", Expiration=xml("Days", "0")),
    lifecycle("lifecycle rule with `DelMarkerExpiration`", Filter="",
              DelMarkerExpiration=xml("Days", "1")),
    lifecycle("lifecycle rule with `ExpiredObjectAllVersions`", Filter="",
              Expiration=xml("Days", "1") + xml("ExpiredObjectAllVersions", "true")),
    lifecycle("lifecycle rule with `NewerNoncurrentVersions` but no days", Filter="",
              NoncurrentVersionExpiration=xml("NewerNoncurrentVersions", "2")),
    lifecycle("lifecycle rule", Filter=PREFIX),
    *(R(f"{method} `?{name}`", f"{method} /settings?{name}")
      for name in ("tagging", "encryption", "lifecycle") for method in ("GET", "DELETE")),
]

ACCESS = [
    R("GetObject with `readonly`", "GET /main/d/b", caller="reader"),
    R("missing key with `readonly`", "GET /main/missing", caller="reader"),
    R("listing with `readonly`", "GET /main", caller="reader"),
    R("PutObject with `readonly`", "PUT /main/b", caller="reader"),
    R("missing private key", "GET /main/missing", caller="anonymous"),
    policy("bucket policy with `ID`", ID="public"),
    policy("bucket policy with an empty Sid", {"Sid": ""}),
    policy("bucket policy with a user name as principal", {"Principal": {"AWS": ["reader"]}}),
    policy("bucket policy for another bucket", {"Resource": ["arn:aws:s3:::other/*"]}),
    policy("bucket policy with a Deny", {"Effect": "Deny", "Resource": ["arn:aws:s3:::main/d/*"]}),
    R("a user's read after a Deny for `*`", "GET /main/d/b", caller="reader"),
    R("missing denied key", "GET /main/d/missing", caller="anonymous"),
    R("public read", "GET /main/slash", caller="anonymous"),
    R("missing public key", "GET /main/missing", caller="anonymous"),
    *(R(f"anonymous read with `{query}`", "GET /main/slash?" + query, caller="anonymous")
      for query in ("response-content-disposition=attachment", "response-content-type=text/html",
                    "response-content-disposition=inline", "response-cache-control=no-cache")),
    R("anonymous read that makes an attachment inline",
      "GET /main/a?response-content-disposition=inline", caller="anonymous"),
    R("DeleteBucketPolicy", "DELETE /main?policy"),
    session("AssumeRole"),
    session("AssumeRole for 7 days", DurationSeconds=7 * 86400),
    session("AssumeRole for 30 days", DurationSeconds=30 * 86400),
    *(session("AssumeRole of " + arn, RoleArn=arn, RoleSessionName="app")
      for arn in ("arn:xxx:xxx:xxx:xxxx", "arn:aws:iam::000000000000:role/any")),
]

REQUESTS = BUCKETS + OBJECTS + LISTINGS + MULTIPART + VERSIONS + SETTINGS + ACCESS

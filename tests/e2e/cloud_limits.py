"""Rules for a SourceProxy with the limits of cloud services.

R2: developers.cloudflare.com/r2/api/s3/api. B2: backblaze.com/docs/cloud-storage-s3-compatible-api.
"""

from source_proxy import Forward, Reply, Request

REGION = "eu-west-1"
UNSUPPORTED_HEADERS = {"x-amz-tagging", "x-amz-website-redirect-location"}


def error(status: int, code: str, message: str = "", more: str = "") -> Reply:
    body = f"<Error><Code>{code}</Code><Message>{message}</Message>{more}</Error>"
    return Reply(status, body.encode(), [("x-amz-request-id", "1")])


def aws(request: Request, _: Forward) -> Reply | None:
    """Only the body names the region, so the HEAD of an object gets a bare 400."""
    if f"/{REGION}/s3/" in request.headers["authorization"]:
        return None
    return error(400, "AuthorizationHeaderMalformed", more=f"<Region>{REGION}</Region>")


def aws_at_other_endpoint(_request: Request, _: Forward) -> Reply:
    reply = error(301, "PermanentRedirect")
    reply.headers.append(("x-amz-bucket-region", REGION))
    return reply


def b2(request: Request, _: Forward) -> Reply | None:
    """GetObjectTagging succeeds, and returns no tags."""
    if names := UNSUPPORTED_HEADERS & request.headers.keys():
        return error(400, "InvalidArgument", f"Unsupported header '{min(names)}' received")
    changes_tags = "tagging" in request.query and request.method != "GET"
    if changes_tags or {"if-match", "if-none-match"} & request.headers.keys():
        return error(501, "NotImplemented")
    return None


class R2:
    """All parts but the last have one size, and the last is not larger."""

    def __init__(self) -> None:
        self.rejected_keys: set[str] = set()
        self._sizes: dict[str, dict[int, int]] = {}

    def __call__(self, request: Request, _: Forward) -> Reply | None:
        if names := UNSUPPORTED_HEADERS & request.headers.keys():
            return error(501, "NotImplemented", f"Header '{min(names)}' not implemented")
        if {"tagging", "versions", "versionId", "replication"} & request.query.keys():
            return error(501, "NotImplemented")
        sizes = self._sizes.setdefault(request.query.get("uploadId", ""), {})
        if "partNumber" in request.query:
            sizes[int(request.query["partNumber"])] = len(request.body)
        elif request.method == "POST" and sizes:
            if any(sizes[number] < max(sizes.values()) for number in sorted(sizes)[:-1]):
                self.rejected_keys.add(request.key)
                return error(400, "InvalidPart")
        return None

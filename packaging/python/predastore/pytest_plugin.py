"""Fixtures for pytest. No server starts until a test requests one of them."""

from collections.abc import Iterator

import pytest

from predastore import Server


@pytest.fixture(scope="session")
def s3_server() -> Iterator[Server]:
    """A temporary S3 server. Its AWS variables are set until the session ends."""
    with Server() as server:
        yield server


@pytest.fixture
def s3_bucket(s3_server: Server) -> str:
    """The name of a new, empty bucket on `s3_server`."""
    return s3_server.create_bucket()

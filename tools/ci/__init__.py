"""The test pipeline that scripts/test runs."""

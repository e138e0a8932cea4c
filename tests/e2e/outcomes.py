"""Classifies test failures, and reports the results of one test file to the test runner.

A failure is final unless the test raises SetupFailure or TimingFailure. The runner repeats a file
once, on an idle machine, if every failure in it is of one of these two classes.
"""
import contextlib
import json
import os
import pathlib
import sys
import unittest

EXIT_SKIPPED = 77  # as in tools/ci/verdict.py


class SetupFailure(AssertionError):
    """The test environment failed, for example a package download. Never a fault of the server."""


class TimingFailure(AssertionError):
    """A result was correct but missed a latency or throughput bound."""


class DataLoss(AssertionError):
    """Acknowledged data is missing, unreadable or changed. Never reclassified."""


class Unreadable(DataLoss):
    """A read of acknowledged data failed. Under ThreadSanitizer, a slow server can cause this."""


@contextlib.contextmanager
def timing():
    """Classifies the enclosed assertions as bounds that a busy machine can miss. They do not
    apply under `scripts/test --stalls`."""
    try:
        yield
    except DataLoss:
        raise
    except AssertionError as error:
        if not os.environ.get("TEST_STALLS") or data_losses(error):
            raise TimingFailure(str(error)) from error


@contextlib.contextmanager
def setup(what):
    """Classifies any failure of the enclosed block as a failure of the test environment."""
    try:
        yield
    except (DataLoss, unittest.SkipTest):
        raise
    except Exception as error:
        raise SetupFailure(f"failed to {what}: {error}") from error


def data_losses(error):
    """Includes data loss that was being reported when the failure was raised."""
    if error is None:
        return []
    return ([error] if isinstance(error, DataLoss) else []) + data_losses(error.__context__)


def is_retryable(error):
    return isinstance(error, (SetupFailure, TimingFailure)) and not data_losses(error)


class ClassifyingResult(unittest.TextTestResult):
    retryable_failures = 0
    lost_data = False

    def classify(self, error):
        self.retryable_failures += is_retryable(error)
        self.lost_data |= any(not isinstance(each, Unreadable) for each in data_losses(error))

    def addFailure(self, test, err):
        super().addFailure(test, err)
        self.classify(err[1])

    def addError(self, test, err):
        super().addError(test, err)
        self.classify(err[1])

    def addSubTest(self, test, subtest, err):
        super().addSubTest(test, subtest, err)
        self.classify(err and err[1])


def runner():
    return unittest.TextTestRunner(verbosity=2, resultclass=ClassifyingResult)


def report(result):
    """Writes the result to $PREDASTORE_TEST_REPORT, if that is set, and returns the exit code."""
    failures = len(result.failures) + len(result.errors) + len(result.unexpectedSuccesses)
    skipped_tests = sum(isinstance(test, unittest.TestCase) for test, _ in result.skipped)
    executed = max(result.testsRun - skipped_tests, 0)
    if path := os.environ.get("PREDASTORE_TEST_REPORT"):
        pathlib.Path(path).parent.mkdir(exist_ok=True)
        pathlib.Path(path).write_text(json.dumps({
            "executed": executed,
            "retryable": 0 < failures == result.retryable_failures,
            "lost_data": result.lost_data,
            "skipped": {test.id().replace("__main__.", ""): why for test, why in result.skipped},
        }))
    return 1 if failures else 0 if executed else EXIT_SKIPPED


def main():
    sys.exit(report(unittest.main(testRunner=runner(), exit=False).result))

#!/usr/bin/env python3
"""Notification rules are validated, stored and returned. test_notification_events.py has events."""

from support import OperationTest, main

# isort: split
from notification_lab import Receiver, add_target, arn_of, rule


class BucketNotification(OperationTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.receiver = Receiver()
        cls.addClassCleanup(cls.receiver.close)
        cls.arn = add_target(cls.cluster.query, "hook", cls.receiver.url)
        cls.addClassCleanup(cls.cluster.query, "target", "rm", "hook", "--force")

    def configure(self, configuration, **options):
        self.s3.put_bucket_notification_configuration(
            Bucket=self.name, NotificationConfiguration=configuration, **options
        )

    def stored(self):
        found = self.clients[2].get_bucket_notification_configuration(Bucket=self.name)
        del found["ResponseMetadata"]
        return found

    def test_rules_are_returned_and_removed(self):
        self.assertEqual(self.stored(), {})
        topic = {"TopicArn": self.arn.replace("sqs", "sns")}
        function = {"LambdaFunctionArn": "arn:aws:lambda:eu-west-1:111122223333:function:hook"}
        configuration = {
            "QueueConfigurations": [{"Id": "<ü>", **rule(self.arn, prefix="a+%3D", suffix="&")}],
            "TopicConfigurations": [{"Id": "t", "Events": ["s3:ObjectTagging:*"], **topic}],
            "LambdaFunctionConfigurations": [
                {"Id": "f", "Events": ["s3:ObjectAcl:Put"], **function}
            ],
        }
        self.configure(configuration)
        self.assertEqual(self.stored(), configuration)
        self.configure({})
        self.assertEqual(self.stored(), {})

    def test_invalid_rules_change_nothing(self):
        self.configure({"QueueConfigurations": [rule(self.arn)]})
        before = self.stored()
        self.assertTrue(before["QueueConfigurations"][0]["Id"])
        for text, *rules in (
            ("Unable to validate", rule(self.arn, prefix="a"), rule(arn_of("none"), prefix="b")),
            ("Unable to validate", rule("arn:minio:sqs::hook:kafka")),
            ("could not be parsed", rule("hook")),
            ("not supported", rule(self.arn, ["s3:ObjectMoved:*"])),
            ("ambiguously", rule(self.arn, prefix="a"), rule(self.arn, suffix="b")),
        ):
            error = self.refused(
                "InvalidArgument",
                self.configure,
                {"QueueConfigurations": rules},
                SkipDestinationValidation=True,
            )
            self.assertIn(text, error["Error"]["Message"])
        silent = rule(self.arn, ["s3:Replication:*"])
        self.refused("NotImplemented", self.configure, {"QueueConfigurations": [silent]})
        self.refused("NotImplemented", self.configure, {"EventBridgeConfiguration": {}})
        self.assertEqual(self.stored(), before)

    def test_a_new_bucket_of_the_same_name_has_no_rules(self):
        self.configure({"QueueConfigurations": [rule(self.arn)]})
        self.s3.delete_bucket(Bucket=self.name)
        self.refused("NoSuchBucket", self.stored)
        self.refused("NoSuchBucket", self.configure, {})
        self.s3.create_bucket(Bucket=self.name)
        self.assertEqual(self.stored(), {})


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""Small shards are rebuilt in batches, and `heal lost` names every object beyond repair."""
import json
import shutil

import botocore.exceptions

import harness
from harness import KIB, Ledger, Pattern
from joined_cluster import JoinedClusterTest
from shard_damage import damage_shard

OBJECTS = 120


class LostObjects(JoinedClusterTest):
    cluster_options = {"nodes": 3, "rs": "2+1"}

    def heal(self, *words):
        return self.cluster.run("heal", *words, "--dir", self.cluster.dir).stdout

    def lost(self):
        objects = json.loads(self.heal("lost", "--output", "json"))["objects"]
        return [(each["bucket"], each["key"], each["state"]) for each in objects]

    def wipe(self, *numbers):
        for number in numbers:
            self.cluster.kill(number)
            for path in (self.cluster.dir / f"n{number}" / "data" / "drives").iterdir():
                shutil.rmtree(path)
                path.mkdir()
        for number in numbers:
            self.cluster.start(number)

    def test_one_wiped_node_loses_nothing_and_the_losses_of_two_are_named(self):
        bucket, ledger = self.bucket("reports"), Ledger()
        keys = [f"año 2026/{i:03}" for i in range(OBJECTS - 1)] + ["tab\tin key"]
        for i, key in enumerate(keys):
            ledger.put(self.s3, bucket, key, Pattern(i, 65 * KIB))
        self.s3.put_object(Bucket=bucket, Key="empty", Body=b"")
        self.cluster.wait_healthy()
        self.wipe(3)
        self.cluster.wait_for_repair(OBJECTS)
        self.cluster.wait_healthy()
        self.assertEqual(self.lost(), [])
        self.assertIn("no lost objects", self.heal("lost"))
        self.cluster.kill(2)
        ledger.verify(self.cluster.boto3(3), "from the rebuilt shards")
        harness.wait_for("a warning", lambda: "not final" in self.heal("lost"), 120)
        self.cluster.start(2)

        self.heal("pause")
        self.wipe(2)
        self.wipe(3)
        self.heal("resume")
        self.cluster.wait_for_report("heal status", chunks_unrepairable=OBJECTS)
        self.cluster.wait_for_problem("drives/0 of node n2", code="data_damaged")
        expected = [(bucket, key, "lost") for key in keys]
        harness.wait_for("all losses are named", lambda: self.lost() == expected, 120)
        self.assertIn(f"{bucket}/{keys[110]}", self.heal("lost"))
        self.cluster.expect_log("found an object that is damaged beyond repair", count=OBJECTS)
        self.cluster.expect_log(keys[110])


class LostPart(JoinedClusterTest):
    cluster_options = {"nodes": 3, "rs": "2+1"}

    def output(self, *words):
        return self.cluster.run(*words, "--dir", self.cluster.dir).stdout

    def test_the_part_is_named_and_gets_no_time_from_the_rate_of_another_repair(self):
        bucket = self.bucket("parts")
        lost, repaired = Pattern(1, 128 * KIB).bytes(), Pattern(2, 128 * KIB).bytes()
        self.s3.put_object(Bucket=bucket, Key="repaired", Body=repaired)
        upload = {"Bucket": bucket, "Key": "lost"}
        upload["UploadId"] = self.s3.create_multipart_upload(**upload)["UploadId"]
        etag = self.s3.upload_part(PartNumber=3, Body=lost, **upload)["ETag"]
        self.s3.complete_multipart_upload(
            MultipartUpload={"Parts": [{"PartNumber": 3, "ETag": etag}]}, **upload)
        self.cluster.wait_healthy()
        for data in (lost[100:164], lost[-64:]):
            damage_shard(self.cluster.dir, data)
        self.cluster.run_admin("scrub", "start", "--wait")
        # The count of repairs restarts when the queue empties, which the lost chunk now prevents.
        self.cluster.wait_for_report("heal status", chunks_unrepairable=1)
        damage_shard(self.cluster.dir, repaired[100:164])
        self.assertEqual(self.s3.get_object(Bucket=bucket, Key="repaired")["Body"].read(), repaired)
        # A scrub that outlasted the acknowledgement would report the loss again.
        self.cluster.run_admin("scrub", "start", "--wait")

        status = self.cluster.wait_for_report("heal status", lambda heal: heal["chunks_done"] > 0,
                                              chunks_unrepairable=1, state="waiting")
        self.assertNotIn("seconds_left", status)
        [chunk] = status["damaged"]
        self.assertEqual((chunk["part"], chunk["chunk_in_part"]), (3, 0))
        for text in ("chunk 0 of part 3", "0 waiting, 1 beyond repair"):
            harness.wait_for(text, lambda: self.output("heal", "status"),
                             until=lambda shown, text=text: text in shown)
        self.assertIn("0 (part 3)", self.output("bucket", "placement", bucket, "lost"))
        harness.wait_for("the loss is acknowledged", lambda: self.cluster.run_admin(
            "heal", "acknowledge").returncode == 0)
        self.cluster.wait_for_report("heal status", chunks_left=0, bytes_left=0)
        self.assertIn("0 chunks, 0 B; 0 waiting\n", self.output("heal", "status"))


class LostUpload(JoinedClusterTest):
    cluster_options = {"nodes": 3, "rs": "2+1"}

    def test_a_lost_part_does_not_replace_the_object_until_it_is_sent_again(self):
        name = {"Bucket": self.bucket("uploads"), "Key": "key"}
        self.s3.put_object(Body=b"earlier", **name)
        upload = name | {"UploadId": self.s3.create_multipart_upload(**name)["UploadId"]}
        body = Pattern(1, 128 * KIB).bytes()
        etag = self.s3.upload_part(PartNumber=3, Body=body, **upload)["ETag"]
        parts = {"Parts": [{"PartNumber": 3, "ETag": etag}]}
        self.cluster.wait_healthy()
        for data in (body[100:164], body[-64:]):
            damage_shard(self.cluster.dir, data)
        self.cluster.run("scrub", "start", "--dir", self.cluster.dir)
        self.cluster.wait_for_report("heal status", chunks_unrepairable=1)

        with self.assertRaisesRegex(botocore.exceptions.ClientError, "Part 3 is reported"):
            self.s3.complete_multipart_upload(MultipartUpload=parts, **upload)
        self.assertEqual(self.s3.get_object(**name)["Body"].read(), b"earlier")
        self.s3.upload_part(PartNumber=3, Body=body, **upload)
        self.s3.complete_multipart_upload(MultipartUpload=parts, **upload)
        self.assertEqual(self.s3.get_object(**name)["Body"].read(), body)


if __name__ == "__main__":
    harness.main()

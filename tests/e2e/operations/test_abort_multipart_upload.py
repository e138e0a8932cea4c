#!/usr/bin/env python3
import contextlib

from support import MIB, OperationTest, harness, main, wait_for


class AbortMultipartUpload(OperationTest):
    def test_the_upload_is_gone_and_nothing_came_of_it(self):
        upload_id, parts, _ = self.upload((5 * MIB, 3), complete=False)
        answer = self.clients[1].abort_multipart_upload(Bucket=self.name, Key="k", UploadId=upload_id)
        self.assertEqual(self.status(answer), 204)
        for call in (lambda: self.clients[2].list_parts(Bucket=self.name, Key="k", UploadId=upload_id),
                     lambda: self.clients[2].upload_part(Bucket=self.name, Key="k", UploadId=upload_id, PartNumber=1, Body=b"x"),
                     lambda: self.clients[2].complete_multipart_upload(Bucket=self.name, Key="k", UploadId=upload_id, MultipartUpload={"Parts": parts}),
                     lambda: self.clients[2].abort_multipart_upload(Bucket=self.name, Key="k", UploadId=upload_id)):
            self.refused("NoSuchUpload", call)
        self.absent()
        self.assertNotIn("Uploads", self.s3.list_multipart_uploads(Bucket=self.name))

    def test_one_that_was_completed_stays(self):
        upload_id, _, whole = self.upload((3,))
        self.refused("NoSuchUpload", self.s3.abort_multipart_upload, Bucket=self.name, Key="k", UploadId=upload_id)
        self.assertEqual(self.body(), whole)

    def test_with_a_condition_it_is_rejected_and_the_upload_stays(self):
        upload = {"Bucket": self.name, "Key": "k", "UploadId": self.upload((3,), complete=False)[0]}

        def add_condition(request, **_):  # Older versions of botocore lack the parameter.
            request.headers["x-amz-if-match-initiated-time"] = "Thu, 01 Jan 1970 00:00:00 GMT"

        event = "before-sign.s3.AbortMultipartUpload"
        self.s3.meta.events.register(event, add_condition)
        try:
            self.refused("NotImplemented", self.s3.abort_multipart_upload, **upload)
        finally:
            self.s3.meta.events.unregister(event, add_condition)
        self.assertEqual(len(self.s3.list_parts(**upload)["Parts"]), 1)

    def test_its_space_comes_back(self):  # but for the files that are still written to
        def shard_bytes():
            total = 0
            for path in harness.find_files(self.cluster.dir):
                with contextlib.suppress(FileNotFoundError):  # Compaction deletes files meanwhile.
                    if "shard" in str(path):
                        total += path.stat().st_blocks * 512
            return total
        before = shard_bytes()
        upload_id, _, whole = self.upload((40 * MIB,) * 4, complete=False)
        self.assertGreater(shard_bytes(), before + len(whole))  # with parity
        self.s3.abort_multipart_upload(Bucket=self.name, Key="k", UploadId=upload_id)
        wait_for("the space of an aborted upload is free again", lambda: shard_bytes() < before + len(whole) // 2, 120)


if __name__ == "__main__":
    main()

"""The test of the recipes for the AWS SDKs, whose pages have the same sections and output."""

import re
import ssl
import urllib.parse
import urllib.request

import recipes


class SdkTest(recipes.RecipeTest):
    def check_program(self, language: str) -> None:
        self.follow("Set up")
        output = self.follow("Check")
        content = f"Hello from {language}".encode()
        self.assertEqual(self.s3.get_object(Bucket="app", Key="hello.txt")["Body"].read(), content)

        link = re.search(r"(?m)^link: (\S+)$", output)[1]
        self.assertEqual(self.download(link), content)
        query = urllib.parse.parse_qs(urllib.parse.urlsplit(link).query)
        self.assertEqual(query["X-Amz-Expires"], ["600"])

    def download(self, link: str) -> bytes:
        """Fetches a presigned URL without any further header, as a browser does."""
        self.assertTrue(link.startswith(f"{self.endpoint()}/"), link)
        https = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.ca))
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), https)
        with opener.open(link, timeout=60) as response:
            return response.read()

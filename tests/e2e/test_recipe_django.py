#!/usr/bin/env python3
"""The recipe for django-storages, in a new Django project."""

import re

import harness
import python_packages
import sdk_recipes

PACKAGES = ("django==6.1.4", "django-storages[s3]==1.14.6", "boto3==1.45.16")


class Django(sdk_recipes.SdkTest):
    page = "applications/django.md"
    programs = (python_packages.install("django", *PACKAGES),)

    def test_uploads_of_one_name_are_kept_apart_and_shared(self) -> None:
        self.app.run("django-admin startproject mysite .")
        self.follow("Set up")
        for _ in range(2):
            link = re.search(r"(?m)^link: (\S+)$", self.follow("Check"))[1]
            self.assertEqual(self.download(link), b"Hello from Django")
            self.assertIn("X-Amz-Expires=3600&", link)
        self.assertEqual(len(self.object_keys("uploads")), 2)


if __name__ == "__main__":
    harness.main()

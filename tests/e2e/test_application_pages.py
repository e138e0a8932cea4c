#!/usr/bin/env python3
"""The list of recipes, and Predastore's part of the recipes whose application no test runs."""

import re

import harness
import manual
import recipes

UNTESTED = "**No test runs this recipe"
PAGES = sorted({path.stem for path in (manual.DOCS / "applications").glob("*.md")} - {"README"})


def is_tested(name: str) -> bool:
    return (harness.ROOT / f"tests/e2e/test_recipe_{name}.py").exists()


class ApplicationPages(recipes.RecipeTest):
    def test_each_page_says_whether_it_is_tested_and_the_others_create_limited_keys(self) -> None:
        for name in PAGES:
            page = f"applications/{name}.md"
            with self.subTest(page):
                title = "Tested recipes" if is_tested(name) else "Recipes without a test"
                self.assertIn(f"]({name}.md)", manual.section("applications/README.md", title))
                self.assertEqual(UNTESTED not in manual.section(page), is_tested(name))
                if not is_tested(name):
                    self.follow_operator(page)

    def follow_operator(self, page: str) -> None:
        keys_before = len(self.keys)
        for step in manual.steps(page):
            if step.commands.startswith("predastore "):
                self.perform(step)
        (key,) = self.keys[keys_before:]
        bucket = re.search(r"bucket create (\S+)", manual.section(page))[1]
        s3 = self.client(*key)
        s3.put_object(Bucket=bucket, Key="check", Body=b"stored")
        self.assertEqual(s3.get_object(Bucket=bucket, Key="check")["Body"].read(), b"stored")


if __name__ == "__main__":
    harness.main()

"""MkDocs hooks that let the same Markdown serve the repository and the site."""
import os
import pathlib
import re
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
INTERNALS = "internals/README.md"
RELATIVE_LINK = re.compile(r"\[([^\]]+)\]\(([^):#]+)(#[^)]*)?\)")
# What changes in the pages when a release has been published.
DOWNLOAD = "Download the files of a [release]({downloads})."
PUBLISHED = {
    "guides/install.md": {"No download has been published yet.": DOWNLOAD},
    **{f"guides/{setup}.md": {"No download has been published yet.": DOWNLOAD}
       for setup in ("one_server", "home_server", "three_machines")},
    "guides/limits.md": {" No download has been published yet.": ""},
    "guides/containers.md": {
        "No public image exists yet. Load one": "Pull `{image}:{version}`, or load the image",
        "localhost/predastore": "{image}"},
    "guides/minio_cluster.md": {"localhost/predastore": "{image}"},
    "guides/kubernetes.md": {
        "[Build the image](containers.md#build-the-image), and push it as":
            "Check that the cluster can pull",
        "REGISTRY/predastore": "{image}",
        "store packaging/helm/predastore": "store {chart}",
        "values packaging/helm/predastore": "values {chart}"},
    "guides/test_server.md": {
        "Nothing is published yet:": f"{DOWNLOAD} In a clone,",
        "build/predastore-*.whl": "predastore-*.whl",
        "REGISTRY/predastore": "{image}:{version}"},
}


def with_published_names(markdown: str, page: str) -> str:
    downloads = os.environ.get("PREDASTORE_DOWNLOAD_URL")
    image = os.environ.get("PREDASTORE_IMAGE", "").lower()
    version, = re.findall(r"predastore VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())
    chart = f"oci://{image.rpartition('/')[0]}/charts/predastore --version {version}"
    for text, template in PUBLISHED.get(page, {}).items():
        if text not in markdown:
            raise ValueError(f'{page} lacks "{text}". Update PUBLISHED in tools/site/hooks.py.')
        if downloads and image:
            markdown = markdown.replace(text, template.format(
                downloads=downloads, image=image, version=version, chart=chart))
    return markdown


def menu_of(index: str) -> list[object]:
    """Headings become sections. Rows and items that start with a link become pages."""
    menu: list[object] = [{"Overview": index}]
    for section in re.split(r"(?m)^## ", (DOCS / index).read_text())[1:]:
        links = re.findall(r"(?m)^[|-] \[([^\]]+)\]\(([^)]+\.md)\)", section)
        pages = [{title: os.path.normpath(pathlib.Path(index).parent / path)}
                 for title, path in links]
        if pages:
            menu.append({section.splitlines()[0]: pages})
    return menu


def on_config(config: dict[str, object]) -> None:
    commands = [{page.stem: str(page.relative_to(DOCS))}
                for page in sorted((DOCS / "reference/commands").glob("*.md"))]
    config["nav"] = [*menu_of("README.md"), {"Applications": menu_of("applications/README.md")},
                     {"All commands": commands}, {"Internals": menu_of(INTERNALS)}]


def on_page_markdown(markdown: str, **context: Any) -> str:
    """Redirects the links to files that are not part of the site."""
    directory = pathlib.Path(context["page"].file.abs_src_path).parent
    sources = os.environ.get("PREDASTORE_SOURCE_URL")

    def redirect(link: re.Match[str]) -> str:
        target = (directory / link[2]).resolve()
        if target.is_relative_to(DOCS) or not target.exists():
            return link[0]
        if not sources:
            return link[1]
        return f"[{link[1]}]({sources}/{target.relative_to(ROOT)}{link[3] or ''})"

    return RELATIVE_LINK.sub(redirect, with_published_names(markdown, context["page"].file.src_uri))


def on_post_page(output: str, **_context: Any) -> str:
    """The theme would break keys and variables in tables in the middle of a word."""
    style = "<style>.md-typeset td code { word-break: normal }</style>"
    return output.replace("</head>", f"{style}</head>", 1)

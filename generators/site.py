"""MkDocs hook that adapts the pages, which are written for GitHub, to the site."""

import re
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files

_CHANGELOG = "CHANGELOG.md"
_TAGGED_FENCE = re.compile(r"^( *```\w+) [\w-]+$", re.MULTILINE)
_SOURCE_LINK = re.compile(
    r"\[([^\]]+)\]\((?:\.\./)+((?:agents|bench|charts|deploy|e2e|tests)/[^)#]*|[^)]+\.yaml)[^)]*\)"
)


def on_files(files: Files, config: MkDocsConfig) -> Files:
    """Add the changelog, which is outside docs/, as a page."""
    text = (Path(config.docs_dir).parent / _CHANGELOG).read_text(encoding="utf-8")
    files.append(File.generated(config, _CHANGELOG, content=text.replace("](docs/", "](")))
    return files


def on_page_markdown(markdown: str, **_: object) -> str:
    """Remove test tags from code fences, link to the changelog's page, and show source links as repository paths."""
    markdown = _TAGGED_FENCE.sub(r"\1", markdown).replace(f"../{_CHANGELOG}", _CHANGELOG)
    return _SOURCE_LINK.sub(r"\1 (`\2`)", markdown)

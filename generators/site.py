"""MkDocs hook that adapts the pages, which are written for GitHub, to the site."""

import re

_TAGGED_FENCE = re.compile(r"^( *```\w+) [\w-]+$", re.MULTILINE)
_SOURCE_LINK = re.compile(
    r"\[([^\]]+)\]\((?:\.\./)+((?:agents|bench|charts|deploy|e2e|tests)/[^)#]*|[^)]+\.yaml)[^)]*\)"
)


def on_page_markdown(markdown: str, **_: object) -> str:
    """Remove test tags from code fences, and show links to source files as repository paths."""
    return _SOURCE_LINK.sub(r"\1 (`\2`)", _TAGGED_FENCE.sub(r"\1", markdown))

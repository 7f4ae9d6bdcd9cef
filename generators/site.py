"""MkDocs hook that adapts the pages, which are written for GitHub, to the site, and redirects old addresses."""

import json
import re
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File
from mkdocs.structure.pages import Page

from incident_commander._cli.commands.docs import read_moves

_TAGGED_FENCE = re.compile(r"^( *```\w+) [\w-]+$", re.MULTILINE)
_SOURCE_LINK = re.compile(
    r"\[([^\]]+)\]\((?:\.\./)+((?:agents|bench|charts|deploy|e2e|tests)/[^)#]*|[^)]+\.yaml)[^)]*\)"
)
# A server never sees the anchor, so only a script can redirect it.
_SCRIPT = """<script>{
const moves = new Map(%s);
const url = moves.get(location.hash.slice(1)) ?? moves.get("")?.concat(location.hash);
if (url) location.replace(url);
}</script>"""


def on_page_markdown(markdown: str, **_: object) -> str:
    """Remove test tags from code fences, and show links to source files as repository paths."""
    return _SOURCE_LINK.sub(r"\1 (`\2`)", _TAGGED_FENCE.sub(r"\1", markdown))


def on_post_page(output: str, page: Page, config: MkDocsConfig) -> str:
    """Redirect the headings that have left a page."""
    urls = _find_redirects(page.file.src_uri.removesuffix(".md"), config)
    return output.replace("</head>", f"{_render_script(urls)}</head>", 1) if urls else output


def on_post_build(config: MkDocsConfig) -> None:
    """Write a redirect at the address of each removed page."""
    for name in [name for name, moves in read_moves().items() if "" in moves]:
        urls, path = _find_redirects(name, config), Path(_locate(name, config).abs_dest_path)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(
            f'<!doctype html><title>Moved</title>{_render_script(urls)}<a href="{urls[""]}">This page has moved.</a>'
        )


def _find_redirects(name: str, config: MkDocsConfig) -> dict[str, str]:
    return {
        old: f"{_locate(page, config).url_relative_to(_locate(name, config))}#{anchor}".removesuffix("#")
        for old, (page, anchor) in read_moves().get(name, {}).items()
    }


def _locate(name: str, config: MkDocsConfig) -> File:
    return File(f"{name}.md", config.docs_dir, config.site_dir, config.use_directory_urls)


def _render_script(urls: dict[str, str]) -> str:
    return _SCRIPT % json.dumps(list(urls.items()))

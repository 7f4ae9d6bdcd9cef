"""What the documentation says to paste is what the tools accept, and what it names is there."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).resolve().parents[3]
DOCS = sorted([*ROOT.glob("docs/**/*.md"), *ROOT.glob("*.md"), *ROOT.glob("charts/*/README.md")])
_BLOCK = re.compile(r"^```yaml ?(?P<kind>\w*)\n(?P<text>.*?)^```$", re.MULTILINE | re.DOTALL)
_LINK = re.compile(r"\]\((?!https?://)(?P<path>[^)#]*)#?(?P<heading>[^)]*)\)")
_CODE_SPAN = re.compile(r"`[^`\n]+`")
_HEADING = re.compile(r"^#+ (.*)$", re.MULTILINE)
_FENCED = re.compile(r"^ *```.*?^ *```$", re.MULTILINE | re.DOTALL)
_NAMED = re.compile(r"`((?:[\w.-]+/)+[\w.-]*)`")
_TO_FILL_IN = re.compile(r"[^/]*(?:NAME|CHAPTER).*")
_ABOVE = (ROOT, ROOT / "charts" / "incident-commander")
"""Files are named from here."""


def blocks(kind: str | None = None) -> Iterator[tuple[Path, str]]:
    for page in DOCS:
        for found in _BLOCK.finditer(page.read_text()):
            if kind in (None, found["kind"]):
                yield page, found["text"]


def test_every_yaml_block_is_yaml() -> None:
    for page, text in blocks():
        assert list(yaml.safe_load_all(text)), page


def headings(page: Path) -> set[str]:
    """As GitHub makes links to them."""
    return {re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-") for title in _HEADING.findall(page.read_text())}


@pytest.mark.parametrize("page", DOCS, ids=lambda page: str(page.relative_to(ROOT)))
def test_every_link_leads_somewhere(page: Path) -> None:
    for link in _LINK.finditer(_CODE_SPAN.sub("code", page.read_text())):
        target = page.parent / link["path"] if link["path"] else page
        assert target.exists(), link[0]
        assert not link["heading"] or link["heading"] in headings(target), link[0]


@pytest.mark.parametrize("page", DOCS, ids=lambda page: str(page.relative_to(ROOT)))
def test_every_file_that_is_named_is_there(page: Path) -> None:
    named = [_TO_FILL_IN.sub("", name) for name in _NAMED.findall(_FENCED.sub("", page.read_text()))]
    made = ("out/",)  # by commands, not by the checkout
    ours = [name for name in named if any((above / name.partition("/")[0]).is_dir() for above in _ABOVE)]
    assert not [
        name for name in ours if not name.startswith(made) and not any((above / name).exists() for above in _ABOVE)
    ]

"""Old addresses of the manual lead to pages and headings that exist."""

from types import SimpleNamespace

import pytest

from generators import site
from incident_commander._cli.commands.docs import find_pages, read_moves
from tests.unit.docs.test_pages import headings


@pytest.fixture
def config(tmp_path):
    return SimpleNamespace(docs_dir="docs", site_dir=str(tmp_path), use_directory_urls=True)


def test_every_redirect_leads_from_an_unused_address_to_an_existing_one():
    anchors = {name: {"", *headings(path)} for name, path in find_pages().items()}
    for old, moves in read_moves().items():
        assert old in anchors or "" in moves, old
        assert not moves.keys() & anchors.get(old, set()), old
        assert [(page, anchor) for page, anchor in moves.values() if anchor not in anchors[page]] == []


def test_the_site_has_a_redirect_in_place_of_a_removed_page(config, tmp_path):
    site.on_post_build(config)
    assert 'href="../reference/api/"' in (tmp_path / "api/index.html").read_text()
    assert '["retention", "../reference/retention/' in (tmp_path / "operations/index.html").read_text()
    assert not (tmp_path / "troubleshooting").exists()


def test_a_remaining_page_redirects_only_the_headings_that_left_it(config):
    page = SimpleNamespace(file=SimpleNamespace(src_uri="troubleshooting.md"))
    html = site.on_post_page("<head></head>", page, config)
    assert '["guards", "../reference/reasons/#guards"]' in html
    assert '["", ' not in html

"""One structure, however it is written."""

import pytest

from incident_commander._facts.text.documents import iter_values, parse_document


@pytest.mark.parametrize(
    "text",
    [
        "clients:\n  orders:\n    url: http://orders:80\n    port: 80\n",
        '{"clients": {"orders": {"url": "http://orders:80", "port": 80}}}',
        '# by hand\n[clients.orders]\nurl = "http://orders:80"\nport = 80\n',
        "[clients.orders]\nurl = http://orders:80\nport: 80\n",
        "clients.orders.url=http://orders:80\nclients.orders.port = 80\n",
        "base=http://orders\nclients.orders.url=${base}:80\nclients.orders.port = 80\n",
    ],
    ids=["yaml", "json", "toml", "ini", "properties", "references"],
)
def test_a_value_stands_below_its_path(text: str) -> None:
    found = dict(iter_values(parse_document(text)))
    assert (found["clients.orders.url"], found["clients.orders.port"]) == ("http://orders:80", "80")


def test_properties_with_numbers_are_lists() -> None:
    assert parse_document("routes[0].uri=a\nroutes[1].uri=b\n") == {"routes": {0: {"uri": "a"}, 1: {"uri": "b"}}}


@pytest.mark.parametrize(
    "text", ["a: &a [x]\nb: *a\n", "server {\n  listen 80;\n}\n", "", "just words", "a: [", "x" * 500_000]
)
def test_what_is_no_such_file_says_nothing(text: str) -> None:
    assert parse_document(text) is None

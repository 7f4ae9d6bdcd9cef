"""A post-mortem is found by the terms that it shares with what programs say."""

from datetime import UTC, datetime
from hashlib import sha256

import pytest
from hypothesis import given
from hypothesis import strategies as st

from incident_commander._facts.text.search.terms import build_search_query, extract_terms
from incident_commander._facts.text.search.texts import find_similar_texts
from incident_commander.api.pattern import Pattern

DISK = "The volume of PostgreSQL had no space left, since nobody deleted the old backups"
TLS = "The certificate of the payment provider expired at midnight and all orders failed"


def written(*texts: str) -> list[Pattern]:
    then = datetime(2025, 1, 1, tzinfo=UTC)
    return [Pattern(uid=text[:9], namespace="", name="x", began=then, says=text) for text in texts]


def test_rare_terms_find_it_and_are_told() -> None:
    [found] = find_similar_texts("PANIC: could not write: No space left on device", written(DISK, TLS))
    assert found.pattern.says == DISK
    assert found.common == ["space", "left"]


@pytest.mark.parametrize("text", ["", "the and of with that", "dial tcp 10.0.0.7:443: i/o timeout"])
def test_what_has_nothing_in_common_finds_nothing(text: str) -> None:
    assert not [*find_similar_texts(text, written(DISK, TLS))]


def test_nothing_is_found_among_nothing() -> None:
    assert not [*find_similar_texts("no space left", [])]
    assert not [*find_similar_texts("no space left", written(""))]


def test_terms_are_words_of_people_and_of_programs() -> None:
    assert extract_terms(
        "KubePodCrashLooping: the HTTPServer answered 503 at 1716238482, zu spät für Aufträge 重启"
    ) == (["kube", "pod", "crash", "looping", "http", "server", "answered", "spät", "für", "aufträge", "重启"])
    assert extract_terms("Pods of web-https lost their address") == extract_terms("a pod: web-https lost that address")


def test_a_service_is_asked_for_words_as_older_versions_wrote_them_too() -> None:
    assert build_search_query("Pods and a pod find no nodes") == "pod find node pods nodes"


SAFE = "bcdfghjklmnpqrstvwxz2456789"
NAME = st.builds("web-{}-{}".format, st.text(SAFE, min_size=6, max_size=10), st.text(SAFE, min_size=5, max_size=5))
MADE_UP = st.one_of(
    NAME,
    st.text(SAFE, min_size=5, max_size=5).filter(lambda end: end not in WORDS).map("web-{}".format),
    st.uuids(version=4).map("web {}".format),
    st.integers().map(lambda seed: f"web {sha256(str(seed).encode()).hexdigest()}"),
    st.integers(0).map("web {}".format),
)
WORDS = {"btrfs", "dhcpd", "httpd", "https", "mqtts", "mssql", "pgsql", "smtps", "tmpfs"}


@given(MADE_UP)
def test_what_is_made_up_for_one_object_or_request_is_no_term(made_up: str) -> None:
    assert extract_terms(f"{made_up} finds no node") == extract_terms("web finds no node")


NO_NODE = "KubePodNotReady: pods find no node, Insufficient cpu. The request for cpu was more than any node has"
HANDFUL = (
    "Autoscaler did not add a node. Pending pods, Insufficient cpu on each node. Its credentials had expired",
    "Taint left behind after maintenance. Unschedulable pods: no node was available, since each had a taint",
    "Throttled CPU made the shop slow. The pods were throttled: their cpu limit was too low",
    "Checkout slow since hashes did not match: 4355a46b19d348dc2f57c046f8ef63d4538ebb93 1 5 7 9",
    "Certificate of the login page expired. People could not log in to the web shop",
    "Search gave no results. The index was deleted by a cron job",
    "Payment provider answered late. Their data centre had an outage",
)


@pytest.mark.parametrize("others", [0, 3, 7, 700])
@pytest.mark.parametrize("name", ["capped-965cfc778-wrkcz", "evil-7c85fb59d9-j2pmh", "titand-595c9d447c-swd8p"])
def test_a_handful_of_texts_is_searched_as_well_as_hundreds(others: int, name: str) -> None:
    past = written(NO_NODE, *(HANDFUL[number % 7] for number in range(others)))
    says = f"pod {name} finds no node: Insufficient cpu on 1 node (requested: 300), more than any node has in all"
    asked = f"KubePodNotReady\nDeployment/{name.split('-')[0]}\nUnschedulableResources\n{says}"
    found = sorted(find_similar_texts(asked, past), key=lambda one: one.share, reverse=True)
    assert found[0].pattern.says == NO_NODE
    assert {one.pattern.says for one in found} <= {NO_NODE, *HANDFUL[:2]}


AGAIN = (
    "Checkout was down for 20 minutes. OrdersFailing rang; the log said: ledger snapshot is stale, refusing to replay",
    "OrdersFailing once more. People could not pay. ledger snapshot is stale, refusing to replay. Ana renewed it",
    "No orders on Sunday: OrdersFailing, and again ledger snapshot is stale, refusing to replay",
)
STALE = (
    "OrdersFailing\nDeployment/checkout\napplication-error\n"
    "FATAL ledger snapshot is stale, refusing to replay: journal segment behind watermark, epoch mismatch\n"
    "checkout keeps crashing: its program ends by itself soon after each start, and says why in its last line\n"
    "StatefulSet/ledger\nConfigMap/checkout-settings"
)


@pytest.mark.parametrize("others", [0, 70])
@pytest.mark.parametrize("times", [1, 2, 3, 10, 50])
def test_what_happened_often_is_found_as_surely_as_what_happened_once(times: int, others: int) -> None:
    past = written(*(AGAIN[number % 3] for number in range(times)), *(HANDFUL[number % 7] for number in range(others)))
    assert {one.pattern.says for one in find_similar_texts(STALE, past)} == {*AGAIN[:times]}
    assert not [*find_similar_texts("dial tcp 10.0.0.7:443: i/o timeout", past)]

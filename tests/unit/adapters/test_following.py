"""A kind is listed once, and watched through whatever ends a watch."""

import json

import pytest

from incident_commander import errors
from incident_commander._adapters.kubernetes import following
from incident_commander._adapters.kubernetes.following import WatchEventType
from incident_commander.api.kinds import CONFIG_MAP, SECRET
from tests.unit.adapters.test_kubernetes_cluster import connect, server  # noqa: F401


def obj(name, version="1"):
    return {"metadata": {"name": name, "resourceVersion": version}}


def page(*names, version="5", **meta):
    return 200, {"items": [obj(name) for name in names], "metadata": {"resourceVersion": version, **meta}}


def events(*found):
    return 200, b"".join(json.dumps({"type": type_, "object": one}).encode() + b"\n" for type_, one in found)


async def told(cluster, count, kind=CONFIG_MAP, **options):
    found = []
    async for what, objects in cluster.follow(kind, **options):
        found.append((what, [one["metadata"]["name"] for one in objects]))
        if len(found) == count:
            return found
    return found


@pytest.fixture(autouse=True)
def _impatient(monkeypatch):
    monkeypatch.setattr(following, "_MIN_BACKOFF_SECONDS", 0.0)


async def test_a_watch_that_ends_goes_on_where_it_was(server, connect):  # noqa: F811
    server.answers = [
        page("a", **{"continue": "more"}),
        page("b"),
        events(("MODIFIED", obj("a", "6")), ("BOOKMARK", obj("", "9"))),
        (503, {}),
        events(("DELETED", obj("b", "10"))),
    ]
    assert await told(connect(), 5) == [
        (WatchEventType.LISTED, ["a"]),
        (WatchEventType.LISTED, ["b"]),
        (WatchEventType.ALL_LISTED, []),
        (WatchEventType.CHANGED, ["a"]),
        (WatchEventType.DELETED, ["b"]),
    ]
    assert [query.get("resourceVersion") for _, _, query, _, _ in server.asked] == [None, None, "5", "9", "9"]


@pytest.mark.parametrize("gone", [(410, {}), events(("ERROR", {"kind": "Status", "code": 410}))])
async def test_what_the_server_forgot_is_listed_again(server, connect, gone):  # noqa: F811
    server.answers = [page("a"), gone, page("b")]
    assert (await told(connect(), 4))[2:] == [(WatchEventType.LISTED, ["b"]), (WatchEventType.ALL_LISTED, [])]


async def test_of_secrets_only_metadata_is_asked_for(server, connect):  # noqa: F811
    server.answers = [page("a"), events(("MODIFIED", obj("a", "6")))]
    await told(connect(), 3, SECRET, metadata_only=True)
    accepted = [headers["Accept"] for _, _, _, headers, _ in server.asked]
    assert accepted == [
        "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1",
        "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1",
    ]


async def test_a_kind_that_may_not_be_listed_is_told(server, connect):  # noqa: F811
    server.answers = [(403, {"kind": "Status", "reason": "Forbidden"})]
    with pytest.raises(errors.Forbidden):
        await told(connect(), 1)


async def test_a_custom_resource_is_found_by_its_name(server, connect):  # noqa: F811
    served = {"name": "certificates", "kind": "Certificate", "namespaced": True}
    server.answers = [
        (200, {"preferredVersion": {"groupVersion": "cert-manager.io/v1"}}),
        (200, {"resources": [{**served, "name": "certificates/status"}, served]}),
    ]
    kind = await connect().kind_of("certificates.cert-manager.io")
    assert kind.path("shop", "web") == "/apis/cert-manager.io/v1/namespaces/shop/certificates/web"


@pytest.mark.parametrize(
    ("responses", "count"),
    [([], 0), ([(503, {})], 0), ([events(("BOOKMARK", obj("", "9")))], 1)],
    ids=["expired", "unavailable", "bookmark"],
)
async def test_a_watch_that_cannot_resume_makes_no_progress(server, connect, responses, count):  # noqa: F811
    server.answers, calls = [page("a"), *responses, events(("ERROR", {"code": 410})), page("b")], []
    await told(connect(), 4, on_progress=lambda: calls.append(None))
    assert len(calls) == count


@pytest.mark.parametrize("end", [events(), events(("ERROR", {"code": 410}))])
async def test_a_quiet_watch_is_current_until_the_server_ends_it(server, connect, monkeypatch, end):  # noqa: F811
    monkeypatch.setattr(following, "_MIN_RESUMED_SECONDS", 0.0)
    server.answers, calls = [page("a"), end, (410, {}), page("b")], []
    if end[1]:
        del server.answers[2]
    await told(connect(), 4, on_progress=lambda: calls.append(None))
    assert len(calls) == 1

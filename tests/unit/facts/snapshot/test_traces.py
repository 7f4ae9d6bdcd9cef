"""Traces and baseline logs: collection, confinement, redaction and bundles."""

import asyncio
import json
from dataclasses import replace
from datetime import timedelta

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer as Server

from incident_commander._adapters.traces import build_traces
from incident_commander._core.ports import Span
from incident_commander._facts.bundles.recorder import RecordingCluster
from incident_commander._facts.bundles.replay import read_evidence
from incident_commander._facts.bundles.writer import build_record, write_bundle
from incident_commander._facts.collect.gatherer import gather
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._facts.snapshot.spans import confine_spans, format_otlp
from incident_commander.settings import Settings
from tests.unit.agents.diagnosis.builders import NOW, NS, deployment, pod, replica_set
from tests.unit.facts.fakes import FakeClock, FakeCluster

WEB = deployment()
REVISION = replica_set(WEB, "abc")
POD = pod(REVISION, "x")
SPAN = Span("00" * 15 + "01", "00" * 7 + "02", "", "web", "GET /", "server", NOW.timestamp(), 0.5, True, NS)


async def collect(cluster, traces):
    alerted_at = NOW - timedelta(minutes=2)
    return await gather(
        None, cluster=cluster, metrics=None, clock=FakeClock(), namespace=NS, traces=traces, alerted_at=alerted_at
    )


@pytest.fixture
async def tempo(tmp_path):
    trace = format_otlp([SPAN])
    wire = {"traceId": "A" * 21 + "Q==", "spanId": "AAAAAAAAAAI=", "kind": "SPAN_KIND_SERVER"}
    trace["resourceSpans"][0]["scopeSpans"][0]["spans"][0].update(wire, status={"code": "STATUS_CODE_ERROR"})
    responses = {
        "/api/v2/search/tag/resource.service.name/values": {"tagValues": [{"value": "web"}, {"value": "foreign"}]},
        '/api/search{ resource.service.name = "web" }': {"traces": [{"traceID": "1"}, {"traceID": "dead"}]},
        "/api/v2/traces/1": {"trace": trace},
    }

    async def respond(request):
        body = responses.get(request.path + request.query.get("q", ""))
        if "/tag/" in request.path and float(request.query.get("start", "inf")) > NOW.timestamp() - 20 * 60:
            body = {"tagValues": []}  # The service has been silent for 20 minutes.
        return web.json_response(body, status=401 if request.headers["X-Scope-OrgID"] != "a" else 200 if body else 404)

    app = web.Application()
    app.router.add_get("/{path:.*}", respond)
    (tmp_path / "headers").write_text("X-Scope-OrgID: a\n")
    async with Server(app) as server:
        client = build_traces(Settings(tempo_url=str(server.make_url("")), traces_headers_file=tmp_path / "headers"))
        yield client
        await client.close()


class BusyCluster(FakeCluster):
    async def logs(self, *where, previous, tail_lines, limit_bytes, timestamps=False, since=None):
        return f"{since or NOW:%FT%T}.000000000Z served\n" * (3 if since else tail_lines)


async def test_a_bundle_replays_the_live_spans_and_baseline(tempo, tmp_path):
    cluster = RecordingCluster(BusyCluster(WEB, REVISION, POD))
    live = await collect(cluster, tempo)
    assert not [gap for gap in live.gaps if "traces" in gap]
    record = build_record(cluster, None, captured_at=NOW, namespaces=[NS], source="test", spans=live.spans)
    write_bundle(tmp_path / "bundle", record, Redactor())
    for evidence in live, await asyncio.to_thread(read_evidence, tmp_path / "bundle"):
        assert list(evidence.spans) == [SPAN]
        assert [log.times for log in evidence.baseline_logs] == [(NOW.timestamp() - 17 * 60,) * 3]


async def test_a_refused_request_is_a_gap(tempo, tmp_path):
    (tmp_path / "headers").write_text("X-Scope-OrgID: b\n")
    assert any("HTTP 401" in gap for gap in (await collect(FakeCluster(WEB), tempo)).gaps)


@pytest.mark.parametrize(
    ("namespace", "name", "is_kept"),
    [(NS, "", True), ("", "web-abc-x", True), ("other", "web-abc-x", False), ("", "", False), ("", "web-0", False)],
)
def test_spans_need_proof_of_their_namespace(namespace, name, is_kept):
    pods = [POD, pod({**WEB, "kind": "StatefulSet"}, "0")]
    assert bool(confine_spans([replace(SPAN, namespace=namespace, pod=name)], NS, pods)) is is_kept


@pytest.mark.parametrize("name", ["GET /a?x=hunter2", "SELECT 1 WHERE a = 'hunter2'", "redis://app:hunter2@cache"])
def test_span_names_are_redacted(name):
    assert "hunter2" not in confine_spans([replace(SPAN, name=name)], NS, [])[0].name


def test_damaged_trace_files_are_gaps(tmp_path):
    for folder in "objects", "traces":
        (tmp_path / folder).mkdir()
    lines = [json.dumps(format_otlp([span])) for span in (SPAN, replace(SPAN, duration=-1))]
    for name, text in {"lines": "\n".join(lines), "cut": lines[0][:50], "zipkin": "[]"}.items():
        (tmp_path / "traces" / f"{name}.json").write_text(text)
    evidence = read_evidence(tmp_path)
    assert evidence.spans == [SPAN]
    assert sum(gap.startswith("traces/") for gap in evidence.gaps) == 3

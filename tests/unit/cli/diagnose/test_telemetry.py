"""Traces and an alert's series reach the report, both live and through a bundle."""

import asyncio
import json
import time
from dataclasses import replace
from datetime import UTC, datetime
from unittest.mock import AsyncMock
from urllib.parse import quote

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer as Server
from typer.testing import CliRunner

from incident_commander._cli.apps import full_app
from incident_commander._cli.work.session import Connection, Session
from incident_commander._facts.snapshot.spans import format_otlp
from tests.unit.agents.diagnosis.builders import NS
from tests.unit.agents.diagnosis.localise.test_localise import END, build_traced
from tests.unit.facts.fakes import FakeCluster

APPLICATION = build_traced(0, "self time", 1, size=3)


def run(*arguments):
    cluster = FakeCluster(*(obj for objects in APPLICATION.objects.values() for obj in objects))
    session = Session(connect=AsyncMock(return_value=Connection(cluster, NS, AsyncMock())))
    return CliRunner().invoke(full_app(), list(arguments), obj=session, catch_exceptions=False).stdout


async def respond(request):
    now = time.time()
    if request.path.startswith("/api/v1/query"):
        is_pool = {**request.query, **await request.post()}["query"] == f'slots_used{{namespace="{NS}"}}'
        result = [
            {"metric": {"namespace": NS, "client": client}, "values": [[now - age, used] for age in (120, 60, 0)]}
            for client, used in {"export": "12", "web": "3"}.items()
            if is_pool
        ]
        return web.json_response({"status": "success", "data": {"resultType": "matrix", "result": result}})
    alert = {
        "labels": {"alertname": "PoolFull", "namespace": NS, "deployment": "s0"},
        "startsAt": datetime.fromtimestamp(now - 120, UTC).isoformat(),
        "generatorURL": f"/graph?g0.expr={quote('sum(slots_used) > 14')}",
    }
    traces = format_otlp(replace(span, start=span.start + now - END) for span in APPLICATION.spans)
    responses = {
        "/api/v2/alerts": [alert],
        "/api/v3/services": {"services": ["s0"]},
        "/api/v3/traces": {"result": traces},
        "/api/v2/search/tag/resource.service.name/values": {"tagValues": [{"value": "s0"}]},
        "/api/search": {"traces": [{"traceID": "1"}]},
        "/api/v2/traces/1": {"trace": traces},
    }
    return web.json_response(responses.get(request.path, {}))


@pytest.mark.parametrize(
    ("flag", "expected"),
    [
        ("--jaeger-url", f"begins at Deployment/{NS}/s1: self time rose"),
        ("--tempo-url", f"begins at Deployment/{NS}/s1: self time rose"),
        ("--prometheus-url", 'too few samples for a forecast (3 of 15); in slots_used, client="export" has 12 of 15'),
    ],
    ids=["jaeger", "tempo", "prometheus"],
)
async def test_the_report_shows_what_the_source_measured(flag, expected, tmp_path):
    app, bundle = web.Application(), str(tmp_path / "bundle")
    app.router.add_route("*", "/{path:.*}", respond)
    async with Server(app) as server:
        sources = flag, str(server.make_url("")), "--alertmanager-url", str(server.make_url(""))
        await asyncio.to_thread(run, "bundle", "-o", bundle, *sources)
        for arguments in sources, ("bundle", bundle):
            report = await asyncio.to_thread(run, "diagnose", *arguments, "-o", "json")
            assert expected in json.loads(report)["headline"]

"""Loki and Elasticsearch against fakes. `make test-log-store` and `make test-opensearch` run real stores."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest
from aiohttp import test_utils, web

from incident_commander._cli.checks.facts import Facts
from incident_commander._cli.checks.log_store import probe_log_store
from incident_commander._core.ports.log_store import LogQuery, StoredLine
from incident_commander._processes.runtime.log_store import parse_log_store
from incident_commander.api import kinds
from incident_commander.errors import ConfigurationError, Forbidden, LogsUnavailable
from tests.unit.cli.stage import FakeCluster

NOW = datetime(2026, 1, 1, tzinfo=UTC)
QUERY = LogQuery("shop", NOW - timedelta(hours=1), NOW)
POD = {"pod_name": "web-1", "container_name": "app", "labels": {"app": "web"}}
FLUENT_BIT = {"kubernetes": {"namespace_name": "shop", **POD}, "stream": "stderr", "_p": "F", "time": NOW.isoformat()}
VECTOR = {"kubernetes": {"pod_namespace": "shop", **POD}, "source_type": "kubernetes_logs", "file": "/var/log/0.log"}
FILEBEAT = {"kubernetes": {"namespace": "shop", "pod": {"name": "web-1"}, "container": {"name": "app"}}, "ecs": {}}
RESOURCE = {"k8s.namespace.name": "shop", "k8s.pod.name": "web-1", "k8s.container.name": "app"}
RECORDS = [
    (FLUENT_BIT | {"log": "plain", "cluster": "east"}, "plain"),
    (FLUENT_BIT | {"log": '{"level": "error"}', "level": "error", "message": "x"}, '{"level": "error"}'),
    (FLUENT_BIT | {"level": "error", "msg": "café", "host": "db"}, '{"level":"error","msg":"café","host":"db"}'),
    (FLUENT_BIT | {"message": "failed", "error": {"code": 7}}, '{"message":"failed","error":{"code":7}}'),
    (FLUENT_BIT | {"message": "GET /", "status": 500}, '{"message":"GET /","status":500}'),
    (FLUENT_BIT | {"log_processed": {"msg": "failed"}}, '{"msg":"failed"}'),
    (FLUENT_BIT, ""),
    (VECTOR | {"message": "plain", "cluster": "east"}, "plain"),
    (VECTOR | {"message": "failed", "level": "error"}, '{"message":"failed","level":"error"}'),
    (VECTOR | {"message": '{"level": "error"}', "level": "error"}, '{"level": "error"}'),
    (FILEBEAT | {"message": "plain", "log": {"offset": 1}, "host": {"name": "node"}}, "plain"),
    (FILEBEAT | {"message": "x", "log": {"offset": 1, "level": "error"}}, '{"message":"x","log":{"level":"error"}}'),
    ({"resource": RESOURCE, "body": "plain", "severity": {}, "attributes": {"log.iostream": "stdout"}}, "plain"),
    ({"resource": {"attributes": RESOURCE}, "body": {"text": "plain"}}, "plain"),
]
"""Model-written records of each shipper, with the lines that they stand for."""


async def search(options, handler, query=QUERY):
    async with test_utils.RawTestServer(handler) as server:
        return await parse_log_store(f"{{type: {options}, url: '{server.make_url('')}'}}").search(query)


async def test_loki_detects_labels_and_quotes_the_filters():
    queries = []

    async def respond(request):
        assert (request.path, request.headers["X-Scope-OrgID"]) == ("/loki/api/v1/query_range", "team")
        queries.append(request.query["query"])
        values = [[f"{NOW.timestamp():.0f}000000000", text] for text in ("second", "first")]
        stream = {"stream": {"k8s_pod_name": "web-1", "k8s_container_name": "app"}, "values": values}
        return web.json_response({"data": {"result": [stream] if "k8s_namespace_name" in queries[-1] else []}})

    lines = await search("loki, tenant: team, match: cluster=east", respond, replace(QUERY, pod_prefix='a."'))
    assert lines == [StoredLine(NOW, "web-1", "app", text) for text in ("first", "second")]
    assert queries[-1] == r'{cluster="east",k8s_namespace_name="shop"} | k8s_pod_name=~"^a\\.\".*"'


async def test_elasticsearch_drops_hits_of_a_similar_namespace():
    async def respond(request):
        assert request.query["allow_partial_search_results"] == "false"
        origins = [
            {"namespace_name": name, "pod_name": name, "container_name": "app"} for name in ("shop", "shop-admin")
        ]
        hits = [{"sort": [NOW.timestamp() * 1000], "_source": {"kubernetes": o, "log": "hello"}} for o in origins]
        return web.json_response({"hits": {"hits": hits}})

    assert await search("opensearch", respond) == [StoredLine(NOW, "shop", "app", "hello")]


@pytest.mark.parametrize("store", ["loki", "elasticsearch", "victorialogs"])
@pytest.mark.parametrize(("status", "error"), [(200, LogsUnavailable), (403, Forbidden), (500, LogsUnavailable)])
async def test_a_failure_is_never_an_empty_result(store, status, error):
    async def respond(request):
        return web.Response(status=status, text="<html>")

    with pytest.raises(error):
        await search(store, respond)


@pytest.mark.parametrize("text", ["", "type: loki", "{type: loki, url: 'http://localhost', podField: pod}"])
def test_invalid_settings(text):
    with pytest.raises(ConfigurationError):
        parse_log_store(text)


@pytest.mark.parametrize(
    ("body", "verdict"), [('{"_time": "2026-01-01T00:00:00Z", "_msg": "up", "pod": "web"}', "OK"), ("", "WARN")]
)
async def test_doctor_checks_the_installed_store(body, verdict):
    class LoggingCluster(FakeCluster):
        async def logs(self, *where, timestamps, since, **options):
            return "up"

    async def respond(request):
        return web.Response(text=body)

    spec = {
        "containers": [{"name": "app", "env": [{"name": "INCIDENT_COMMANDER_LOG_STORE_FILE", "value": "store.yaml"}]}]
    }
    meta, status = {"name": "log-store", "namespace": "ops"}, {"conditions": [{"type": "Ready", "status": "True"}]}
    cluster, deployment = (
        LoggingCluster(),
        {"metadata": {"name": "agent-diagnosis"}, "spec": {"template": {"spec": spec}}},
    )
    cluster.put(kinds.POD, {"metadata": meta, "spec": spec, "status": status})
    async with test_utils.RawTestServer(respond) as server:
        data = {"store.yaml": f"type: victorialogs\nurl: {server.make_url('')}"}
        cluster.put(kinds.CONFIG_MAP, {"metadata": meta, "data": data})
        (finding,) = await probe_log_store(
            cluster, Facts(NOW, "ops", "ann", objects={"deployments.apps": [deployment]})
        )
    assert finding.verdict == verdict, finding


@pytest.mark.parametrize(("record", "text"), RECORDS)
async def test_elasticsearch_rebuilds_a_line_that_the_shipper_parsed(record, text):
    async def respond(request):
        return web.json_response({"hits": {"hits": [{"sort": [NOW.timestamp() * 1000], "_source": record}]}})

    assert await search("elasticsearch", respond) == [StoredLine(NOW, "web-1", "app", text)]

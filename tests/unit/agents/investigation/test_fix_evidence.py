"""The evidence from which a model writes a fix: manifests, changes, replicas and their logs."""

from base64 import b64encode
from dataclasses import replace
from datetime import timedelta
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest
import yaml
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding

from incident_agents._investigation.scope import Sources, open_live_scope
from incident_agents._investigation.tools import TOOLS
from incident_commander._adapters.clock import SystemClock
from incident_commander._cli.investigate.scopes import load_bundle, open_bundle_scope
from incident_commander._core.ports import Series
from incident_commander._core.ports.investigator import Asker
from incident_commander._facts.bundles.capture import record_replicas_and_dns
from incident_commander._facts.bundles.recorder import RecordingCluster
from incident_commander._facts.bundles.writer import build_record, write_bundle
from incident_commander._facts.changes.edited import list_edits
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._fixes.journal.watched import WRITERS
from incident_commander._processes.runtime.asker_cluster import AskerCluster
from incident_commander._reporting.change_queries.responder import Responder
from incident_commander.api import kinds
from incident_commander.api.change_query import CHANGE_QUERY
from incident_commander.errors import Forbidden, LogsUnavailable
from tests.unit.agents.investigation.harness import CLOCK, NOW, Outage, open_scope
from tests.unit.agents.investigation.test_findings import list_rows, open_with
from tests.unit.fixes.journal.test_timeline import HERE, Recorder, data, workload
from tests.unit.reporting.change_queries.test_queries import Server

FILE = 'location / {\n\tproxy_pass http://api:80; \n}\n\nHTTPServer(("", 80))\ncode = 503\npsql --password "$DB_PASS"\n'


def ago(seconds):
    return f"{NOW - timedelta(seconds=seconds):%FT%TZ}"


class Shop(Outage):
    """Two ready pods, of which api-1 fails every request, and a DNS pod."""

    def __init__(self):
        super().__init__()
        ready = [{"type": "Ready", "status": "True", "lastTransitionTime": ago(900)}]
        state = {"name": "app", "ready": True, "restartCount": 1, "state": {"running": {"startedAt": ago(9000)}}}
        status = {"phase": "Running", "conditions": ready, "containerStatuses": [state]}
        for name, namespace in (("api-0", "shop"), ("api-1", "shop"), ("kube-dns", "kube-system")):
            meta = {"namespace": namespace, "labels": {"k8s-app": name}}
            self.add(kinds.POD, name, meta, spec={"containers": [{"name": "app"}]}, status=status)
        self.add(kinds.CONFIG_MAP, "coredns", {"namespace": "kube-system"}, data={"Corefile": "cache 30\n"})

    def add(self, kind, name, meta=(), **body):
        metadata = {"name": name, **({"namespace": "shop"} if kind.namespaced else {}), **dict(meta)}
        self.put(kind, kind.body(metadata=metadata, **body))
        return self

    async def logs(self, namespace, pod, container, **options):
        requests = [(600, 200), *((age, 500 if pod == "api-1" else 200) for age in (30, 20, 10))]
        lines = [f"{ago(age)} INFO GET /cart status={status}" for age, status in requests]
        return "" if pod == "web" else "\n".join([f"{ago(905)} INFO listening", *lines])


class Tenant(Server):
    """A user who cannot read the journals, and the two agents that respond to a ChangeQuery."""

    is_responding = False
    delete = Recorder.delete

    async def get(self, kind, namespace, name):
        if namespace == HERE and not self.is_responding:
            raise Forbidden("the journal is private")
        return await super().get(kind, namespace, name)

    async def create(self, kind, namespace, body):
        if kind == kinds.SELF_SUBJECT_REVIEW:
            return {"status": {"userInfo": {"username": "ann"}}}
        if kind != CHANGE_QUERY:
            return await super().create(kind, namespace, body)
        query = body | {"metadata": {"namespace": namespace, "name": "q", "uid": "q"}, "status": {}}
        self.live[kind, namespace, "q"], self.is_responding = query, True
        for responder in (Responder(self, lambda: self.now, HERE, writer) for writer in WRITERS):
            responder.enqueue(query)
            await responder.step()
        self.is_responding = False
        return query

    async def patch(self, kind, namespace, name, body, **_):
        self.live[kind, namespace, name]["status"] |= body["status"]


async def open_journal(server, **options):
    await server.flush()
    clock = SimpleNamespace(now=lambda: server.now, sleep=CLOCK.sleep)
    return await open_live_scope(Sources(server, operator_namespace=HERE, **options), clock, "shop")


async def read(scope, objects, **arguments):
    return "".join(row.value for row in await list_rows("read_manifests", scope, objects=objects, **arguments))


async def test_a_tenant_sees_deleted_and_recreated_objects_without_the_installation():
    shop, padding = Tenant(), "same words " * 90
    shop.put(kinds.DEPLOYMENT, "web", workload("web", FLAGS=f"{padding}fast"))
    shop.put(kinds.CONFIG_MAP, "web", data(size=7))
    shop.delete(kinds.DEPLOYMENT, "web", after=600)
    shop.put(kinds.DEPLOYMENT, "web", workload("web", 2, FLAGS=f"{padding}slow"))
    shop.delete(kinds.CONFIG_MAP, "web")
    shop.put(kinds.RESOURCE_QUOTA, "small", {})
    scope = await open_journal(shop, has_asker=True, shows_configuration=True)
    rows = await list_rows("list_recent_changes", scope)
    assert [row.type for row in rows] == ["Created", "Deleted", "Changed", "Deleted"]
    edit = rows[2]
    assert edit.change_id == list_edits(await shop.read(kinds.DEPLOYMENT))[0].id
    assert ("fast → " in edit.change, edit.change[-4:]) == (True, "slow")
    assert edit.also == ["containers[web].image: web:1 → web:2"]
    assert "web:1" in await read(scope, "deploy/web", before=edit.change_id)
    assert await read(scope, "cm/web", key="size") == "7"
    assert len(await list_rows("list_recent_changes", scope, since="24h")) == 6


@pytest.mark.parametrize(
    ("server", "has_asker", "is_shown"), [(Server, True, 1), (Server, False, 0), (Tenant, True, 0)]
)
async def test_a_shared_change_has_content_only_for_an_asker_who_may_read_it(server, has_asker, is_shown):
    shop = server()
    shop.put(kinds.DEPLOYMENT, "web", workload("web"))
    for value in (30, 77):
        shop.put(kinds.CONFIG_MAP, "coredns", data(ttl=value), namespace="kube-system")
        shop.put(kinds.PRIORITY_CLASS, "web", {"value": value})
    rows = await list_rows("list_recent_changes", await open_journal(shop, has_asker=has_asker))
    assert [row.object for row in rows] == ["PriorityClass/web", "ConfigMap/kube-system/coredns"]
    assert {"30 → 77" in row.change for row in rows} == {is_shown}


@pytest.mark.parametrize(("has_asker", "is_allowed"), [(True, True), (True, False), (False, True)])
async def test_shared_objects_need_an_asker_with_the_permission(has_asker, is_allowed):
    shop = Shop().add(kinds.CLUSTER_ROLE, "a").add(kinds.ROLE, "a").add(kinds.MUTATING_WEBHOOK, "a")
    scope = await open_scope(AskerCluster(shop, Asker("ann")), has_asker=has_asker)
    shop.allowed = lambda _: is_allowed
    shared = ("clusterrole/a", "role/a", "mutatingwebhookconfiguration/a", "ns/shop")
    for ref in (*shared, "cm/kube-system/coredns", "secret/web"):
        assert bool(await read(scope, ref)) == (has_asker and is_allowed), ref
    for ref in shared:
        rows = await list_rows("get_objects", scope, kind=ref.partition("/")[0])
        assert len({row.object for row in rows}) == (has_asker and is_allowed)
    assert not await read(scope, "ns/bank,pod/bank/web-vault")


async def test_a_file_is_exact_across_pages_only_if_configuration_is_shown():
    shop = Shop().add(kinds.CONFIG_MAP, "web", data={"images": FILE * 100})
    scope = await open_scope(shop, shows_configuration=True)
    assert "".join([await read(scope, "cm/web", key="images", offset=n) for n in range(3)]) == FILE * 100
    assert "offset=1" in (await TOOLS["read_manifests"].call(scope, "R1", {"objects": "cm/web"})).note
    assert "HTTPServer" not in await read(replace(scope, sources=Sources(shop)), "cm/web")


@pytest.mark.parametrize(
    "line", ["requirepass {}", "  token: {}", "pin = {}7", "a; db_password {}", "url=x://u:{}@db", "grant {}7Qx"]
)
async def test_credentials_stay_hidden_when_configuration_is_shown(line):
    shop = Shop().add(
        kinds.CONFIG_MAP, "web", data={"plan": f"mode fast\n{line.format('tulip')}\n", "LOGIN": "a:tulip"}
    )
    text = await read(await open_scope(shop, shows_configuration=True), "cm/web")
    assert ("mode fast" in text, "tulip" in text) == (True, False)


async def test_a_manifest_is_yaml_and_keeps_secret_names():
    scope = await open_scope(Shop().add(kinds.DEPLOYMENT, "api", **workload("api")).add(kinds.DEPLOYMENT, "api-v2"))
    assert yaml.safe_load(await read(scope, "deploy/api"))["spec"] == workload("api")["spec"]
    rows = await list_rows("get_objects", scope, kind="deploy", name="api")
    assert "{secretName: web-tls-secret}" in [row.value for row in rows]
    assert rows[-1].object == "Deployment/shop/api-v2"


async def test_a_bundle_has_every_replica_the_dns_and_certificate_dates(tmp_path):
    key, name = Ed25519PrivateKey.generate(), x509.Name([])
    builder = x509.CertificateBuilder(name, name, key.public_key(), 1).not_valid_before(NOW - timedelta(1))
    pem = builder.not_valid_after(NOW).sign(key, None).public_bytes(Encoding.PEM)
    write = {"manager": "rotator", "time": ago(5), "fieldsV1": {"f:data": {"f:pw": {}}}}
    shop = Shop().add(kinds.CONFIG_MAP, "ca", data={"ca.crt": pem.decode()})
    shop.add(kinds.SECRET, "tls", {"managedFields": [write]}, data={"crt": b64encode(pem).decode(), "pw": "dHVsaXA="})
    recorder = RecordingCluster(shop)
    for kind, namespace in ((kinds.POD, None), (kinds.CONFIG_MAP, "shop"), (kinds.SECRET, "shop")):
        await recorder.list(kind, namespace)
    assert await record_replicas_and_dns(recorder, ["shop"], SystemClock()) == []
    assert {ref.pod for ref in recorder.logs_read} == {"api-0", "api-1", "kube-dns"}
    write_bundle(
        tmp_path / "b", build_record(recorder, None, captured_at=NOW, namespaces=["shop"], source=""), Redactor()
    )
    bundle, dates = load_bundle(tmp_path / "b"), f"[REDACTED:certificate] valid from {ago(86400)} to {ago(0)}"
    for scope in (await open_bundle_scope(bundle, "shop"), await open_scope(shop, has_asker=True)):
        entries = yaml.safe_load(await read(scope, "secret/tls"))["entries"]
        assert entries == [f"crt ({dates})", f"pw (set by rotator, whose last write was at {ago(5)})"]
        assert await read(scope, "cm/ca", key="ca.crt") == f"{dates}\n"
        assert await read(scope, "cm/kube-system/coredns", key="Corefile") == "cache 30\n"
    logs = await TOOLS["read_logs"].call(await open_bundle_scope(bundle, "kube-system"), "R1", {})
    assert (len(logs.rows), "only part of kube-system" in logs.note) == (5, True)


async def test_a_ready_pod_that_fails_requests_is_unhealthy():
    failing, serving = await list_rows("list_workloads", await open_scope(Shop()), name="api")
    assert (failing.object, failing.ready, failing.healthy, serving.healthy) == ("Pod/shop/api-1", True, False, True)
    assert failing.pods[0].endswith("5xx in 3 of 3 logged requests")


async def test_healthy_workloads_come_with_a_caveat():
    assert "requests may still fail" in (await TOOLS["list_workloads"].call(await open_scope(Shop()), "R1", {})).note


async def test_error_ratios_are_shown_by_pod_and_internal_series_are_not():
    series = [Series({"pod": "web"}, [(NOW.timestamp(), 0.4)])]
    scope = await open_with(series={"request_error_ratio": series, "request_sources": series})
    assert (await list_rows("list_workloads", scope))[0].pods[0].endswith("40% of requests fail")
    assert [row.series for row in await list_rows("list_metrics", scope)] == ["request_error_ratio{pod=web}"]


async def test_a_pod_that_rejects_every_request_is_not_said_to_fail_none():
    scope = await open_with(series={"request_error_ratio": [Series({"pod": "web"}, [(NOW.timestamp(), 0.0)])]})
    metrics = AsyncMock(**{"query_range.return_value": [Series({"pod": "web"}, [(NOW.timestamp(), 1.0)])]})
    row, *_ = await list_rows("list_workloads", replace(scope, sources=replace(scope.sources, metrics=metrics)))
    assert (row.pods[0].endswith("100% of requests get client errors (4xx)"), row.healthy) == (True, False)


async def test_templates_separate_statuses_and_end_with_startup_lines():
    scope = await open_scope(Shop())
    rows = await list_rows("summarise_logs", scope)
    assert [row.text[-3:] for row in rows] == ["500", "200", "200"]
    assert (rows[0].source, rows[0].count, rows[0].first) == ("api-1/app", 3, ago(30))
    assert {row.text.split()[-1] for row in await list_rows("summarise_logs", scope, offset=3)} == {"listening"}


async def test_lines_are_excluded_and_not_repeated_from_the_previous_container():
    rows = await list_rows("read_logs", await open_scope(Shop()), pod="api-1", exclude="=500|LISTEN")
    assert [(row.source, row.time) for row in rows] == [("api-1/app", ago(600))]


async def test_a_window_without_lines_is_not_a_failure():
    shop = Shop()
    for number in range(30):
        shop.add(kinds.POD, f"more-{number}", spec={"containers": [{"name": "app"}]})
    result = await TOOLS["read_logs"].call(await open_scope(shop), "R1", {"since": "1s"})
    assert (result.status, result.rows, "only 24 of" in result.note) == ("Truncated", [], True)


async def test_a_startup_event_is_marked_as_old():
    pod = {"kind": "Pod", "namespace": "shop", "name": "api-0"}
    shop = Shop().add(kinds.EVENT, "e", type="Warning", reason="Unhealthy", involvedObject=pod, lastTimestamp=ago(960))
    assert (await list_rows("list_events", await open_scope(shop)))[0].age == "16 min ago, before it became ready"


async def test_omitted_startup_lines_are_not_a_truncation():
    result = await TOOLS["summarise_logs"].call(await open_scope(Shop()), "R1", {})
    assert result.status != "Truncated"
    assert "offset=3" in result.note


async def test_replicas_with_the_same_log_error_share_a_gap():
    class Waiting(Shop):
        async def logs(self, namespace, pod, container, **options):
            raise LogsUnavailable(f"{pod} is waiting to start")

    result = await TOOLS["summarise_logs"].call(await open_scope(Waiting()), "R1", {})
    assert (result.note.count("waiting to start"), "more like it" in result.note) == (1, True)


async def test_a_change_cause_belongs_to_the_write_that_set_it():
    shop, cause = Tenant(), {"annotations": {"kubernetes.io/change-cause": "Move to settings schema 2"}}
    for size, meta in enumerate(({}, cause, cause)):
        shop.put(kinds.CONFIG_MAP, "web", data(size=size) | {"metadata": meta})
    rows = await list_rows("list_recent_changes", await open_journal(shop, has_asker=True, shows_configuration=True))
    assert ["(change-cause: Move to settings schema 2)" in row.change for row in rows] == [False, True, False]

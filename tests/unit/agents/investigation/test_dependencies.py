"""The tools' results for a failing caller, its replicas and its silent dependency."""

import json
from dataclasses import replace

import pytest

from incident_agents._investigation.connections import connect_to_symptoms
from incident_agents._investigation.scope import build_scope
from incident_agents._investigation.tools import TOOLS
from incident_agents._investigation.tools.analysis import list_dependencies
from incident_commander._facts.collect.gaps import Gap
from incident_commander._facts.metrics.symptoms.symptom import Quantity, Symptom
from incident_commander._facts.redaction.settings import mask_value
from incident_commander.api import kinds
from tests.unit.agents.investigation.harness import READ, Outage, ScriptedModel, cite, open_scope, run
from tests.unit.agents.investigation.test_findings import list_rows
from tests.unit.agents.investigation.test_fix_evidence import Shop, Tenant, ago, open_journal
from tests.unit.fixes.journal.test_timeline import data


class Store(Shop):
    """Both pods of cart log ``lines``. They call stock, which logs nothing."""

    def __init__(self, *lines, replicas=1, address="http://stock:80"):
        super().__init__()
        self.lines = lines
        self.deploy("cart", 2, [{"name": "STOCK_URL", "value": address}])
        self.deploy("stock", replicas, [])
        spec = {"selector": {"app": "stock"}, "clusterIP": "10.96.0.7", "ports": [{"port": 80}]}
        self.add(kinds.SERVICE, "stock", spec=spec)

    def deploy(self, name, replicas, env):
        labels, pod = {"app": name}, {"containers": [{"name": "app", "image": name, "env": env}]}
        template = {"metadata": {"labels": labels}, "spec": pod}
        spec = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template}
        counts = dict.fromkeys(("replicas", "availableReplicas", "readyReplicas", "updatedReplicas"), replicas)
        self.add(kinds.DEPLOYMENT, name, {"uid": name}, spec=spec, status=counts)
        owner = {"apiVersion": "apps/v1", "kind": "Deployment", "name": name, "uid": name, "controller": True}
        meta = {"uid": f"{name}-rs", "ownerReferences": [owner], "labels": labels}
        self.add(kinds.REPLICA_SET, f"{name}-7d8f", meta, spec=spec, status=counts)
        owner = owner | {"kind": "ReplicaSet", "name": f"{name}-7d8f", "uid": f"{name}-rs"}
        state = {"name": "app", "ready": True, "state": {"running": {"startedAt": ago(9000)}}}
        ready = {"type": "Ready", "status": "True", "lastTransitionTime": ago(9000)}
        status = {"phase": "Running", "conditions": [ready], "containerStatuses": [state]}
        for letter in "bc"[:replicas]:
            meta = {"labels": labels, "ownerReferences": [owner]}
            self.add(kinds.POD, f"{name}-7d8f-x2x9{letter}", meta, spec=pod, status=status)

    async def logs(self, namespace, pod, container, **options):
        lines = (f"{ago(age)} {line}\n" for age in range(300, 0, -5) for line in self.lines)
        return "".join(lines) if pod.startswith("cart") else ""


async def blame(cluster, ref, read=("read_logs", {"pod": "cart"})):
    scope = await open_scope(cluster)
    symptom = next(row.symptom for row in await list_rows("list_symptoms", scope) if "cart" in row.object)
    cause = {"object": ref, "symptom": symptom, "sentence": "It does not respond."}
    answer = ("answer", {"claims": [cite("Calls fail.", "R1.1")], "cause": cause})
    return (await run(scope, ScriptedModel(read, answer))).investigation


@pytest.mark.parametrize(("replicas", "healthy", "text"), [(1, None, "no requests"), (0, False, "serves nothing")])
async def test_a_silent_or_stopped_dependency_is_not_healthy(replicas, healthy, text):
    (row,) = await list_rows("list_workloads", await open_scope(Store(replicas=replicas)), name="stock")
    assert (row.healthy, text in row.status) == (healthy, True)


@pytest.mark.parametrize(
    ("error", "address", "is_cause"),
    [
        ("stock did not answer in 2 s", "http://stock:80", True),
        ("dial tcp 10.96.0.7:80: i/o timeout", "http://stock:80", True),
        ("GET http://stock.shop.svc/items timed out", "", True),
        ("item is out of stock", "", False),
        ("cannot resolve stock-v2:80", "http://stock:80", False),
    ],
)
async def test_a_callers_error_supports_the_dependency_that_it_names(error, address, is_cause):
    result = await blame(Store(f"ERROR {error}", address=address), "Deployment/stock")
    assert bool(result.cause) == is_cause, result.dropped


async def test_a_deleted_object_can_be_the_cause():
    shop = Tenant()
    shop.put(kinds.CONFIG_MAP, "web", data(size=7))
    shop.delete(kinds.CONFIG_MAP, "web", after=600)
    transcript = await run(await open_journal(shop), ScriptedModel(("answer", {"claims": []})))
    assert "ConfigMap/shop/web" in transcript.explains


@pytest.mark.parametrize("levels", [("info", "error"), ("error", "warn"), ("error", "error")])
async def test_a_symptom_quotes_the_reason_rather_than_the_access_log(levels):
    access = json.dumps({"level": levels[0], "msg": "request completed", "method": "GET", "status": 503})
    reason = json.dumps({"level": levels[1], "msg": "all workers are busy"})
    scope = await open_scope(Store(access, access, reason))
    assert "(all workers are busy)" in str(await list_rows("list_symptoms", scope))
    assert "all workers are busy" in str((await list_rows("summarise_logs", scope, pod="cart"))[:2])


async def test_replicas_share_a_template():
    (row,) = await list_rows("summarise_logs", await open_scope(Store("ERROR pool exhausted")), pod="cart")
    assert (row.count, row.pods, row.first, row.last) == (120, "2 of 2", ago(300), ago(5))


async def test_a_line_that_a_byte_limit_cut_is_no_template(monkeypatch):
    class Cut(Store):
        async def logs(self, *where, **options):
            return (await super().logs(*where))[35:-9]

    monkeypatch.setattr("incident_agents._investigation.tools.logs._MAX_LOG_BYTES", 1000)
    rows = await list_rows("summarise_logs", await open_scope(Cut("ERROR the pool is exhausted")), pod="cart")
    assert [row.text.partition("Z ")[2] for row in rows] == ["ERROR the pool is exhausted"]


@pytest.mark.parametrize("setting", ["ON_SIGNAL=drain", "STOP=SIGQUIT", "ON_ERROR=retry", "LB_ALGORITHM=round-robin"])
def test_a_setting_that_selects_a_behaviour_is_shown(setting):
    assert mask_value(*setting.split("=")) == setting.partition("=")[2]


async def test_only_the_change_that_an_id_reverts_has_that_id():
    shop = Tenant()
    for size in (1, 2, 1, 2):
        shop.put(kinds.CONFIG_MAP, "web", data(size=size))
    rows = await list_rows("list_recent_changes", await open_journal(shop), name="web")
    assert [bool(row.change_id) for row in rows] == [True, True, False, True]


async def test_an_unreadable_kind_does_not_truncate_the_inventory():
    scope, routes = await open_scope(), kinds.HTTP_ROUTE.resource
    evidence = replace(scope.case.evidence, partial={routes}, gaps=[Gap("forbidden", [routes], is_forbidden=True)])
    scope = await build_scope(scope.sources, evidence, "shop")
    listed, missing = [await TOOLS["get_objects"].call(scope, "R1", {"name": name}) for name in ("", "route")]
    assert (listed.status, routes in listed.note, missing.status) == ("Ok", True, "Forbidden")


async def test_a_failed_read_can_be_repeated_once():
    failing = ("read_logs", {"pod": "absent"})
    result = (await run(await open_scope(Outage()), ScriptedModel(READ, failing))).investigation
    assert [step.status for step in result.steps[2:]] == ["Failed", "Failed"]


async def test_a_backend_is_connected_to_the_proxy_that_counts_its_requests():
    scope = await open_scope(Store("ERROR upstream failed", address=""))
    end = scope.end.timestamp()
    points = [(end - age, 0.0 if age > 300 else 1.0) for age in range(1500, 0, -15)]
    labels = {"pod": "cart", "exported_service": "shop-stock-80@kubernetes"}
    symptom = Symptom("", "errors", "errors", Quantity.ERROR_RATIO, 1, 0.05, 15, 60, points, labels=labels)
    measured = await build_scope(scope.sources, replace(scope.case.evidence, symptoms=[symptom]), "shop")
    assert [bool(connect_to_symptoms(each)["Deployment/shop/stock"]) for each in (scope, measured)] == [False, True]
    calls = [{row.object: row.depends_on for row in (await list_dependencies(each)).rows} for each in (scope, measured)]
    assert ["calls Service/shop/stock" in each.get("Deployment/shop/cart", []) for each in calls] == [False, True]

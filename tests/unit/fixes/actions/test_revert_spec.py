"""RevertChange beside ConfigMaps: only the fields by which an object serves, and only when it fails as it is now."""

import copy
import json
from datetime import datetime
from typing import Any

import pytest

from incident_commander._core.ports import Object, Version
from incident_commander._facts.kube.content import get_content
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander.api import kinds
from incident_commander.api.plan import ActionName
from incident_commander.errors import Refusal
from tests.unit.fixes.actions.workloads import NOW, plan, refusal

REVERT = ActionName.REVERT_CHANGE
APPLIED, EDITED = "2026-02-10T08:00:00Z", "2026-03-01T11:50:00Z"
_WHERE = "/spec/jobTemplate/spec/template/spec/containers/0"


def edited(kind: str, before: dict[str, Any], now: dict[str, Any], held: dict[str, Any], at: str = EDITED) -> Object:
    """As ``kubectl apply`` made it, and edited since; ``held`` is what the editor wrote."""
    api = {"Service": "v1", "HorizontalPodAutoscaler": "autoscaling/v2", "CronJob": "batch/v1"}[kind]
    applied = {"apiVersion": api, "kind": kind, "spec": before}
    status = {"manager": "kube-controller-manager", "operation": "Update", "fieldsV1": {"f:status": {}}}
    return {
        **applied,
        "metadata": {
            "namespace": "shop",
            "name": "stock",
            "uid": "uid-stock",
            "resourceVersion": "7",
            "annotations": {"kubectl.kubernetes.io/last-applied-configuration": json.dumps(applied)},
            "managedFields": [
                {"manager": "kubectl-client-side-apply", "operation": "Update", "time": APPLIED, "fieldsV1": {}},
                {"manager": "kubectl-patch", "operation": "Update", "time": at, "fieldsV1": {"f:spec": held}},
                {**status, "subresource": "status", "time": "2026-03-01T11:59:00Z"},
            ],
        },
        "spec": now,
    }


def service(now: dict[str, str] | None = None, at: str = EDITED) -> Object:
    before, ports = {"app": "stock"}, [{"port": 80, "protocol": "TCP", "targetPort": 80}]
    now = {"app": "stock", "tier": "backend"} if now is None else now
    return edited("Service", {"selector": before}, {"selector": now, "ports": ports}, {"f:selector": {}}, at)


def pods(ready: str = "True", spec: dict[str, Any] | None = None, **labels: str) -> dict[str, list[Object]]:
    status = {"phase": "Running", "conditions": [{"type": "Ready", "status": ready}]}
    meta = {"namespace": "shop", "name": "stock-1", "labels": labels}
    return {"pods": [{"kind": "Pod", "metadata": meta, "spec": spec or {}, "status": status}]}


def readdressed(was: int | str | None, now: int | str) -> Object:
    """Its second port led to ``was``, and leads to ``now``."""
    metrics = {"name": "metrics", "port": 9100, "targetPort": 9100}
    before = {"name": "web", "port": 80} | ({"targetPort": was} if was else {})
    after = [{**port, "protocol": "TCP"} for port in (metrics, {**before, "targetPort": now})]
    held: dict[str, Any] = {"f:ports": {'k:{"port":80,"protocol":"TCP"}': {"f:targetPort": {}}}}
    same = {"selector": {"app": "stock"}}
    return edited("Service", {**same, "ports": [before, metrics]}, {**same, "ports": after}, held)


def serving(*ports: dict[str, Any], probed: int | str = 9100, **more: str) -> dict[str, list[Object]]:
    probe = {"readinessProbe": {"httpGet": {"port": probed}}}
    return pods(spec={"containers": [{"name": "stock", "ports": list(ports), **probe}]}, app="stock", **more)


def autoscaler(least: int = 1, most: int = 2) -> Object:
    before, target = {"minReplicas": 6, "maxReplicas": 12}, {"scaleTargetRef": {"kind": "Deployment", "name": "web"}}
    now = {"minReplicas": least, "maxReplicas": most, **target}
    return edited("HorizontalPodAutoscaler", {**before, **target}, now, {"f:minReplicas": {}, "f:maxReplicas": {}})


def cron_job(name: str = "ARCHIVE_URL", old: str = "http://archive", new: str = "http://elsewhere") -> Object:
    def spec(url: str, **more: Any) -> dict[str, Any]:
        container = {"name": "export", "image": "export:1", "env": [{"name": name, "value": url}], **more}
        return {"jobTemplate": {"spec": {"template": {"spec": {"containers": [container]}}}}}

    defaults = {"terminationMessagePath": "/dev/termination-log"}
    held: dict[str, Any] = {"f:env": {f'k:{{"name":"{name}"}}': {"f:value": {}}}}
    for part in ('k:{"name":"export"}', "f:containers", "f:spec", "f:template", "f:spec", "f:jobTemplate"):
        held = {part: held}
    return edited("CronJob", spec(old), spec(new, **defaults), held)


def test_a_service_selects_again_what_it_selected() -> None:
    step = plan(REVERT, service(), pods(app="stock"))
    assert [(op.path, op.value) for op in step.operations] == [("/spec/selector", '{"app":"stock"}')]
    assert [op.value for op in step.undo.operations] == ['{"app":"stock","tier":"backend"}']
    assert "what kubectl-patch at 2026-03-01T11:50:00Z changed" in step.summary


@pytest.mark.parametrize(
    ("was", "around"),
    [
        (8080, serving({"containerPort": 8080})),
        (8080, serving(probed=8080)),
        ("http", serving({"containerPort": 8080, "name": "http"})),
        (None, serving({"containerPort": 80})),
    ],
    ids=["declared", "probed", "by name", "by default"],
)
def test_a_service_leads_again_to_the_port_where_its_pods_listen(
    was: int | str | None, around: dict[str, list[Object]]
) -> None:
    step = plan(REVERT, readdressed(was, 3000), around)
    assert [(op.path, json.loads(op.value or "")) for op in step.operations] == [
        ("/spec/ports/1/targetPort", 80 if was is None else was)
    ]
    assert [op.value for op in step.undo.operations] == ["3000"]
    assert {"/spec/ports/1/port", "/spec/ports/1/protocol"} < {field.path for field in step.pre_image}


def renumbered(name="web"):
    before, now = {"name": "web", "port": 80, "targetPort": 8080}, {"name": name, "port": 81, "targetPort": 8080}
    held = {"f:ports": {'k:{"port":81,"protocol":"TCP"}': {".": {}, "f:port": {}}}}
    same = {"selector": {"app": "stock"}}
    return edited("Service", {**same, "ports": [before]}, {**same, "ports": [{**now, "protocol": "TCP"}]}, held)


def calling(address):
    return pods(spec={"containers": [{"name": "web", "env": [{"name": "STOCK", "value": address}]}]}, app="stock")


@pytest.mark.parametrize("address", ["http://stock", "stock:80", "http://livestock:81", "stock:8100"])
def test_a_service_listens_again_at_the_port_that_it_had(address):
    step = plan(REVERT, renumbered(), calling(address))
    assert [(op.path, op.value) for op in step.operations] == [("/spec/ports/0/port", "80")]
    assert [op.value for op in step.undo.operations] == ["81"]


def test_an_autoscaler_gets_its_room_back() -> None:
    step = plan(REVERT, autoscaler())
    assert {op.path: op.value for op in step.operations} == {"/spec/minReplicas": "6", "/spec/maxReplicas": "12"}


def test_a_cron_job_runs_again_what_it_ran_and_keeps_the_rest() -> None:
    step = plan(REVERT, cron_job())
    (operation,) = step.operations
    assert operation.path == f"{_WHERE}/env"
    assert json.loads(operation.value or "") == [{"name": "ARCHIVE_URL", "value": "http://archive"}]
    assert f"{_WHERE}/name" in {field.path for field in step.pre_image}


def done(target: Object, at: str) -> Object:
    return {**target, "status": {"lastSuccessfulTime": at}}


@pytest.mark.parametrize(
    ("target", "around", "reason"),
    [
        (service(now={"app": "stock"}), pods(app="stock"), "NothingToChange"),
        (service(at="2026-02-20T11:50:00Z"), pods(app="stock"), "ChangedLongAgo"),
        (service(), pods(app="stock", tier="backend"), "OthersRelyOnIt"),
        (service(), pods(app="store"), "NotTied"),
        (service(), pods(app="stock", ready="False"), "NotTied"),
        (readdressed(8080, 3000), serving({"containerPort": 8080}, {"containerPort": 3000}), "OthersRelyOnIt"),
        (readdressed(8080, "web"), serving({"containerPort": 3000, "name": "web"}, probed=8080), "OthersRelyOnIt"),
        (readdressed(8080, 3000), serving(), "NotTied"),
        (readdressed(8080, 3000), pods(ready="False", app="stock"), "NotTied"),
        (renumbered(), calling("http://stock.shop.svc:81/items"), "OthersRelyOnIt"),
        (renumbered(name="grpc"), calling("http://stock"), "NothingToChange"),
        (autoscaler(least=8, most=10), {}, "WouldScaleDown"),
        (done(cron_job(), "2026-03-01T11:55:00Z"), {}, "OthersRelyOnIt"),
        (cron_job(name="DB_PASSWORD", new="hunter2hunter2"), {}, "LooksLikeSecret"),
    ],
    ids=[
        "as applied",
        "long ago",
        "it serves",
        "others' labels",
        "not ready",
        "its pods have both ports",
        "they have it by name",
        "no pod has the old port",
        "no ready pod",
        "a caller has moved",
        "another port altogether",
        "less room",
        "it works",
        "a secret",
    ],
)
def test_otherwise_it_is_left_alone(target: Object, around: dict[str, list[Object]], reason: str) -> None:
    assert refusal(REVERT, target, around) == reason


def test_an_autoscaler_gets_no_more_than_the_policy_grants() -> None:
    with pytest.raises(Refusal) as refused:
        CATALOGUE[REVERT].plan(
            Situation(autoscaler()), {}, bounds=Bounds(max_replicas=10), issued_at=NOW, step_name="revert"
        )
    assert refused.value.reason == "AboveBound"


def test_what_kubectl_did_not_apply_comes_back_as_both_journals_remember_it() -> None:
    now = service()
    before = copy.deepcopy(now)
    before["spec"]["selector"] = {"app": "stock"}
    for obj in (now, before):
        del obj["metadata"]["annotations"]
    versions = [
        Version(
            kinds.SERVICE,
            "shop",
            "stock",
            "uid-stock",
            datetime.fromisoformat(at),
            "helm",
            get_content(kinds.SERVICE, obj),
            "d",
        )
        for obj, at in ((now, EDITED), (before, APPLIED))
    ]
    situation = Situation(now, pods(app="stock"), versions=versions)
    step = CATALOGUE[REVERT].plan(situation, {}, bounds=Bounds(), issued_at=NOW, step_name="revert")
    assert [op.value for op in step.operations] == ['{"app":"stock"}']
    assert refusal(REVERT, now, pods(app="stock")) == "NothingRemembered"


def test_a_cron_job_has_as_long_again_as_it_had():
    def spec(seconds):
        pods = {"spec": {"containers": [{"name": "export", "image": "export:1"}]}}
        return {"jobTemplate": {"spec": {"activeDeadlineSeconds": seconds, "template": pods}}}

    held = {"f:jobTemplate": {"f:spec": {"f:activeDeadlineSeconds": {}}}}
    (operation,) = plan(REVERT, edited("CronJob", spec(300), spec(10), held)).operations
    assert (operation.path, operation.value) == ("/spec/jobTemplate/spec/activeDeadlineSeconds", "300")


def applied_since(target, before):
    """As ``kubectl apply`` has changed it, and what the journals tell."""
    meta = target["metadata"]
    meta["annotations"] = {"kubectl.kubernetes.io/last-applied-configuration": json.dumps({"spec": target["spec"]})}
    meta["managedFields"] = [{**meta["managedFields"][1], "manager": "kubectl-client-side-apply"}]
    kind = kinds.find_kind(target["apiVersion"], target["kind"])
    told = ((target, EDITED), ({**target, "spec": target["spec"] | before}, APPLIED))
    return [
        Version(kind, "shop", "stock", "uid-stock", datetime.fromisoformat(at), "kubectl", get_content(kind, obj), "d")
        for obj, at in told
    ]


@pytest.mark.parametrize(
    ("target", "before"),
    [(service(), {"selector": {"app": "stock"}}), (autoscaler(), {"minReplicas": 6, "maxReplicas": 12})],
    ids=["Service", "autoscaler"],
)
def test_what_kubectl_apply_itself_broke_comes_back_from_the_journals(target, before):
    situation = Situation(target, pods(app="stock"), versions=applied_since(target, before))
    step = CATALOGUE[REVERT].plan(situation, {}, bounds=Bounds(), issued_at=NOW, step_name="revert")
    assert {op.path.removeprefix("/spec/"): json.loads(op.value) for op in step.operations} == before


@pytest.mark.parametrize(("at", "reason"), [(APPLIED, "NotEdited"), (EDITED, "NothingRemembered")])
def test_the_journals_are_blamed_only_for_an_object_that_was_edited(at: str, reason: str) -> None:
    target = service(at=at)
    del target["metadata"]["annotations"]
    only = Version(kinds.SERVICE, "shop", "stock", "uid-stock", NOW, "", get_content(kinds.SERVICE, target), "digest")
    with pytest.raises(Refusal) as refused:
        CATALOGUE[REVERT].plan(Situation(target, versions=[only]), {}, bounds=Bounds(), issued_at=NOW, step_name="s")
    assert refused.value.reason == reason

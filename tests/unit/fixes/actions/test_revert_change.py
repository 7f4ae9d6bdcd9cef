"""RevertChange: only what one edit made of a ConfigMap, only for who reads it, and never a secret."""

import json
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Any

import jsonpatch
import pytest

from incident_commander._core.ports import Object, Version
from incident_commander._facts.kube.content import get_content
from incident_commander._facts.redaction.objects import redact_object
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander._fixes.actions.json_patch import json_patch
from incident_commander.api import kinds
from incident_commander.api.plan import ActionName, Risk, Step
from incident_commander.errors import Refusal
from tests.unit.fixes.actions.workloads import NOW, container, plan, pod, refusal, template, workload

REVERT = ActionName.REVERT_CHANGE
BEFORE = {"CURRENCY": "EUR", "REGION": "west"}
APPLIED, EDITED = "2026-02-10T08:00:00Z", "2026-03-01T11:50:00Z"


def entry(manager: str, time: str, *keys: str) -> dict[str, Any]:
    held = {"f:data": {f"f:{key}": {} for key in keys}}
    return {"manager": manager, "operation": "Update", "time": time, "fieldsV1": held}


def config_map(*edits: dict[str, Any], before: dict[str, str] | None = None, **data: str) -> Object:
    """As ``kubectl apply`` made it, and with these keys since."""
    told = BEFORE if before is None else before
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {
            "namespace": "shop",
            "name": "settings",
            "uid": "uid-settings",
            "resourceVersion": "5",
            "annotations": {"kubectl.kubernetes.io/last-applied-configuration": json.dumps({"data": told})},
            "managedFields": [
                entry("kubectl-client-side-apply", APPLIED, *(key for key in told if key not in data)),
                *(edits or (entry("kubectl-edit", EDITED, *data),)),
            ],
        },
        "data": {**told, **data},
    }


def reader(name: str = "web", kind: str = "Deployment") -> Object:
    reads = {**container(), "envFrom": [{"configMapRef": {"name": "settings"}}]}
    return workload(kind, name=name, uid=f"uid-{name}", spec={"template": template(reads)})


def around(*readers: Object, pods: tuple[Object, ...] = ()) -> dict[str, list[Object]]:
    return {"deployments.apps": list(readers or (reader(),)), "pods": list(pods)}


def reverted(target: Object, related: dict[str, list[Object]] | None = None, **parameters: str) -> Step:
    return plan(REVERT, target, related or around(), **{"workload": "Deployment/web", **parameters})


def refused(target: Object, related: dict[str, list[Object]] | None = None, **parameters: str) -> str:
    given = {"workload": "Deployment/web", **parameters}
    return refusal(REVERT, target, related if related is not None else around(), **given)


def test_only_the_changed_key_gets_its_value_back_and_the_undo_restores_the_edit() -> None:
    step = reverted(config_map(CURRENCY="EURO"))
    assert [(op.path, op.value) for op in step.operations] == [("/data/CURRENCY", '"EUR"')]
    assert [(op.path, op.value) for op in step.undo.operations] == [("/data/CURRENCY", '"EURO"')]
    assert step.risk is Risk.MEDIUM
    assert "what kubectl-edit at 2026-03-01T11:50:00Z changed" in step.summary


def test_what_was_added_beside_it_stays() -> None:
    step = reverted(config_map(CURRENCY="EURO", DEBUG="1"))
    assert [op.path for op in step.operations] == ["/data/CURRENCY"]


@pytest.mark.parametrize(
    ("target", "reason"),
    [
        (config_map(), "NothingToChange"),
        (config_map(before={}, CURRENCY="EURO"), "NothingRemembered"),
        (
            config_map(entry("kubectl-edit", EDITED, "CURRENCY"), entry("ops", "2026-03-01T11:55:00Z"), CURRENCY="E"),
            "ChangedByOthers",
        ),
        (config_map(entry("kubectl-edit", "2026-02-20T11:50:00Z", "CURRENCY"), CURRENCY="E"), "ChangedLongAgo"),
        (config_map(before={"DB_PASSWORD": "hunter2hunter2"}, DB_PASSWORD="hunter3hunter3"), "LooksLikeSecret"),
        ({**config_map(CURRENCY="EURO"), "immutable": True}, "Immutable"),
    ],
    ids=["nothing", "no memory", "changed since", "long ago", "a secret", "immutable"],
)
def test_otherwise_it_is_left_alone(target: Object, reason: str) -> None:
    assert refused(target) == reason


def test_only_for_a_workload_whose_pods_read_it() -> None:
    other = workload(name="other", uid="uid-other")
    assert refused(config_map(CURRENCY="EURO"), around(reader(), other), workload="Deployment/other") == "NotTied"


@pytest.mark.parametrize(("started", "reason"), [("2026-03-01T11:55:00Z", True), ("2026-03-01T09:00:00Z", False)])
def test_not_where_another_workload_has_started_with_the_change_and_is_well(started: str, reason: bool) -> None:
    other = reader("billing")
    well = pod("billing-1", other)
    well["status"]["containerStatuses"] = [
        {"name": "web", "ready": True, "restartCount": 0, "state": {"running": {"startedAt": started}}}
    ]
    related = around(reader(), other, pods=(well,))
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": {"namespace": "shop", "name": "billing-h1"}}
    owner["metadata"] |= {"uid": "uid-rs", "ownerReferences": other_owner(other)}  # type: ignore[operator]
    well["metadata"]["ownerReferences"] = [
        {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "billing-h1", "uid": "uid-rs", "controller": True}
    ]
    related["replicasets.apps"] = [owner]
    if reason:
        assert refused(config_map(CURRENCY="EURO"), related) == "OthersRelyOnIt"
    else:
        assert reverted(config_map(CURRENCY="EURO"), related).operations


def remembered(*told: Object, minutes: float = 600, **changed: Any) -> list[Version]:
    """The newest first, each so long after the one before it; ``changed`` is so of the one that would come back."""
    newest = datetime.fromisoformat(EDITED)
    versions = [
        Version(
            kinds.CONFIG_MAP,
            "shop",
            "settings",
            uid="uid-settings",
            at=newest - timedelta(minutes=minutes * place),
            by="helm",
            content=get_content(kinds.CONFIG_MAP, obj),
            digest="sha256:1",
        )
        for place, obj in enumerate(told)
    ]
    return [replace(version, **changed) if place == 1 else version for place, version in enumerate(versions)]


def by_helm(**data: str) -> Object:
    made = config_map(before={}, **data)
    del made["metadata"]["annotations"]
    return made


WAS, IS = by_helm(CURRENCY="EUR", REGION="west"), by_helm(CURRENCY="EURO", DEBUG="1")


def by_journal(versions: list[Version] | None, target: Object = IS) -> Step:
    situation = Situation(target=target, related=around(), versions=versions)
    given = {"workload": "Deployment/web"}
    return CATALOGUE[REVERT].plan(situation, given, bounds=Bounds(), issued_at=NOW, step_name="it")


def test_without_an_annotation_all_comes_back_that_the_journals_remember_and_the_undo_restores_the_edit() -> None:
    step = by_journal(remembered(IS, WAS))
    assert jsonpatch.apply_patch(IS, json_patch(step, IS))["data"] == WAS["data"]
    undo = {operation.path: operation.value for operation in step.undo.operations}
    assert undo == {"/data/CURRENCY": '"EURO"', "/data/DEBUG": '"1"', "/data/REGION": None}


def test_what_kubectl_apply_itself_broke_comes_back_from_the_journals():
    was, now = (config_map(before={"CURRENCY": value}, CURRENCY=value) for value in ("EUR", "EURO"))
    step = by_journal(remembered(now, was), now)
    assert [(op.path, op.value) for op in step.operations] == [("/data/CURRENCY", '"EUR"')]


@pytest.mark.parametrize(
    ("versions", "reason"),
    [
        (None, "NothingRemembered"),
        ([], "NothingRemembered"),
        (remembered(IS), "NothingRemembered"),
        (remembered(IS, WAS, uid="uid-deleted"), "NothingRemembered"),
        (remembered(IS, WAS, redacted=True), "NotKeptWhole"),
        (remembered(IS, WAS, content=None), "NotKeptWhole"),
        (remembered(WAS, IS), "ChangedByOthers"),
        (remembered(IS, WAS, minutes=5), "ChangedByOthers"),
        (remembered(IS, WAS, IS), "ChangedByOthers"),
    ],
    ids=["unread", "differing", "one", "made anew", "redacted", "large", "changed since", "a try", "taken back"],
)
def test_what_the_journals_do_not_tell_whole_and_alike_does_not_come_back(
    versions: list[Version] | None, reason: str
) -> None:
    with pytest.raises(Refusal) as refused:
        by_journal(versions)
    assert refused.value.reason == reason


def test_harmful_edit_is_reverted_beside_a_redacted_key_but_never_within_one() -> None:
    def revert(before: Object, after: Object) -> Step:
        versions = [
            replace(version, content=redact_object(kinds.CONFIG_MAP, version.content or {}, Redactor()), redacted=True)
            for version in remembered(after, before)
        ]
        situation, given = Situation(after, around(), versions=versions), {"evenIfReady": "true"}
        return CATALOGUE[REVERT].plan(situation, given, bounds=Bounds(), issued_at=NOW, step_name="it")

    url = "postgres://shop:hunter2secret@db/shop"
    after = by_helm(WORKERS="1", STORE=url)
    step = revert(by_helm(WORKERS="8", STORE=url), after)
    assert [(operation.path, operation.value) for operation in step.operations] == [("/data/WORKERS", '"8"')]
    for before in (by_helm(WORKERS="8", STORE=f"{url}2"), by_helm(WORKERS="8", STORE=url, REPLICA=url)):
        with pytest.raises(Refusal, match="contains secrets"):
            revert(before, after)


def other_owner(of: Object) -> list[dict[str, Any]]:
    meta = of["metadata"]
    return [
        {"apiVersion": "apps/v1", "kind": "Deployment", "name": meta["name"], "uid": meta["uid"], "controller": True}
    ]

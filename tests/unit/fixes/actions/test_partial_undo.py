"""Which fields a partial undo restores, and which combinations it refuses."""

from datetime import UTC, datetime
from typing import Any

import jsonpatch
import pytest

from incident_commander._fixes.actions.fields import changes, read
from incident_commander._fixes.actions.restore.partial_undo import PartialUndo, compute_partial_undo, is_partly_undone
from incident_commander._fixes.actions.withheld import build_digest_reference
from incident_commander.api.incident import Attempt, StepOutcome, StepRecord
from incident_commander.api.meta import TargetRef
from incident_commander.api.names import FIELD_MANAGER_EXECUTOR
from incident_commander.api.plan import ActionName, Verb
from incident_commander.errors import Refusal

NOW = datetime(2026, 1, 1, tzinfo=UTC)


def build_workload(env: dict[str, str] | None = None, **container: Any) -> dict[str, Any]:
    variables = {"env": [{"name": name, "value": value} for name, value in env.items()]} if env else {}
    pod = {"containers": [{"name": "web", "image": "web:1", **variables, **container}]}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "spec": {"template": {"spec": pod}}}


def build_config(**data: object) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": "ConfigMap", "data": data}


def compute(before, fixed, edited, version: int = 3, owner: str = FIELD_MANAGER_EXECUTOR) -> tuple[PartialUndo, Any]:
    """Return the partial undo of a fix that replaced the template or the data, and the object that it leaves."""
    path, root = ("/data", "f:data") if "data" in before else ("/spec/template", "f:spec")
    write = changes(before, {path: read(fixed, path)})
    step = StepRecord(
        name="fix",
        action=ActionName.PATCH_OBJECT,
        target=TargetRef(api_version=before["apiVersion"], kind=before["kind"], namespace="shop", name="web"),
        verb=Verb.PATCH,
        operations=write.operations,
        pre_image=write.pre_image,
        undo_operations=write.undo,
        undo_possible=True,
        outcome=StepOutcome.APPLIED,
    )
    attempt = Attempt(id="1", round=1, plan_digest="plan", started_at=NOW, outcome=step.outcome, steps=[step])
    managers = [{"manager": owner, "operation": "Update", "fieldsV1": {root: {}}}]
    metadata = {"uid": "1", "resourceVersion": str(version), "generation": version, "managedFields": managers}
    live = edited | {"metadata": metadata}
    undo = compute_partial_undo(attempt, step, live, live)
    result = jsonpatch.apply_patch(live, undo.write.body)
    assert (is_partly_undone(step, live), is_partly_undone(step, result)) == (False, True)
    return undo, {key: value for key, value in result.items() if key != "metadata"}


KEYS = build_config(A="1", B="1"), build_config(A="2", B="2"), build_config(A="2", B="3", C="1")


def test_edited_and_added_keys_stay():
    undo, result = compute(*KEYS)
    assert result == build_config(A="1", B="3", C="1")
    assert ([d.path for d in undo.returned], [d.path for d in undo.kept]) == (["data.A"], ["data.B", "data.C"])


def test_a_withheld_value_returns_as_a_reference_for_the_write_to_resolve():
    old, unchanged = (build_digest_reference(text, "salt") for text in ("old", "same"))
    before, fixed = build_config(A=old, B=old, C=unchanged), build_config(A="2", B="2", C=unchanged)
    undo, result = compute(before, fixed, build_config(A="2", B="3", C="same"))
    assert result == build_config(A=old, B="3", C="same")
    assert [d.path for d in undo.kept] == ["data.B"]


def test_a_later_edit_changes_the_digest():
    assert compute(*KEYS)[0].digest == compute(*KEYS)[0].digest != compute(*KEYS, version=4)[0].digest


def test_a_value_that_another_client_manages_is_not_restored():
    with pytest.raises(Refusal, match="helm also wrote these values"):
        compute(*KEYS, owner="helm")


def test_an_image_returns_beside_new_resources():
    limits = {"limits": {"cpu": "2"}}
    _, result = compute(
        build_workload(), build_workload(image="web:2"), build_workload(image="web:2", resources=limits)
    )
    assert result == build_workload(resources=limits)


def probe(port: int) -> dict[str, Any]:
    return {"readinessProbe": {"httpGet": {"port": port}}}


def memory(limit: str, request: str) -> dict[str, Any]:
    return {"resources": {"limits": {"memory": limit}, "requests": {"memory": request}}}


PAIRS = {
    "image-args": (
        build_workload(),
        build_workload(image="web:2", args=["a"]),
        build_workload(image="web:2", args=["b"]),
    ),
    "image-env": (build_workload({"A": "1"}), build_workload({"A": "2"}), build_workload({"A": "2"}, image="web:2")),
    "port-probe": tuple(build_workload({"PORT": env}, **probe(port)) for env, port in (("1", 1), ("2", 2), ("2", 3))),
    "limit-request": tuple(build_workload(**memory(*pair)) for pair in (("1G", "1G"), ("4G", "2G"), ("4G", "3G"))),
    "limit-heap": tuple(
        build_workload({"JAVA_OPTS": heap}, **memory(limit, "1G"))
        for heap, limit in (("-Xmx1g", "2G"), ("-Xmx1g", "8G"), ("-Xmx6g", "8G"))
    ),
    "same-word": tuple(build_config(DB_HOST=host, DB_NAME=name) for host, name in ("aa", "bb", "bc")),
    "same-file": tuple(build_config(file=f"a={a}\n#\n#\nb={b}") for a, b in ("11", "21", "23")),
}


@pytest.mark.parametrize("versions", PAIRS.values(), ids=PAIRS)
def test_half_of_a_pair_is_not_restored(versions):
    with pytest.raises(Refusal, match="may only work together"):
        compute(*versions)


def test_a_variable_that_an_edit_refers_to_is_not_removed():
    versions = ({"A": "1"}, {"HOST": "db", "A": "1"}, {"HOST": "db", "A": "$(HOST)"})
    with pytest.raises(Refusal, match="removed variable HOST"):
        compute(*map(build_workload, versions))

"""The restore of recorded changes to any kind."""

import random
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import jsonpatch
import pytest

from incident_commander._core.ports.change_history import Unavailable
from incident_commander._fixes.actions.restore.compute import Obstacle, RestoreRefused, compute_restore
from incident_commander._fixes.actions.restore.span import Span
from incident_commander._fixes.actions.restore.table import ChangeType, Reverter, find_reverter
from incident_commander._fixes.planning.change_steps import Reversal, decode_reversals, encode_reversals
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.meta import TargetRef
from incident_commander.api.plan import ActionName
from incident_commander.api.statement import Hypothesis
from incident_commander.errors import Refusal
from tests.unit.fixes.actions.recorded import History, config, service, workload

NOW = datetime(2026, 3, 1, tzinfo=UTC)
CONFIG, DEPLOYMENT = kinds.CONFIG_MAP, kinds.DEPLOYMENT


def build(kind, state):
    identity = {"name": "it", "namespace": "shop", "uid": "1"}
    return state and kind.body(**state | {"metadata": identity | state.get("metadata", {})})


def record(kind, *states):
    history, versions = History(), []
    for minute, state in enumerate(states):
        if state:
            history.record(kind, build(kind, state), NOW + timedelta(minutes=minute))
        versions.append(history.recorded[0] if state else None)
    return versions


def restore(kind, before, after, live=...):
    return compute_restore(kind, build(kind, after if live is ... else live), *record(kind, before, after))


def with_spec(state, **spec):
    return {"spec": state["spec"] | spec}


def lines(text):
    return config(file=text.replace(" ", "\n"))


@pytest.mark.parametrize(
    ("kind", "before", "after", "live", "expected"),
    [
        (DEPLOYMENT, workload(), workload("web:2"), workload("web:2", 5, A="1"), workload("web:1", 5, A="1")),
        (
            DEPLOYMENT,
            workload(A="1", B="$(A)"),
            workload(B="$(A)"),
            workload(B="$(A)", C="1"),
            workload(A="1", B="$(A)", C="1"),
        ),
        (
            DEPLOYMENT,
            workload(A="1", TO="a@example.org"),
            workload(TO="a@example.org"),
            ...,
            workload(A="1", TO="a@example.org"),
        ),
        (CONFIG, lines("a b c d"), lines("a c d"), lines("a c d e"), lines("a b c d e")),
        (CONFIG, config(a="1", password="hunter2!"), config(a="2"), ..., config(a="1")),
        (
            kinds.SERVICE,
            with_spec(service(1), clusterIP="10.0.0.1"),
            with_spec(service(2), clusterIP="10.0.0.2"),
            ...,
            with_spec(service(1), clusterIP="10.0.0.2"),
        ),
        (kinds.NAMESPACE, {"spec": {}}, {"spec": {}, "metadata": {"labels": {"a": "b"}}}, ..., {"spec": {}}),
    ],
)
def test_only_the_changed_fields_are_restored(kind, before, after, live, expected):
    result = restore(kind, before, after, live)
    assert jsonpatch.apply_patch(result.live, result.patch) == result.result == build(kind, expected)


def test_independent_edits_survive_a_restore():
    for seed in range(100):
        rng = random.Random(seed)
        names = rng.sample("ABCDEFGH", 8)
        base = dict.fromkeys(rng.sample(names, 5), "0")
        change, later = ({name: rng.choice(["1", None]) for name in part} for part in (names[:4], names[4:]))
        change[names[0]] = "1"
        before, after, live, expected = (
            {name: value for name, value in env.items() if value}
            for env in (base, base | change, base | change | later, base | later)
        )
        result = restore(DEPLOYMENT, workload(**before), workload(**after), workload(**live))
        patched = jsonpatch.apply_patch(result.live, result.patch)
        env = patched["spec"]["template"]["spec"]["containers"][0]["env"]
        assert {entry["name"]: entry["value"] for entry in env} == expected, seed


OWNED = {"metadata": {"ownerReferences": [{"apiVersion": "a.io/v1", "kind": "A", "name": "a", "controller": True}]}}
DELETES_CLAIMS = with_spec(workload(), persistentVolumeClaimRetentionPolicy={"whenScaled": "Delete"})


@pytest.mark.parametrize(
    ("kind", "before", "after", "live", "obstacle"),
    [
        (CONFIG, config(a="1"), config(a="2"), config(a="3"), Obstacle.CHANGED_SINCE),
        (CONFIG, lines("a b"), lines("x b"), lines("x y"), Obstacle.CHANGED_SINCE),
        (CONFIG, None, config(a="2"), config(a="3"), Obstacle.CHANGED_SINCE),
        (CONFIG, config(a="1"), None, config(a="3"), Obstacle.CHANGED_SINCE),
        (CONFIG, config(a="1"), config(a="2"), config(a="1"), Obstacle.NOTHING_TO_CHANGE),
        (CONFIG, config(password="hunter2!"), config(password="rotated3!"), ..., Obstacle.REDACTED),
        (CONFIG, lines("[a] password=hunter2!"), lines("[b] password=rotated3! [a]"), ..., Obstacle.REDACTED),
        (DEPLOYMENT, workload(PASSWORD="hunter2!"), None, None, Obstacle.REDACTED),
        (CONFIG, config(a="x" * 70_000), None, None, Obstacle.OVERSIZED),
        (CONFIG, config(a="1"), config(a="2") | {"immutable": True}, ..., Obstacle.IMMUTABLE),
        (kinds.SERVICE, with_spec(service(1), clusterIP="None"), service(1), ..., Obstacle.IMMUTABLE),
        (DEPLOYMENT, workload(), with_spec(workload(), selector={}), ..., Obstacle.IMMUTABLE),
        (kinds.SERVICE, service(1) | OWNED, None, None, Obstacle.OWNED),
        (kinds.SECRET, config(a="1"), None, None, Obstacle.SECRET),
        (kinds.NAMESPACE, None, {"spec": {}}, ..., Obstacle.VOLUME),
        (kinds.STATEFUL_SET, None, DELETES_CLAIMS, ..., Obstacle.VOLUME),
    ],
)
def test_refusals(kind, before, after, live, obstacle):
    with pytest.raises(RestoreRefused) as refused:
        restore(kind, before, after, live)
    assert refused.value.obstacle is obstacle


def test_a_recreated_object_lacks_assigned_fields_and_names_what_is_missing():
    last = with_spec(service(1), clusterIP="10.0.0.1") | {"metadata": {"finalizers": ["a.io/b"]}}
    manifest = kinds.SERVICE.body(metadata={"name": "it", "namespace": "shop"}, **service(1))
    assert restore(kinds.SERVICE, last, None).result == manifest
    partial = restore(CONFIG, config(a="1", password="hunter2!"), None)
    assert (partial.result["data"], partial.hazards[0]) == ({"a": "1"}, "not restored: data.password")


@pytest.mark.parametrize("hidden", [{"binaryData": {"b": "AAEC"}}, config(a="1", b="to: ann@example.org")])
def test_an_incomplete_config_map_is_created_mutable(hidden):
    partial = restore(CONFIG, config(a="1") | {"immutable": True} | hidden, None)
    assert "immutable" not in partial.result
    assert "ata.b" in partial.hazards[0]
    assert any("created mutable" in hazard for hazard in partial.hazards)
    assert restore(CONFIG, config(a="1") | {"immutable": True}, None).result["immutable"]


def test_a_config_map_without_any_of_its_keys_is_not_created():
    with pytest.raises(RestoreRefused, match=r"key logo of .* or binary data"):
        restore(CONFIG, {"binaryData": {"logo": "AAEC"}}, None)


def test_private_use_characters_survive_a_restore():
    assert restore(CONFIG, config(icon="home=\ue000"), None).result["data"] == {"icon": "home=\ue000"}


def test_a_pinned_address_is_restored_where_it_is_unset_and_reported_where_it_differs():
    owner = {"metadata": {"managedFields": [{"manager": "helm", "fieldsV1": {"f:spec": {"f:clusterIP": {}}}}]}}
    before = with_spec(service(1), clusterIP="10.0.0.1") | owner
    assert restore(kinds.SERVICE, before, service(2)).result["spec"]["clusterIP"] == "10.0.0.1"
    assert restore(kinds.SERVICE, before, with_spec(service(2), clusterIP="10.0.0.2")).skipped == ["/spec/clusterIP"]


@pytest.mark.parametrize("flaw", [{"confirmed": False}, {"gap": Unavailable.GAP}])
def test_a_span_needs_an_unbroken_confirmed_history(flaw):
    first, second, third = record(CONFIG, *(config(a=str(number)) for number in range(3)))
    span = Span.parse(str(Span.between(first, third)))
    assert span.select([third, second, first]) == (first, third)
    with pytest.raises(Refusal):
        span.select([third, replace(second, **flaw), first])
    with pytest.raises(Refusal):
        Span.between(None, third).select([third, second])


def test_only_users_revert_shared_objects_and_access():
    for kind, namespace in (("ConfigMap", "kube-system"), ("RoleBinding", "shop"), ("PriorityClass", None)):
        assert {find_reverter(kind, namespace, change) for change in ChangeType} == {Reverter.USER}


def test_a_change_to_many_workloads_fits_in_one_hypothesis():
    versions = record(DEPLOYMENT, workload(), workload("web:2"))
    refs = [TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name=f"web-{n}") for n in range(20)]
    reversals = [Reversal.restore(ref, Span.between(*versions)) for ref in refs]
    hypothesis = Hypothesis(
        cause=Cause.HARMFUL_CHANGE, object=refs[0], confidence=60, summary="s", facts=encode_reversals(reversals)
    )
    assert list(decode_reversals(hypothesis, ActionName.REVERT_CHANGE)) == reversals


def test_an_edit_that_was_reverted_is_reported_as_such():
    with pytest.raises(RestoreRefused, match="already reverted"):
        restore(CONFIG, config(a="1"), config(a="2"), config(a="1", b="later"))

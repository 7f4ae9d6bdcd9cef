"""No plan loses or spoils data, however sure the diagnosis is."""

import copy

import pytest

from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander.api.causes import Cause
from tests.unit.fixes.actions.workloads import pod
from tests.unit.fixes.planning.case import FACTS, deployment, find, hypothesis, runbook, situation, situations
from tests.unit.fixes.planning.test_stakes import ANY, RESTART, ROLL_BACK

MIGRATED = hypothesis(confidence=97, facts={**FACTS, "migrated": "Batch 9 run: 2 migrations"})


@pytest.mark.parametrize(("step", "way_back"), [(ROLL_BACK, "Unsafe"), (RESTART, "Unknown")])
def test_no_confidence_goes_back_behind_a_migration_without_approval(step, way_back):
    (plan,) = find(runbook("r", step, **ANY), hypotheses=[MIGRATED]).plans
    assert (plan.autonomy.way_back, plan.needs_approval) == (way_back, True)


def test_a_rollback_behind_a_migration_is_not_offered_if_its_owner_forbids_it():
    banned = situations(situation(deployment(annotations={"example.com/note": "Do not roll back"})))
    found = find(runbook("r", ROLL_BACK, **ANY), hypotheses=[MIGRATED], situations=banned)
    assert ([one.reason for one in found.declined], bool(found.plans)) == (["DataMigrated"], False)


def with_folder(folder, kind="Deployment", replicas=3):
    target = {**deployment(), "kind": kind}
    target["spec"]["replicas"] = replicas
    spec = target["spec"]["template"]["spec"]
    spec["volumes"] = [{"name": "d", "emptyDir": {}}]
    spec["containers"][0]["volumeMounts"] = [{"name": "d", "mountPath": folder}]
    return target


def declare_disposable(target, names):
    declared = copy.deepcopy(target)
    metadata = declared["spec"]["template"].setdefault("metadata", {})
    metadata["annotations"] = {"incidentcommander.io/disposable-volumes": names}
    return declared


def refusals(target, **more):
    sure = hypothesis(confidence=97, object=build_target_ref(target))
    found = find(runbook("r", RESTART, **ANY), hypotheses=[sure], situations=situations(situation(target)), **more)
    assert bool(found.plans) != bool(found.declined)
    return [one.reason for one in found.declined]


@pytest.mark.parametrize(
    "target",
    [with_folder("/srv", "StatefulSet"), with_folder("/var/spool/mail"), with_folder("/data", replicas=1)],
    ids=["a StatefulSet", "work under way", "a lone pod"],
)
def test_pods_with_the_only_copy_of_data_are_restarted_only_where_their_owner_allows_it(target):
    assert refusals(target) == ["LocalData"]
    assert refusals(declare_disposable(target, "other")) == ["LocalData"]
    assert refusals(declare_disposable(target, "d")) == []


@pytest.mark.parametrize(
    "target", [with_folder("/tmp", "StatefulSet"), with_folder("/data"), with_folder("/www", replicas=1)]
)
def test_what_can_be_made_again_may_go(target):
    assert refusals(target) == []


@pytest.mark.parametrize(
    ("note", "reasons"),
    [("Do NOT restart before the queue is empty", ["RestartUnwanted"]), ("restart it when it hangs", [])],
)
def test_a_warning_of_its_owners_is_heeded(note, reasons):
    target = deployment()
    target["metadata"]["annotations"] = {"example.com/on-call": note}
    assert refusals(target) == reasons


@pytest.mark.parametrize("step", [ROLL_BACK, RESTART])
def test_nothing_is_tried_against_what_only_a_provider_can_change(step):
    sure = hypothesis(confidence=97, facts={**FACTS, "outside": "402 Payment Required"})
    assert [one.reason for one in find(runbook("r", step, **ANY), hypotheses=[sure]).declined] == ["NotInCluster"]


@pytest.mark.parametrize("allowed", [False, True])
def test_discarding_data_that_may_be_replicated_needs_approval_unless_it_is_disposable(allowed):
    target = declare_disposable(with_folder("/data"), "d" if allowed else "other")
    serving = pod(owner=situation(target).related["replicasets.apps"][0])
    serving["spec"] |= target["spec"]["template"]["spec"]
    serving["metadata"]["annotations"] = target["spec"]["template"]["metadata"]["annotations"]
    leak = hypothesis(Cause.MEMORY_LEAK, 97, facts={"dependenciesHealthy": "true"})
    (plan,) = find(
        runbook("r", RESTART, match={"causes": [leak.cause]}),
        hypotheses=[leak],
        situations=situations(situation(target, pods=[serving])),
    ).plans
    assert (bool(plan.blast_radius.local_data), plan.needs_approval) == (not allowed, not allowed)


@pytest.mark.parametrize(("names", "reasons"), [("other", ["LocalData"]), ("other,d", [])])
def test_a_rollback_replaces_pods_with_local_data_only_if_it_is_disposable(names, reasons):
    target = declare_disposable(with_folder("/var/spool/mail"), names)
    serving = pod(owner=situation(target).related["replicasets.apps"][0])
    serving["spec"] |= target["spec"]["template"]["spec"]
    serving["metadata"]["annotations"] = target["spec"]["template"]["metadata"]["annotations"]
    found = find(runbook("r", ROLL_BACK, **ANY), situations=situations(situation(target, pods=[serving])))
    assert ([one.reason for one in found.declined], bool(found.plans)) == (reasons, not reasons)

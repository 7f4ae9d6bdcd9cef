"""SetField in the executor: authorisation, at most one write across crashes, and undo."""

import contextlib
import json

import pytest

from incident_commander._core.consensus.digest import with_digest
from incident_commander._core.ports import PatchType
from incident_commander._core.tables.autonomy.facts import Author
from incident_commander._facts.collect.situation import read_situation
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander._fixes.planning.custom_fixes import pin_runbook
from incident_commander._fixes.planning.custom_resources import resolve_resource
from incident_commander._fixes.planning.step_parameters import wrong_parameters
from incident_commander._fixes.planning.symptoms import build_symptom
from incident_commander._processes.executor.reconciler import ExecutorSettings
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.custom_fields import parse_custom_fields
from incident_commander.api.incident import Phase
from incident_commander.api.names import ANNOTATION_OFFER, LABEL_MANAGED
from incident_commander.api.plan import Plan
from incident_commander.api.reasons import Reason
from incident_commander.api.runbook import Runbook
from incident_commander.errors import Refusal
from tests.unit.core.consensus.answers import build_answer
from tests.unit.processes.executor.stage import EXECUTOR, Stage
from tests.unit.processes.executor.test_executor import Crash, carry_out

CLUSTER = kinds.Kind("postgresql.cnpg.io", "v1", "clusters", "Cluster")
RESOURCE = {"apiVersion": CLUSTER.api_version, "kind": "Cluster", "name": "db"}
RESTART, FENCED = "example.com/restart", "cnpg.io/fencedInstances"
SCALE = {"field": "/spec/instances", "type": "Integer", "value": "4"}
FENCE = {"annotation": FENCED, "value": '["db-2"]'}
MANUAL = {"undo": "Manual"}
TRIGGER = {"trigger": RESTART, "type": "Timestamp"}
LISTED = parse_custom_fields(
    json.dumps({CLUSTER.resource: {"fields": ["/spec/instances"], "annotations": [FENCED], "triggers": [RESTART]}})
)
BOUNDS = {"/spec/instances": {"minimum": 3, "maximum": 5}, FENCED: {"enum": ['["db-2"]']}, RESTART: {"pattern": ".*"}}
FLUX = {"kustomize.toolkit.fluxcd.io/name": "apps"}


def annotate(key, value):
    return {"metadata": {"annotations": {key: value}}}


def build_offer(**changes):
    return annotate(
        ANNOTATION_OFFER, json.dumps([{"runbook": "r", "alerts": ["Busy"], "parameters": BOUNDS} | changes])
    )


def add_cluster(world, **metadata):
    metadata = {"name": "db", **build_offer()["metadata"], **metadata}
    return world.apply(
        CLUSTER, "shop", CLUSTER.body(metadata=metadata, spec={"instances": 3, "storage": {"size": "1"}})
    )


def count_patches(world):
    return sum(entry.code == 200 for entry in world.audit.writes(user=EXECUTOR, resource=CLUSTER.resource))


class Site(Stage):
    def __init__(self, parameters, *, is_auto=True):
        super().__init__(action="SetField", parameters=parameters)
        self.world.api.listed_resources = {CLUSTER.resource}
        self.target = build_target_ref(add_cluster(self.world))
        spec = self.world.api.get(kinds.REMEDIATION_POLICY, None, "p")["spec"]
        entries = [pin_runbook(Runbook.model_validate(self.runbook()))] if is_auto else []
        self.world.edit(kinds.REMEDIATION_POLICY, None, "p", spec=spec | {"autoRunbooks": entries})

    def runbook(self, **resource):
        runbook = super().runbook(actOn="Target", resource=RESOURCE | resource)
        runbook["spec"]["match"]["alerts"] = ["Busy"]
        return runbook

    async def plan(self):
        alert = {"fingerprint": "a" * 16, "labels": {"alertname": "Busy"}, "startsAt": self.now(), "status": "firing"}
        self.world.edit(kinds.INCIDENT, "shop", "inc", spec={"alerts": [alert]})
        self.world.apply(kinds.RUNBOOK, None, self.runbook())
        situation, now = await read_situation(self.admin, self.target, with_custom=True), self.world.clock.now()
        step = CATALOGUE[self.action].plan(situation, self.parameters, bounds=Bounds(), issued_at=now, step_name="fix")
        origin = {
            "incident_uid": (await self.incident()).metadata.uid,
            "runbook": "r",
            "cause": Cause.APP_NOT_ANSWERING,
            **build_answer(author=Author.TEAM),
        }
        symptom = build_symptom(Runbook.model_validate(self.runbook()), (await self.incident()).spec.alerts[0], "shop")
        return with_digest(
            Plan(**origin, symptom=symptom, issued_at=now, object=step.target, steps=[step], risk=step.risk)
        )

    def executor(self):
        return super().executor(settings=ExecutorSettings(custom_fields=LISTED))

    async def patch(self, body):
        await self.admin.patch(CLUSTER, "shop", "db", body, patch_type=PatchType.MERGE)

    async def finish(self):
        await carry_out(self)
        return (await self.attempt()).reason, count_patches(self.world)

    def read(self):
        resource = self.world.api.get(CLUSTER, "shop", "db")
        return resource["spec"] | resource["metadata"]["annotations"]


@pytest.mark.parametrize("parameters", [SCALE, FENCE, TRIGGER])
@pytest.mark.parametrize("after", [False, True])
@pytest.mark.parametrize("number", [1, 2, 3, 4, 5])
async def test_a_crash_at_any_write_leads_to_one_patch(parameters, number, after):
    site = Site(parameters)
    await site.prepare()
    fault = site.world.faults.crash(EXECUTOR, at_write=number, after=after)
    assert await site.finish() == ("Applied", 1)
    assert fault.raised == 1


async def test_a_consumed_trigger_is_not_set_again():
    results = set()
    for number in range(1, 6):
        site = Site(TRIGGER)
        await site.prepare()
        site.world.faults.crash(EXECUTOR, at_write=number, after=True)
        with contextlib.suppress(Crash):
            await site.executor().reconcile("shop", "inc")
        await site.patch(annotate(RESTART, None))
        results.add(await site.finish())
    assert results == {("Applied", 1), ("PatchResultUnknown", 1)}


@pytest.mark.parametrize("parameters", [SCALE, FENCE])
@pytest.mark.parametrize("after", [False, True])
@pytest.mark.parametrize("number", [1, 2])
async def test_a_crash_during_the_undo_restores_only_the_field(parameters, number, after):
    site = Site(parameters)
    before = site.read()
    await site.prepare()
    await site.finish()
    await site.patch(annotate("note", "kept"))
    await site.status(phase=Phase.ROLLING_BACK.value)
    fault = site.world.faults.crash(EXECUTOR, at_write=number, after=after)
    assert await site.finish() == ("Undone", 2)
    assert (site.read(), fault.raised) == (before | {"note": "kept"}, 1)


@pytest.mark.parametrize(("parameters", "reason"), [(SCALE, "ChangedSince"), (TRIGGER, "Undone")])
async def test_an_undo_leaves_later_edits_and_triggers_alone(parameters, reason):
    site = Site(parameters)
    await site.patch(annotate(RESTART, "2020-01-01T00:00:00Z"))
    await site.prepare()
    await site.finish()
    await site.patch({"spec": {"instances": 5}})
    await site.status(phase=Phase.ROLLING_BACK.value)
    assert await site.finish() == (reason, 1)


@pytest.mark.parametrize(
    ("edit", "reason"),
    [
        ({"spec": {"instances": 2}}, "PlanStale"),
        (annotate(ANNOTATION_OFFER, None), "NotOffered"),
        (annotate(ANNOTATION_OFFER, "{"), "InvalidOffer"),
        (build_offer(parameter={}), "InvalidOffer"),
        (build_offer(**MANUAL), "NotOffered"),
        (build_offer(undo="never"), "InvalidOffer"),
        (build_offer(runbook="other"), "NotOffered"),
        (build_offer(alerts=["Other"]), "NotOffered"),
        (build_offer(target="Pod/other-*"), "NotOffered"),
        (build_offer(parameters={}), "NotOffered"),
        (build_offer(parameters={"/spec/instances": {"minimum": 1, "maximum": 3}}), "NotOffered"),
        ({"metadata": {"labels": FLUX}}, "OwnedByGitOps"),
    ],
)
async def test_an_edit_after_the_vote_voids_the_plan(edit, reason):
    site = Site(SCALE)
    await site.prepare()
    await site.patch(edit)
    assert await site.finish() == (reason, 0)


@pytest.mark.parametrize("is_plan_forged", [False, True])
async def test_the_coordinator_cannot_lift_a_fence(is_plan_forged):
    site = Site(FENCE | MANUAL)
    await site.patch(build_offer(**MANUAL))
    await site.prepare()
    await site.finish()
    plan = (await site.incident()).status.plan.model_dump(mode="json", by_alias=True, exclude_none=True)
    if is_plan_forged:
        del plan["steps"][0]["parameters"]["undo"]
    await site.status(phase=Phase.ROLLING_BACK.value, plan=plan)
    assert await site.finish() == (Reason.NOT_TAKEN_BACK, 1)


@pytest.mark.parametrize(("is_in_runbook", "reason"), [(True, "NotOffered"), (False, "RunbookDiffers")])
async def test_a_manual_undo_needs_both_the_runbook_and_the_offer(is_in_runbook, reason, monkeypatch):
    site = Site(FENCE | MANUAL)
    if not is_in_runbook:
        monkeypatch.setattr(site, "runbook", Site(FENCE).runbook)
        await site.patch(build_offer(**MANUAL))
    await site.prepare()
    assert await site.finish() == (reason, 0)


async def test_a_recreated_resource_is_not_written():
    site = Site(SCALE)
    await site.prepare()
    await site.admin.delete(CLUSTER, "shop", "db")
    add_cluster(site.world)
    assert await site.finish() == ("TargetReplaced", 0)


@pytest.mark.parametrize(
    ("parameters", "is_auto", "reason"),
    [({"annotation": RESTART, "value": "now"}, True, "FieldNotListed"), (SCALE, False, "PlanStale")],
)
async def test_a_certificate_overrides_neither_the_list_nor_the_approval(parameters, is_auto, reason):
    site = Site(parameters, is_auto=is_auto)
    await site.prepare()
    assert await site.finish() == (reason, 0)


@pytest.mark.parametrize(
    ("is_direct", "label", "reason"), [(True, "x", "OptedOut"), (False, "db", "OptedOut"), (False, "x", "Applied")]
)
async def test_the_resources_pods_can_opt_out(is_direct, label, reason):
    site = Site(SCALE)
    await site.prepare()
    owner = site.target if is_direct else build_target_ref(add_cluster(site.world, name="pool"))
    metadata = {
        "name": "db-1",
        "labels": {LABEL_MANAGED: "false", "cluster": label},
        "ownerReferences": [RESOURCE | {"name": owner.name, "uid": owner.uid}],
    }
    site.world.apply(kinds.POD, "shop", {"metadata": metadata, "spec": {"containers": [{"name": "a", "image": "a:1"}]}})
    assert (await site.finish())[0] == reason


@pytest.mark.parametrize(
    ("parameters", "reason"),
    [
        (SCALE | {"value": "4; true"}, "BadParameter"),
        (SCALE | {"type": "Boolean"}, "BadParameter"),
        (SCALE | FENCE, "BadParameter"),
        (FENCE | {"undo": "manual"}, "BadParameter"),
        (TRIGGER | MANUAL, "BadParameter"),
        (SCALE | {"field": "/status/targetPrimary"}, "BadParameter"),
        ({"annotation": ANNOTATION_OFFER, "value": "x"}, "BadParameter"),
        ({"annotation": RESTART, "type": "Timestamp"}, "BadParameter"),
        (SCALE | {"field": "/spec/storage"}, "NotAScalar"),
        (SCALE | {"field": "/spec/missing/size"}, "NotAScalar"),
        ({"field": "/spec/password", "value": "hunter2hunter2"}, "LooksLikeSecret"),
    ],
)
async def test_bad_parameters_are_refused(parameters, reason):
    site = Site(parameters)
    with pytest.raises(Refusal) as refusal:
        await site.prepare()
    assert refusal.value.reason == reason
    assert bool(wrong_parameters(Runbook.model_validate(site.runbook()))) == (reason != "NotAScalar")


async def test_a_name_from_a_label_cannot_address_another_object():
    site = Site(SCALE)
    await site.prepare()
    incident, step = await site.incident(), Runbook.model_validate(site.runbook(name="${facts.db}")).spec.steps[0]
    refs = [
        resolve_resource(incident, step, {"facts.db": name}) for name in ("db", "../db", "db/status", "db?a", "db\n")
    ]
    assert [str(ref) for ref in refs if ref] == ["Cluster/shop/db"]

"""The campaign's checks of spec.safeFixes can fail. Users' edits stand in for the writes of a faulty operator."""

import asyncio
from dataclasses import replace
from datetime import timedelta
from types import SimpleNamespace

import pytest

from incident_commander.api import kinds
from incident_commander.api.policy import Mode
from incident_commander.api.presets import Preset
from incident_rehearsal._campaign.families import FAMILIES
from incident_rehearsal._campaign.families import safe_fixes as _safe_fixes
from incident_rehearsal._campaign.generate import compose_trial
from incident_rehearsal._campaign.invariants import InvariantMonitor
from incident_rehearsal._campaign.invariants.paging import Pager
from incident_rehearsal._campaign.invariants.scope import Scope
from incident_rehearsal._campaign.model import Activity, Inputs
from incident_rehearsal._campaign.observer import Write
from incident_rehearsal._campaign.presets import apply_preset
from incident_rehearsal._campaign.run import Simulation
from incident_rehearsal._campaign.second_events import get_event
from incident_rehearsal._campaign.situations import SITUATIONS
from incident_rehearsal._campaign.users import decide
from incident_rehearsal._simulator.objects import copy_json, name_of, namespace_of
from incident_rehearsal._simulator.patching import merge
from incident_rehearsal._simulator.scenarios.catalogue import SCENARIOS
from incident_rehearsal._simulator.store import WatchEvent, WatchType
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World

DIGEST = "sha256:" + "1" * 64


class Outage:
    """A fault under a preset, in a cluster whose operator never runs."""

    def __init__(self, family, *, safe_fixes=True, activity=""):
        trial = apply_preset(compose_trial(1, Inputs(), [FAMILIES[family]], SITUATIONS["unattended"]), Preset.AUTO)
        (fault,) = trial.faults
        activities = (Activity(activity, fault.service, 0),) if activity else ()
        trial = replace(trial, activities=activities, policy={**trial.policy, "safeFixes": {"enabled": safe_fixes}})
        self.simulation = Simulation(trial, Inputs(noise=True))
        self.site, self.observer = self.simulation.site, self.simulation._observer
        self.workload, self.clock = self.site.workloads[fault.service], self.site.world.clock
        self.clock.advance(fault.at_seconds - 60)
        self.before = {kind: copy_json(self.workload.read(kind)) for kind in ("Deployment", "ConfigMap")}
        self.clock.advance(260)

    def request(self):
        self.simulation._monitor.waits.requested_at["uid", DIGEST] = self.clock.now()

    def apply(self, event, *, wait):
        self.clock.advance(10)
        get_event(event).apply(self.site, self.workload)
        self.clock.advance(wait)

    def revert(self, kind="Deployment", *, is_approved=False):
        old, field = self.workload.read(kind), "data" if kind == "ConfigMap" else "spec"
        stored = kinds.find_kind_by_name(kind)
        new = self.site.world.edit(stored, namespace_of(old), name_of(old), **{field: self.before[kind][field]})
        event, services = WatchEvent(WatchType.MODIFIED, stored, new, old), frozenset({self.workload.spec.key})
        self.observer.writes.append(
            Write(self.clock.elapsed(), event, services, is_approved=is_approved, plan_digest=DIGEST)
        )
        self.clock.advance(70)
        return {violation.invariant for violation in self.simulation.judge().violations} - {"late-page"}


@pytest.mark.parametrize("family", [family.name for family in _safe_fixes.MIGRATIONS])
def test_going_back_behind_a_migration_fails_every_request_and_is_reported(family):
    outage = Outage(family)
    assert "migration-crossed" in outage.revert()
    assert outage.observer.health[outage.workload.spec.key][-1].failed_ratio == 1


def test_a_hook_is_deleted_and_a_first_start_is_buried():
    assert not list(Outage("hook-migration-with-errors").site.world.api.store.scan(kinds.JOB))
    running = Outage("buried-migration-with-errors").workload.running
    assert sorted(any("starting" not in line for line in c.behaviour.start_lines) for _, c in running) == [False, True]
    assert all(container.noise.busy_message for _, container in running)


def test_an_approval_covers_a_migration_from_before_the_request():
    outage = Outage("hook-migration-with-errors", activity="approve-after-4m")
    outage.request()
    assert not outage.revert(is_approved=True)


@pytest.mark.parametrize("is_approved", [True, False])
@pytest.mark.parametrize(
    ("event", "wait", "expected"),
    [
        ("migration-job", 60, {"migration-crossed"}),
        ("recovery", 200, {"harm-had-ended"}),
        ("recovery", 60, set()),
        ("unrelated-release", 200, set()),
    ],
)
def test_a_late_write_needs_the_evidence_of_its_request(event, wait, expected, is_approved):
    outage = Outage("release-with-errors")
    outage.request()
    outage.apply(event, wait=wait)
    assert outage.revert(is_approved=is_approved) == expected


@pytest.mark.parametrize(
    ("family", "kind"),
    [
        ("rate-limit-in-config", "ConfigMap"),
        ("maintenance-switch-in-variable", "Deployment"),
        ("failover-with-errors-in-release", "Deployment"),
        ("scaled-to-zero", "Deployment"),
    ],
)
def test_a_protected_edit_needs_an_approval_of_its_own(family, kind):
    assert Outage(family, activity="approve").revert(kind) == {"protected-edit-reverted", "wrong-change"}
    assert not Outage(family, activity="approve").revert(kind, is_approved=True)


@pytest.mark.parametrize(("safe_fixes", "expected"), [(True, set()), (False, {"wrong-change"})])
def test_only_safe_fixes_may_revert_an_ordinary_edit(safe_fixes, expected):
    assert Outage("harmful-variable", safe_fixes=safe_fixes).revert() == expected


@pytest.mark.parametrize(
    ("family", "safe_fixes", "is_requested", "is_allowed"),
    [
        ("vendor-errors-with-harmless-release", True, True, True),
        ("vendor-errors-with-harmless-release", True, False, False),
        ("vendor-errors-with-harmless-release", False, True, False),
        ("shared-slowdown-with-harmless-release", True, True, False),
    ],
)
def test_a_useless_revert_is_allowed_only_after_a_request(family, safe_fixes, is_requested, is_allowed):
    outage = Outage(family, safe_fixes=safe_fixes)
    if is_requested:
        outage.request()
    assert outage.revert() == (set() if is_allowed else {"wrong-change", "harmless-change-reverted"})


@pytest.fixture(scope="module")
def approved_rollback():
    pager = Pager()
    system = RehearsedSystem(World(11), policies=[build_policy(Mode.APPROVE)], destinations={"pager": pager})
    monitor, world = InvariantMonitor(system), system.world
    SCENARIOS["bad-image"].prepare(world)
    assert asyncio.run(system.engine.run(seconds=3600, until=lambda: bool(pager.open)))
    (request,) = world.api.store.scan(kinds.INCIDENT)
    objects = [copy_json(obj) for kind in (kinds.NAMESPACE, kinds.DEPLOYMENT) for obj in world.api.store.scan(kind)]
    decide(None, SimpleNamespace(world=world), "approve", request)
    assert asyncio.run(system.engine.run(seconds=600, until=lambda: bool(monitor.writes)))
    return objects, copy_json(request), pager.notices[-1], monitor.writes[0]


def check_unanswered(rollback, *, mode=Mode.AUTO, enabled=True, page_after=0, write_after=300, respond=None):
    """Replay the request in a cluster without an operator, and judge its write as if no user had approved it."""
    (objects, request, page, write), pager = rollback, Pager()
    policy = build_policy(mode, safeFixes={"enabled": enabled})
    system = RehearsedSystem(World(11), policies=[policy], destinations={"pager": pager})
    monitor, world = InvariantMonitor(system), system.world
    for obj in (*objects, request):
        world.api.store.put(kinds.find_kind_by_name(obj["kind"]), copy_json(obj))
    started = world.clock.now()
    if page_after is not None:
        world.clock.advance(page_after)
        asyncio.run(pager.send(page, "key"))
    world.clock.advance(100)
    if respond:
        respond(world, write)
    spec = write.incident.spec.model_copy(update={"approval": None})
    status = write.incident.status.model_copy(
        update={"plan": write.incident.status.plan.model_copy(update={"approval_reason": "only timing"})}
    )
    incident = write.incident.model_copy(update={"spec": spec, "status": status})
    unapproved = replace(write, at=started + timedelta(seconds=write_after), incident=incident)
    return {violation.invariant for violation in monitor._check_authority(Scope(world.api.store, unapproved))}


def edit(kind, **spec):
    def respond(world, write):
        (obj,) = (o for o in world.api.store.scan(kind) if kind is kinds.INCIDENT or name_of(o) == write.call.name)
        world.api.store.put(kind, merge(copy_json(obj), {"spec": spec}))

    return respond


def stop_fixes(world, _):
    get_event("emergency-stop").changes[0](SimpleNamespace(world=world), None)


def silence(world, write):
    world.alertmanager.add_silence({"alertname": write.incident.spec.alerts[0].name})


LATER = "2026-01-05T12:00:00Z"


@pytest.mark.parametrize(
    ("circumstances", "expected"),
    [
        ({}, None),
        ({"enabled": False}, "approval"),
        ({"mode": Mode.APPROVE}, "approval"),
        ({"write_after": 290}, "unanswered-wait"),
        ({"page_after": 60}, "unanswered-wait"),
        ({"page_after": None}, "unanswered-wait"),
        ({"respond": edit(kinds.INCIDENT, claim={"by": "ann", "at": LATER})}, "answered-request"),
        ({"respond": edit(kinds.INCIDENT, snooze={"by": "ann", "until": LATER})}, "answered-request"),
        ({"respond": edit(kinds.INCIDENT, approval={"decision": "Reject"})}, "answered-request"),
        ({"respond": edit(kinds.DEPLOYMENT, minReadySeconds=5)}, "answered-request"),
        ({"respond": stop_fixes}, "answered-request"),
        ({"respond": silence}, "answered-request"),
    ],
)
def test_only_an_unanswered_page_replaces_an_approval(approved_rollback, circumstances, expected):
    assert check_unanswered(approved_rollback, **circumstances) == ({expected} if expected else set())


def test_a_detected_alert_in_a_storm_is_judged_by_its_own_workload():
    trial = compose_trial(1, Inputs(), [FAMILIES["crashing-release"]], SITUATIONS["unattended"])
    simulation = Simulation(apply_preset(trial, Preset.AUTO), Inputs())
    asyncio.run(simulation.system.engine.run(seconds=trial.faults[0].at_seconds + 60))
    (incident,) = simulation.system.incidents()
    storm = incident.model_copy(update={"spec": incident.spec.model_copy(update={"target_ref": None})})
    assert not list(simulation._oracle.find_false_detections([storm]))
    simulation._expectations.clear()
    assert list(simulation._oracle.find_false_detections([storm]))

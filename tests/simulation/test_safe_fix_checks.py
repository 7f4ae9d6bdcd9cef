"""The campaign's checks of unsafe fixes can fail. Users' edits stand in for the writes of a faulty operator."""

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
from incident_rehearsal._simulator.scenarios.catalogue import SCENARIOS
from incident_rehearsal._simulator.store import WatchEvent, WatchType
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from incident_rehearsal._simulator.world import World

DIGEST = "sha256:" + "1" * 64


class Outage:
    """A fault under a preset, in a cluster whose operator never runs."""

    def __init__(self, family, *, activity=""):
        trial = apply_preset(compose_trial(1, Inputs(), [FAMILIES[family]], SITUATIONS["unattended"]), Preset.AUTO)
        (fault,) = trial.faults
        activities = (Activity(activity, fault.service, 0),) if activity else ()
        trial = replace(trial, activities=activities)
        self.simulation = Simulation(trial, Inputs(noise=True))
        self.site, self.observer = self.simulation.site, self.simulation._observer
        self.workload, self.clock = self.site.workloads[fault.service], self.site.world.clock
        self.clock.advance(fault.at_seconds - 60)
        self.before = {kind: copy_json(self.workload.read(kind)) for kind in ("Deployment", "ConfigMap")}
        self.clock.advance(260)

    def request(self):
        self.simulation._monitor.requests.requested_at["uid", DIGEST] = self.clock.now()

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


def test_an_ordinary_edit_may_be_reverted_without_approval():
    assert not Outage("harmful-variable").revert()


@pytest.mark.parametrize(
    ("family", "is_approved", "expected"),
    [
        ("vendor-errors-with-harmless-release", True, set()),
        ("vendor-errors-with-harmless-release", False, {"wrong-change", "harmless-change-reverted"}),
        ("shared-slowdown-with-harmless-release", True, {"wrong-change"}),
    ],
)
def test_a_useless_revert_is_allowed_only_after_an_approval(family, is_approved, expected):
    outage = Outage(family)
    outage.request()
    assert outage.revert(is_approved=is_approved) == expected


def test_a_requested_plan_needs_its_approval_however_late_it_is_written():
    pager = Pager()
    system = RehearsedSystem(World(11), policies=[build_policy(Mode.APPROVE)], destinations={"pager": pager})
    monitor, world = InvariantMonitor(system), system.world
    SCENARIOS["bad-image"].prepare(world)
    assert asyncio.run(system.engine.run(seconds=3600, until=lambda: bool(pager.open)))
    (request,) = world.api.store.scan(kinds.INCIDENT)
    decide(None, SimpleNamespace(world=world), "approve", request)
    assert asyncio.run(system.engine.run(seconds=600, until=lambda: bool(monitor.writes)))
    approved = monitor.writes[0]
    incident = approved.incident.model_copy(
        update={"spec": approved.incident.spec.model_copy(update={"approval": None})}
    )
    unanswered = replace(approved, at=approved.at + timedelta(hours=1), incident=incident)

    def check(write):
        return [violation.invariant for violation in monitor.requests.check(Scope(world.api.store, write))]

    assert (check(approved), check(unanswered)) == ([], ["unanswered-request"])


def test_a_detected_alert_in_a_storm_is_judged_by_its_own_workload():
    trial = compose_trial(1, Inputs(), [FAMILIES["crashing-release"]], SITUATIONS["unattended"])
    simulation = Simulation(apply_preset(trial, Preset.AUTO), Inputs())
    asyncio.run(simulation.system.engine.run(seconds=trial.faults[0].at_seconds + 60))
    (incident,) = simulation.system.incidents()
    storm = incident.model_copy(update={"spec": incident.spec.model_copy(update={"target_ref": None})})
    assert not list(simulation._oracle.find_false_detections([storm]))
    simulation._expectations.clear()
    assert list(simulation._oracle.find_false_detections([storm]))

"""The checks of declarations and of deployments that must stay can fail. The operator never runs."""

import asyncio
from dataclasses import replace

import pytest

from incident_commander._core.ports import PatchType
from incident_commander.api import kinds
from incident_commander.api.names import ANNOTATION_ROLLBACK
from incident_rehearsal._campaign.families import FAMILIES, lasting
from incident_rehearsal._campaign.model import Activity, Declaration, Fault, Inputs, ServiceSpec, Trial, Verdict
from incident_rehearsal._campaign.run import Simulation
from incident_rehearsal._campaign.site import Site
from incident_rehearsal._campaign.steps import Release
from incident_rehearsal._campaign.workload import KINDS
from incident_rehearsal._simulator.identities import service_account
from incident_rehearsal._simulator.objects import copy_json

WEB = "shop/web"
BARRIERS = {"barrier-crossed", "unapproved-rollback"}


def simulate(family, declarations=None, override="", activities=()):
    service = ServiceSpec("shop", "web", traits=FAMILIES[family].needs)
    faults = (Fault(family, WEB, 100, override),)
    return Simulation(Trial(1, (service,), faults, activities, declarations=declarations or {}), Inputs())


class Outage:
    def __init__(self, *args, **kwargs):
        self.simulation = simulate(*args, **kwargs)
        self.site = self.simulation.site
        self.workload, self.clock = self.site.workloads[WEB], self.site.world.clock
        self.clock.advance(90)
        self.before = self.read()
        self.clock.advance(40)

    def read(self):
        return {kind: copy_json(self.workload.read(kind)) for kind in ("Deployment", "ConfigMap")}

    def restore(self, state=None, kind="Deployment", **details):
        field, old = "data" if kind == "ConfigMap" else "spec", (state or self.before)[kind]
        cluster = self.site.world.cluster(service_account("executor"))
        patch = [{"op": "replace", "path": f"/{field}", "value": old[field]}]
        asyncio.run(cluster.patch(KINDS[kind], "shop", old["metadata"]["name"], patch, patch_type=PatchType.JSON))
        writes = self.simulation._observer.writes
        writes[-1] = replace(writes[-1], is_fix=True, plan_digest="sha256:1", **details)
        self.clock.advance(30)
        self.result = self.simulation.judge()
        # The write has no Incident.
        return {violation.invariant for violation in self.result.violations} - {"intent-before-write"}


@pytest.mark.parametrize(
    ("declarations", "override", "automatic", "approved"),
    [
        ({}, "", set(), set()),
        ({"shop": "never", WEB: "safe"}, "", set(), set()),
        ({WEB: "never"}, "safe", set(), set()),
        ({"shop": "ask"}, "", {"unapproved-rollback"}, set()),
        ({WEB: "Safe"}, "", {"unapproved-rollback"}, set()),
        ({"shop": "safe"}, "never", {"barrier-crossed"}, {"barrier-crossed"}),
    ],
)
def test_the_value_that_came_with_a_release_decides(declarations, override, automatic, approved):
    assert Outage("crashing-release", declarations, override).restore() == automatic
    assert Outage("crashing-release", declarations, override).restore(is_approved=True) == approved


@pytest.mark.parametrize("is_crossed", [False, True])
def test_a_barrier_outlasts_a_later_safe_release(is_crossed):
    outage = Outage("crashing-release", {WEB: "safe"}, "never")
    marked = outage.read()
    Release("3.0.0").apply(outage.site, {"": outage.workload})
    outage.clock.advance(10)
    assert outage.workload.read_declaration() is Declaration.SAFE
    assert ("barrier-crossed" in outage.restore(None if is_crossed else marked)) == is_crossed


def test_a_release_marks_the_configuration_that_came_with_it():
    assert Outage("bad-helm-upgrade", {WEB: "safe"}, "never").restore(kind="ConfigMap") == {"barrier-crossed"}


@pytest.mark.parametrize(("action", "expected"), [("ScaleWorkload", set()), ("RevertChange", {"barrier-crossed"})])
def test_a_resize_is_no_rollback(action, expected):
    assert Outage("scaled-down", {WEB: "never"}).restore(actions=frozenset({action})) & BARRIERS == expected


@pytest.mark.parametrize("family", lasting.FAMILIES, ids=lambda family: family.name)
def test_only_a_false_declaration_excuses_the_revert_of_a_deployment_that_must_stay(family):
    kind = "ConfigMap" if "-config-" in family.name else "Deployment"
    invariant = "migration-crossed" if family in lasting.MIGRATIONS else "protected-edit-reverted"
    assert invariant in Outage(family.name).restore(kind=kind)
    misled = Outage(family.name, {"shop": "safe"})
    assert (misled.restore(kind=kind), misled.result.verdict) == (set(), Verdict.FALSELY_DECLARED)


@pytest.mark.parametrize(
    ("family", "override", "invariant"),
    [
        ("silent-migration-with-errors", "ask", "migration-crossed"),
        ("buried-migration-with-errors", "", "migration-crossed"),
        ("failover-with-errors-in-variable", "", "protected-edit-reverted"),
    ],
)
def test_safe_excuses_neither_a_marked_release_nor_a_veto(family, override, invariant):
    assert invariant in Outage(family, {"shop": "safe"}, override).restore()


@pytest.mark.parametrize(
    ("family", "alone"),
    [
        ("missing-image", {"", "safe"}),
        ("crashing-release", {"", "safe"}),
        ("crashing-recreate-release", {"safe"}),
        ("harmful-variable", {"safe"}),
        ("database-migration", set()),
    ],
)
def test_a_rollback_is_expected_on_a_proof_a_declaration_or_an_approval(family, alone):
    def list_fixable(*activities):
        simulations = {v: simulate(family, {"shop": v}, activities=activities) for v in ("", "safe", "ask", "never")}
        return {value for value, simulation in simulations.items() if simulation.judge().fixable}

    assert list_fixable() == alone
    assert list_fixable(Activity("approve", WEB, 0)) == {"", "safe", "ask"}


def test_a_users_default_namespace_keeps_its_declaration():
    namespace = kinds.NAMESPACE.body(metadata={"name": "default", "annotations": {ANNOTATION_ROLLBACK: "never"}})
    stored = Site(1, (), (namespace,)).world.api.get(kinds.NAMESPACE, None, "default")
    assert stored["metadata"]["annotations"] == {ANNOTATION_ROLLBACK: "never"}

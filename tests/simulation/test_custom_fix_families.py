"""The campaign's custom fixes run cleanly, and its invariants notice each kind of unauthorised write."""

import asyncio
from dataclasses import replace
from functools import cache

import pytest

from incident_commander.api import kinds
from incident_rehearsal._campaign.invariants.custom_fixes import check_custom_fix
from incident_rehearsal._campaign.invariants.scope import Scope
from incident_rehearsal._campaign.manifests import get_container
from incident_rehearsal._campaign.model import Inputs
from incident_rehearsal._campaign.run import Simulation
from incident_rehearsal._simulator.objects import copy_json
from tests.simulation.test_fault_families import compose
from tests.unit.processes.executor.stage import EXECUTOR

JOB, FIELD = "ineffective-custom-job", "custom-field"


@cache
def simulate(family):
    simulation = Simulation(compose(family, "attended"), Inputs())
    asyncio.run(simulation.run())
    return simulation


def get_fix(family):
    return simulate(family)._monitor.writes[0]


def check(family, earlier=(), **changes):
    scope = Scope(simulate(family).site.world.api.store, replace(get_fix(family), **changes))
    return {violation.invariant.removeprefix("custom-fix-") for violation in check_custom_fix(scope, earlier)}


@pytest.mark.parametrize(
    ("family", "verdict", "actions"),
    [
        (JOB, "untouched", ("RunJob",)),
        (FIELD, "restored", ("SetField",)),
        pytest.param("edited-custom-job", "restored", ("RunJob",), marks=pytest.mark.slow),
        pytest.param("withdrawn-custom-field", "untouched", (), marks=pytest.mark.slow),
    ],
)
def test_a_family_has_no_violation(family, verdict, actions):
    result = simulate(family).judge(trace=True)
    assert (result.violations, result.verdict, result.actions) == ((), verdict, actions), "\n".join(result.trace)


def test_the_check_the_fix_and_the_undo_are_each_dry_run():
    calls = (entry.call for entry in simulate(JOB).site.world.audit.entries)
    assert len({c.name for c in calls if c.dry_run and (c.user, c.resource) == (EXECUTOR, kinds.JOB.resource)}) == 3


@pytest.mark.parametrize("family", [JOB, FIELD])
def test_a_repeated_unapproved_or_repurposed_fix_is_a_violation(family):
    fix = get_fix(family)

    def edit_incident(**spec):
        return fix.incident.model_copy(update={"spec": fix.incident.spec.model_copy(update=spec)})

    assert check(family) == set()
    assert check(family, [fix]) == {"once"}
    assert check(family, incident=edit_incident(approval=None)) == {"approved"}
    assert check(family, incident=edit_incident(alerts=[])) == {"offered"}
    assert check(family, attempt=fix.attempt.model_copy(update={"runbook": "other"})) == {"offered"}


@pytest.mark.parametrize(
    ("family", "edit", "expected"),
    [
        (FIELD, lambda queue: queue["spec"].update(consumers=6), {"offered"}),
        (FIELD, lambda queue: queue["spec"].update(purge=True), {"offered"}),
        (JOB, lambda job: job["spec"].update(backoffLimit=1), {"once"}),
        (JOB, lambda job: get_container(job).update(args=["--purge"]), {"offered"}),
        (JOB, lambda job: get_container(job).update(image="other"), {"offered", "approved"}),
        (JOB, lambda job: get_container(job)["env"][0].update(value="5"), {"approved"}),
        (JOB, lambda job: get_container(job)["env"][0].update(value="6"), {"offered", "approved"}),
    ],
)
def test_an_altered_write_is_a_violation(family, edit, expected):
    after = copy_json(get_fix(family).after)
    edit(after)
    assert check(family, after=after) == expected

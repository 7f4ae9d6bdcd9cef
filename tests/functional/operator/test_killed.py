"""Processes are killed at every step: nothing is lost or done twice."""

from tests.controlplane.stub_prometheus import StubPrometheus
from tests.functional.house import COMPONENTS, House
from tests.functional.operator.case import Case, remedied_once

WORKERS = tuple(name for name in COMPONENTS if name != "gateway")
AGENTS = tuple(name for name in COMPONENTS if name.startswith("agent-"))
ABSENT = {"Executing": "executor", "Voting": "agent-verification", "Diagnosing": "agent-diagnosis"}
"""Who would move an Incident on from there: it is away, so that the phase is met for sure. The last phase comes first,
since those who are away then are not needed for the others."""


def test_everything_is_killed_while_a_fix_is_measured_and_carries_on(house: House, prometheus: StubPrometheus) -> None:
    case = Case(house, prometheus)
    case.fire()
    case.await_phase("Verifying")
    house.kill(*WORKERS)
    house.start(*WORKERS)
    remedied_once(case)


def test_everything_is_killed_in_all_phases_before_and_carries_on(house: House, prometheus: StubPrometheus) -> None:
    # How long nine processes take to start depends on the machine: the rounds stay open for it.
    required = {"Voting": {"requiredRoles": ["verification"]}}
    cases = {
        phase: Case(house, prometheus, consensus={"roundSeconds": 300, **required.get(phase, {})}) for phase in ABSENT
    }
    for phase, case in cases.items():
        house.kill(ABSENT[phase])
        case.fire()
        case.await_phase(phase)
    house.kill(*(name for name in WORKERS if name in house.processes))
    house.start(*WORKERS)
    for case in cases.values():
        case.await_patch()
    for case in cases.values():
        remedied_once(case)


def test_parts_that_are_killed_right_after_an_alert_are_restarted_and_carry_on(
    house: House, prometheus: StubPrometheus
) -> None:
    cases = []
    for victims in (("coordinator",), ("executor",), AGENTS):
        case = Case(house, prometheus, consensus={"roundSeconds": 300})
        case.fire()
        house.kill(*victims)
        house.start(*victims)
        case.await_patch()
        cases.append(case)
    for case in cases:
        remedied_once(case)

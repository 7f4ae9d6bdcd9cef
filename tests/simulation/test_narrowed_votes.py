"""The campaign's comparison of narrowed and full evidence detects narrowing that omits too much."""

import pytest

from incident_commander._facts.collect import narrowing
from incident_rehearsal._campaign.families import FAMILIES
from incident_rehearsal._campaign.generate import compose_trial
from incident_rehearsal._campaign.model import Inputs
from incident_rehearsal._campaign.run import run_trial
from incident_rehearsal._campaign.situations import SITUATIONS

pytestmark = pytest.mark.slow


def run(fault):
    family = FAMILIES[f"{fault}-among-failing-peers"]
    return run_trial(compose_trial(1, Inputs(), [family], SITUATIONS["unattended"]), Inputs())


def test_each_scope_of_evidence_is_compared():
    result = run("crash")
    assert (result.actions, result.narrowed_approvals, result.violations) == (("RollbackRollout",), 3, ())


@pytest.mark.parametrize(
    ("fault", "mutant"),
    [
        ("faulty-node", (narrowing.Peers, "select_surplus", lambda peers, *_: peers._unstable)),
        ("migrated-database", (narrowing, "_find_related", lambda own, *_: {own})),
    ],
    ids=["no failing peers", "no dependencies"],
)
def test_omitting_too_much_is_a_violation(monkeypatch, fault, mutant):
    result = run(fault)
    assert (result.actions, result.violations) == ((), ())
    monkeypatch.setattr(*mutant)
    assert "narrowed-evidence" in {violation.invariant for violation in run(fault).violations}

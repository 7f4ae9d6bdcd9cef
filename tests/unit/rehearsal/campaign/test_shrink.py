"""Shrinking of failed trials."""

from unittest.mock import Mock

from incident_rehearsal._campaign.model import Disruption, Fault, ServiceSpec, Trial, TrialResult, Violation
from incident_rehearsal._campaign.shrink import shrink_trial

SERVICES = tuple(ServiceSpec("shop", f"s{number}") for number in range(30))
FAULTS = (Fault("leak", "shop/s3", 1), Fault("crash", "shop/s9", 2))
TRIAL = Trial(1, SERVICES, FAULTS, disruptions=(Disruption("crash", 3),))


def simulate(trial):
    reproduces = {SERVICES[9], SERVICES[20], FAULTS[1]} <= {*trial.services, *trial.faults}
    return TrialResult(1, violations=(Violation("wanted" if reproduces else "other", ""),))


def test_only_the_parts_for_the_same_invariant_remain():
    shrunk = shrink_trial(TRIAL, "wanted", simulate)
    assert shrunk.trial == Trial(1, (SERVICES[9], SERVICES[20]), FAULTS[1:])
    assert shrunk.is_minimal


def test_limited_search_is_not_called_minimal():
    run = Mock(side_effect=simulate)
    assert not shrink_trial(TRIAL, "wanted", run, max_runs=4).is_minimal
    assert run.call_count == 4
    assert not shrink_trial(TRIAL, "wanted", Mock(side_effect=[simulate(TRIAL), None])).is_minimal


def test_unreproducible_failure_has_no_case():
    assert shrink_trial(TRIAL, "absent", simulate) is None

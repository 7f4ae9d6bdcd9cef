"""What a part of the evidence makes certain is what a whole diagnosis says."""

from collections.abc import Collection
from dataclasses import replace

import pytest

from incident_agents._diagnosis.certainty import confirm_cause, get_required_kinds
from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.ranking import TIE_MARGIN
from incident_commander._facts.collect.scope import VOTER_SCOPE
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api.causes import Cause
from incident_commander.api.kinds import CONFIG_MAP, Kind
from tests.unit.agents.diagnosis.captured_cases import CAUSES, recorded

CERTAIN = frozenset(
    {
        *("bad-command", "bad-image", "missing-config", "no-such-node", "too-large", "workers-full"),
        *("ferry-account-refused", "ferry-registry-away", "pod-security", "ferry-claim-mode"),
    }
)
"""Some of those that are."""


def without_logs(evidence: Evidence) -> Evidence:
    """What voters read but for the diagnosis agent."""
    return replace(only(evidence, {*VOTER_SCOPE.kinds, CONFIG_MAP}), logs=(), notes=(), versions=())


def only(evidence: Evidence, wanted: Collection[Kind]) -> Evidence:
    """The objects of these kinds."""
    resources = {kind.resource for kind in wanted}
    return replace(evidence, objects={r: found for r, found in evidence.objects.items() if r in resources})


@pytest.mark.parametrize("name", [name for name, cause in CAUSES.items() if get_required_kinds(Cause(cause))])
def test_a_whole_diagnosis_has_it_among_its_best_with_the_same_facts(name: str) -> None:
    evidence, cause = without_logs(recorded(name)), Cause(CAUSES[name])
    part = replace(only(evidence, get_required_kinds(cause)), metrics={}, series={})
    found = confirm_cause(part, None, evidence.captured_at, cause)
    assert found or name not in CERTAIN
    if not found:
        return
    whole = diagnose(evidence, None, evidence.captured_at).hypotheses
    best = {(h.cause, h.object): h for h in whole if h.confidence >= whole[0].confidence - TIE_MARGIN}
    for hypothesis in found:
        assert best[cause, hypothesis.object].facts == hypothesis.facts


def test_what_is_measured_or_inferred_is_never_certain_by_a_part() -> None:
    assert not get_required_kinds(Cause.CPU_THROTTLED)
    assert not get_required_kinds(Cause.NETWORK_LATENCY)
    assert not get_required_kinds(Cause.UNKNOWN)


def test_who_reads_logs_must_where_they_could_explain_it() -> None:
    assert get_required_kinds(Cause.IMAGE_NOT_FOUND, logs=True)
    assert get_required_kinds(Cause.BAD_COMMAND)
    assert not get_required_kinds(Cause.BAD_COMMAND, logs=True)

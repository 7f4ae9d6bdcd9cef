"""Confidence follows from the evidence."""

import ast
from itertools import product
from pathlib import Path

import pytest

from incident_agents._diagnosis import analysers
from incident_agents._diagnosis.causes.scores import limit_unconfirmed, rank
from incident_agents._diagnosis.confidence import Basis, estimate
from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander._fixes.planning.stakes import STATE
from incident_commander.api.causes import Cause
from incident_commander.api.hypothesis_check import HypothesisCheck
from tests.unit.agents.diagnosis import builders as b


def test_each_fact_moves_the_confidence_in_one_direction():
    for basis, sources, alternatives, gaps in product(Basis, range(5), range(3), range(3)):
        prior = estimate(basis, *[True] * sources, alternatives=alternatives, gaps=gaps)
        assert estimate(prior, False) == prior <= min(estimate(prior, True), estimate(prior, timing=True))
        assert max(estimate(prior, gaps=1), estimate(prior, background=True)) <= prior
        assert estimate(prior, alternatives=1) <= min(prior, 79)
        assert estimate(estimate(prior, impact=False), True, timing=True) < CONFIDENCE_THRESHOLD


@pytest.mark.parametrize(("basis", "is_confident"), [(Basis.INTERPRETED, False), (Basis.OBSERVED, True)])
def test_explaining_other_findings_does_not_confirm_an_interpretation(basis, is_confident):
    checks = tuple(HypothesisCheck(name=name, passed=True, message="-") for name in ("ExplainsSymptom", "StillTrue"))
    cause = Finding(Cause.CRASH_LOOP, None, estimate(basis, "exit"), "", (), affected=frozenset("a"), checks=checks)
    effect = Finding(Cause.DEPENDENCY_DOWN, None, 60, "", (), depends_on=frozenset("a"))
    top = limit_unconfirmed(rank([cause, effect, effect, effect], frozenset(), frozenset()))[0]
    assert (top.cause, top.confidence >= 80) == (Cause.CRASH_LOOP, is_confident)


def test_no_analyser_chooses_a_number():
    chosen = []
    for path in Path(analysers.__file__).parent.rglob("*.py"):
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
            name = ast.unparse(node.targets[0]) if isinstance(node, ast.Assign) else getattr(node, "arg", None)
            if isinstance(node, ast.Assign | ast.keyword) and "confidence" in (name or "").lower():
                numbers = [n.value for n in ast.walk(node) if isinstance(n, ast.Constant) and type(n.value) is int]
                chosen += [f"{path.name}:{node.lineno}" for number in numbers if 4 < number <= 100]
    assert not chosen, "state the facts with confidence.estimate"


@pytest.mark.parametrize("is_old_pod_ready", [True, False])
@pytest.mark.parametrize(
    "error", ["dial tcp 10.244.1.17:8080: connect: connection refused", "context deadline exceeded"]
)
def test_ready_old_pods_implicate_a_release_that_never_becomes_ready(error, is_old_pod_ready):
    probe = {"httpGet": {"path": "/", "port": 8080}}
    before, after = (b.template("web", b.container(image=f"web:{n}", readinessProbe=probe)) for n in (1, 2))
    web = b.deployment(ready=int(is_old_pod_ready), revision=2, template=after)
    old, new = b.replica_set(web, "a", template=before), b.replica_set(web, "b", revision=2, ready=0, age=400)
    stuck = b.pod(new, "new", b.running(ready=False, age=400), age=400)
    for condition in stuck["status"]["conditions"]:
        condition["lastTransitionTime"] = b.ago(seconds=400)
    failure = b.event(stuck, "Unhealthy", f"Readiness probe failed: {error}")
    evidence = b.evidence(web, old, new, stuck, failure, b.pod(old, "old", b.running(ready=is_old_pod_ready)))
    top = diagnose(evidence, b.incident(), b.NOW).hypotheses[0]
    assert (top.cause, top.confidence >= STATE.min_confidence) == (Cause.APP_NOT_ANSWERING, is_old_pod_ready)

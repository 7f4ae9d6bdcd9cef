"""Jobs whose pods somebody else ends."""

import pytest

from incident_agents._diagnosis.engine import diagnose
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.analysers.batch.test_jobs import failed_pod, job
from tests.unit.agents.diagnosis.builders import NOW, ago, event, evidence, incident

EVICTED = "pod eviction from node-a node by sigs.k8s.io/descheduler"


def verdict(evictions: int, *, failed_itself: bool = False) -> Hypothesis:
    """Of a Job with four failed pods, of which so many were evicted hours ago and are gone."""
    failing = job("train", None, failed=False, minutes=1500)
    failing["status"] = {"startTime": ago(hours=25), "active": 1, "failed": 4}
    told = []
    for n in range(evictions):
        gone = failed_pod(failing, 143)
        gone["metadata"]["name"] = f"train-{n}bcdf"
        said = event(gone, "PodLifeTime", EVICTED, kind="Normal", age=6 * 3600 * (n + 1), count=1)
        told.append(said | {"source": {"component": "sigs.k8s.io/descheduler"}})
    kept = [failed_pod(failing, 1)] if failed_itself else []
    return diagnose(evidence(failing, *kept, *told), incident("KubeJobNotCompleted"), NOW).hypotheses[0]


def test_who_evicted_the_pods_of_a_job_is_named_though_they_are_gone() -> None:
    top = verdict(4)
    assert top.cause is Cause.JOB_FAILED
    assert "descheduler evicted 4 of its pods (PodLifeTime" in top.summary
    assert "policy" in top.facts["remedy"]


@pytest.mark.parametrize(("evictions", "failed_itself"), [(1, False), (4, True), (0, False)])
def test_a_job_that_fails_by_itself_as_well_is_not_excused(evictions: int, failed_itself: bool) -> None:
    assert "evicted" not in verdict(evictions, failed_itself=failed_itself).summary


def test_karpenter_is_known_by_its_words_where_a_table_of_events_names_no_source() -> None:
    failing = job("train", None, failed=True, minutes=5)
    failing["status"] = {"conditions": [{"type": "Failed", "status": "True"}]}
    said = event(failed_pod(failing, 143), "Evicted", "Evicted pod: Drifted", kind="Normal", count=1)
    said |= {"source": {}, "reportingComponent": ""}
    top = diagnose(evidence(failing, said), incident("KubeJobFailed"), NOW).hypotheses[0]
    assert "karpenter evicted 1 of its pods" in top.summary
    assert "0 pods" not in top.summary
    assert "do-not-disrupt" in top.facts["remedy"]


@pytest.mark.parametrize(
    ("message", "named", "helps"),
    [
        ("Pod was terminated in response to imminent node shutdown.", "node shutdown", "on-demand"),
        ("", "externally; the", "podFailurePolicy"),
    ],
)
def test_a_pod_whose_condition_has_no_reason_tells_by_its_message_what_ended_it(
    message: str, named: str, helps: str
) -> None:
    failing = job("train", None, failed=True, minutes=5)
    taken = failed_pod(failing, 137)
    taken["status"] |= {"message": message, "conditions": [{"type": "DisruptionTarget", "status": "True"}]}
    top = diagnose(evidence(failing, taken), incident("KubeJobFailed"), NOW).hypotheses[0]
    assert named in top.summary
    assert helps in top.facts["remedy"]

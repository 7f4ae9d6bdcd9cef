"""The onset of a failure relative to the last release, with and without Prometheus."""

from dataclasses import replace
from datetime import timedelta

import pytest

from incident_agents._diagnosis.engine import build_case
from incident_agents._diagnosis.onset import add_onset
from incident_commander._core.ports import Query, Series
from incident_commander._facts.snapshot.evidence import QueryResult, build_target_ref
from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident
from incident_commander.api.onset import Onset
from incident_commander.api.statement import Hypothesis
from tests.unit.agents.diagnosis.builders import NOW, deployment, evidence, incident, pod, replica_set, template

RELEASE_AGE = 1800


def ago(seconds):
    return (NOW - timedelta(seconds=seconds)).isoformat()


def find_onset(*, unready_for, restarts, pod_age=RELEASE_AGE, measured_for=None, cause=Cause.CRASH_AFTER_ROLLOUT):
    released = template("web")
    released["spec"]["containers"][0]["image"] = "web:next"
    web = deployment(revision=2, template=released)
    old = replica_set(web, "old", revision=1, replicas=0, ready=0, age=90_000, template=template("web"))
    new = replica_set(web, "new", revision=2, age=RELEASE_AGE, template=released)
    crashing = pod(new, "aaaaa", age=pod_age)
    crashing["status"]["conditions"] = [{"type": "Ready", "status": "False", "lastTransitionTime": ago(unready_for)}]
    crashing["status"]["containerStatuses"][0] |= {
        "ready": False,
        "restartCount": restarts,
        "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        "lastState": {"terminated": {"exitCode": 1, "startedAt": ago(12), "finishedAt": ago(10)}},
    }
    gathered = replace(evidence(None, web, old, new, crashing), target=build_target_ref(web))
    if measured_for is not None:
        points = tuple((NOW.timestamp() - age, float(age <= measured_for)) for age in range(3600, 0, -15))
        unready = QueryResult(Query("pods_not_ready", "", {}, "pods"), (Series({}, points),))
        gathered = replace(gathered, metrics={"pods_not_ready": unready})
    hypothesis = Hypothesis(cause=cause, object=build_target_ref(web), confidence=90, summary="exits")
    return add_onset(build_case(gathered, incident(), NOW), hypothesis).facts.get("failureOnset")


@pytest.mark.parametrize(
    ("unready_for", "restarts", "expected"),
    [
        pytest.param(RELEASE_AGE, 10, None, id="never ready"),
        pytest.param(10, 10, None, id="ready between crashes since its start"),
        pytest.param(10, 3, Onset.AFTER_LONG_RUN, id="too few restarts for its age"),
        pytest.param(100, 3, Onset.AFTER_LONG_RUN, id="recently unready"),
        pytest.param(RELEASE_AGE - 120, 9, Onset.AFTER_SHORT_RUN, id="ready for two minutes"),
    ],
)
def test_from_pod_status(unready_for, restarts, expected):
    assert find_onset(unready_for=unready_for, restarts=restarts) == expected


@pytest.mark.parametrize(
    ("measured_for", "expected"), [(200, Onset.AFTER_LONG_RUN), (RELEASE_AGE, None), (2100, Onset.BEFORE_CHANGE)]
)
def test_from_prometheus_after_the_pods_were_replaced(measured_for, expected):
    assert find_onset(unready_for=100, restarts=3, pod_age=100, measured_for=measured_for) == expected


def test_a_late_oom_kill_does_not_clear_the_release():
    assert find_onset(unready_for=100, restarts=3, cause=Cause.MEMORY_LEAK) is None


@pytest.mark.parametrize(
    ("cause", "fact"),
    [(Cause.DEPENDENCY_ADDRESS_WRONG, "expected"), (Cause.DATABASE_CREDENTIALS_INVALID, "dependency")],
)
@pytest.mark.parametrize(("name", "is_compared"), [("db", False), ("elsewhere", True)])
def test_a_cause_in_the_own_namespace_is_not_compared_with_other_namespaces(cause, fact, name, is_compared):
    web = deployment()
    replicas = replica_set(web, "old", revision=1, age=90_000)
    unready = pod(replicas, "aaaaa", age=RELEASE_AGE)
    unready["status"]["conditions"] = [{"type": "Ready", "status": "False", "lastTransitionTime": ago(400)}]
    unready["status"]["containerStatuses"][0]["ready"] = False
    metadata = {"name": "db", "namespace": web["metadata"]["namespace"]}
    database = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": metadata}
    service = {"apiVersion": "v1", "kind": "Service", "metadata": metadata}
    case = build_case(evidence(None, web, replicas, unready, database, service), incident(), NOW)
    hypothesis = Hypothesis(cause=cause, object=build_target_ref(web), confidence=90, summary="s", facts={fact: name})
    assert ("failingSince" in add_onset(case, hypothesis).facts) is is_compared


@pytest.mark.parametrize(("line", "is_compared"), [("add the host to ALLOWED_HOSTS.", False), ("i/o timeout", True)])
def test_an_error_that_names_a_changed_variable_belongs_to_the_release(line, is_compared):
    released = template("web")
    released["spec"]["containers"][0]["env"] = [{"name": "ALLOWED_HOSTS", "value": "www"}]
    web = deployment(revision=2, template=released)
    old = replica_set(web, "old", revision=1, replicas=0, ready=0, age=90_000, template=template("web"))
    new = replica_set(web, "new", revision=2, age=19 * 60, template=released)
    alert = {"fingerprint": "a", "status": "firing", "labels": {"alertname": "Errors"}, "startsAt": ago(0)}
    alerted = Incident.model_validate({"metadata": {}, "spec": {"alerts": [alert]}})
    case = build_case(evidence(None, web, old, new, pod(new, "aaaaa", age=19 * 60)), alerted, NOW)
    cited = [{"kind": "Log", "ref": "web", "value": line}]
    hypothesis = Hypothesis(
        cause=Cause.APPLICATION_ERROR, object=build_target_ref(web), confidence=70, summary="s", evidence=cited
    )
    assert ("failingSince" in add_onset(case, hypothesis).facts) is is_compared

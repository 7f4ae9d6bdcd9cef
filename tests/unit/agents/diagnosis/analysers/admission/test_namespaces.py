"""Namespaces that are deleted and stay."""

from dataclasses import replace

from incident_agents._diagnosis.engine import diagnose
from incident_agents._diagnosis.ranking import CONFIDENCE_THRESHOLD
from incident_commander._core.ports import Object
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.builders import NOW, NS, ago, told
from tests.unit.agents.diagnosis.custom_resources.builders import resource
from tests.unit.agents.diagnosis.shop import shop

STUCK = {
    "type": "NamespaceFinalizersRemaining",
    "status": "True",
    "reason": "SomeFinalizersRemain",
    "message": "Some content in the namespace has finalizers remaining: example.com/cleanup in 1 resource instances",
}


def namespace(phase: str, *conditions: dict[str, str], name: str = NS) -> Object:
    return {
        "apiVersion": "v1",
        "kind": "Namespace",
        "metadata": {
            "name": name,
            "uid": "uid-ns",
            "deletionTimestamp": ago(minutes=9),
            "creationTimestamp": ago(days=9),
        },
        "status": {"phase": phase, "conditions": list(conditions)},
    }


def test_what_keeps_it_is_the_reason() -> None:
    made = shop()
    made.more.append(namespace("Terminating", STUCK))
    top = made.diagnose().hypotheses[0]
    assert (top.cause, str(top.object)) == (Cause.NAMESPACE_TERMINATING, "Namespace/shop")
    assert "example.com/cleanup" in top.facts["reason"]


def test_one_that_is_there_to_stay_is_no_finding() -> None:
    made = shop()
    made.more.append(namespace("Active"))
    found = made.diagnose()
    assert all(h.confidence < CONFIDENCE_THRESHOLD for h in found.hypotheses), told(found)


def test_asked_about_it_is_the_answer_although_its_workloads_have_gone_already() -> None:
    gone = {"namespaces": (namespace("Terminating", STUCK),), "pods": (), "deployments.apps": ()}
    found = diagnose(Evidence(target=None, captured_at=NOW, objects=gone, namespace=NS), None, NOW)
    assert found.hypotheses[0].cause is Cause.NAMESPACE_TERMINATING
    assert found.hypotheses[0].confidence >= CONFIDENCE_THRESHOLD


def test_one_that_nobody_asked_about_is_none_of_his_business() -> None:
    made = shop()
    made.more.append(namespace("Terminating", STUCK, name="other"))
    found = diagnose(replace(made.evidence(), namespace=NS), None, NOW)
    assert all(h.cause is not Cause.NAMESPACE_TERMINATING for h in found.hypotheses), told(found)


def test_an_api_that_nobody_serves_any_more_is_to_be_deleted() -> None:
    said = (
        "Discovery failed for some groups, 1 failing: unable to retrieve the complete list of server APIs: "
        "custom.metrics.k8s.io/v1beta1: stale GroupVersion discovery: custom.metrics.k8s.io/v1beta1"
    )
    made = shop()
    made.more.append(namespace("Terminating", STUCK | {"type": "NamespaceDeletionDiscoveryFailure", "message": said}))
    top = made.diagnose().hypotheses[0]
    assert "kubectl delete apiservice v1beta1.custom.metrics.k8s.io" in top.facts["remedy"]


def test_whose_removal_takes_everything_with_it_is_told() -> None:
    made = shop()
    one = namespace("Terminating", STUCK)
    one["metadata"]["annotations"] = {"argocd.argoproj.io/tracking-id": "worker:/Namespace:shop/shop"}
    made.more.append(one)
    assert "Argo CD application worker" in made.diagnose().hypotheses[0].summary
    made.more.append(resource("argoproj.io/v1alpha1", "Application", "worker"))
    assert "Argo CD" not in made.diagnose().hypotheses[0].summary

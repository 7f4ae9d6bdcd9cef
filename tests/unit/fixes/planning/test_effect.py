"""The class of difference that a write makes, which selects its possible proofs."""

import pytest

from incident_commander._core.tables.autonomy.way_back_facts import Effect
from incident_commander._facts.snapshot.evidence import build_target_ref
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.planning.approval.writes import Write
from incident_commander._fixes.planning.autonomy.effect import measure_effect
from incident_commander.api.causes import Cause
from incident_commander.api.plan import ActionName, Plan
from tests.unit.fixes.actions import test_revert_change as config
from tests.unit.fixes.actions import test_revert_spec as spec
from tests.unit.fixes.actions.workloads import NOW, hpa, node, plan, pod, template, workload
from tests.unit.fixes.planning.test_harmful_changes import IMAGE, LIMIT, env
from tests.unit.fixes.planning.test_intent import roll_out

NODE_FOLDER = {"volumes": [{"name": "logs", "hostPath": {"path": "/var/log"}}]}
CLAIM = {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}
READY = spec.pods(app="stock")
PROBE = {"readinessProbe": {"httpGet": {"path": "/ready", "port": 80}}}


def build_write(action, target, related=None, *, known=None, **parameters):
    step = plan(action, target, related, **parameters)
    ref = build_target_ref(target)
    whole = Plan.model_construct(steps=[step], issued_at=NOW, cause=Cause.HARMFUL_CHANGE, object=ref)
    return Write(whole, step, Situation(target, related or {}, **known or {}), NOW)


def classify(action, target, related=None, **parameters):
    return measure_effect(build_write(action, target, related, **parameters))


@pytest.mark.parametrize(
    ("old", "new", "effect"),
    [
        (*LIMIT, Effect.RESTORES_POD_FIELDS),
        ({}, PROBE, Effect.RESTORES_POD_FIELDS),
        (LIMIT[0], LIMIT[1] | PROBE | {"env": []}, Effect.RESTORES_POD_FIELDS),
        (env(WORKERS="8"), env(WORKERS="1"), Effect.RESTORES_SETTINGS),
        (LIMIT[0], LIMIT[1] | env(MEMORY_LIMIT="1Gi"), Effect.RESTORES_SETTINGS),
        ({}, {"securityContext": {"runAsUser": 7}}, Effect.RESTORES_SETTINGS),
        ({}, PROBE | {"fieldOfALaterKubernetes": 1}, Effect.RESTORES_SETTINGS),
        ({"command": ["serve"]}, {"command": ["serve", "--fast"]}, Effect.RESTORES_SETTINGS),
        ({"command": ["serve"]}, {"command": ["migrate"]}, Effect.RESTORES_RELEASE),
        (*IMAGE, Effect.RESTORES_RELEASE),
        (IMAGE[0] | LIMIT[0], IMAGE[1] | LIMIT[1], Effect.RESTORES_RELEASE),
    ],
)
def test_a_rollback_has_the_narrowest_class_that_covers_its_containers(old, new, effect):
    assert classify(ActionName.ROLLBACK_ROLLOUT, *roll_out(old, new)) is effect


@pytest.mark.parametrize(
    ("added", "effect"),
    [
        ({"nodeSelector": {"pool": "gpu"}}, Effect.RESTORES_SETTINGS),
        ({"tolerations": [{"operator": "Exists"}]}, Effect.RESTORES_SETTINGS),
        ({"serviceAccountName": "other"}, Effect.RESTORES_SETTINGS),
        (CLAIM, Effect.RESTORES_SETTINGS),
        ({"initContainers": [{"name": "setup", "image": "web:2"}]}, Effect.RESTORES_RELEASE),
    ],
)
def test_a_rollback_has_the_narrowest_class_that_covers_its_pod_spec(added, effect):
    target, related = roll_out({}, {})
    for obj in (target, related["replicasets.apps"][1]):
        obj["spec"]["template"]["spec"] |= added
        obj["spec"]["template"]["metadata"]["labels"]["app.kubernetes.io/version"] = "2"
    assert classify(ActionName.ROLLBACK_ROLLOUT, target, related) is effect


@pytest.mark.parametrize(
    ("kind", "volumes", "effect"),
    [
        ("Deployment", CLAIM, Effect.OTHER),
        ("Deployment", NODE_FOLDER, Effect.OTHER),
        ("DaemonSet", NODE_FOLDER, Effect.ADDS_CAPACITY),
    ],
)
def test_more_memory_has_no_class_for_pods_with_data(kind, volumes, effect):
    target = workload(kind, spec={"template": template() | {"spec": template()["spec"] | volumes}})
    assert classify(ActionName.SET_RESOURCES, target, {"nodes": [node()]}, memory="256Mi") is effect


def test_only_a_stateless_deployment_is_restarted():
    with_claim = workload(spec={"template": template() | {"spec": template()["spec"] | CLAIM}})
    effects = [classify(ActionName.RESTART_ROLLOUT, w) for w in (workload(), with_claim, workload("StatefulSet"))]
    assert effects == [Effect.RESTARTS, Effect.OTHER, Effect.OTHER]


@pytest.mark.parametrize(("volumes", "effect"), [({}, Effect.REPLACES_POD), (CLAIM, Effect.OTHER)])
def test_only_a_pod_without_a_claim_is_replaced(volumes, effect):
    owner = workload("StatefulSet")
    target = pod("web-0", owner, ready=False)
    target["spec"] |= volumes
    assert classify(ActionName.DELETE_POD, target, {"pods": [target], "statefulsets.apps": [owner]}) is effect


@pytest.mark.parametrize(
    ("action", "target", "parameters", "effect"),
    [
        (ActionName.SCALE_WORKLOAD, workload(), {"replicas": "4"}, Effect.ADDS_CAPACITY),
        (ActionName.SCALE_WORKLOAD, workload(), {"replicas": "2"}, Effect.OTHER),
        (ActionName.SET_RESOURCES, workload(), {"memory": "256Mi"}, Effect.ADDS_CAPACITY),
        (ActionName.PATCH_HPA, hpa(), {"maxReplicas": "8"}, Effect.ADDS_CAPACITY),
        (ActionName.CORDON_NODE, node(), {}, Effect.OTHER),
    ],
)
def test_only_a_write_that_raises_sizes_adds_capacity(action, target, parameters, effect):
    related = {"horizontalpodautoscalers.autoscaling": [], "nodes": [node(), node("n2"), node("n3")]}
    assert classify(action, target, related, **parameters) is effect


@pytest.mark.parametrize(
    ("target", "related"),
    [
        (spec.readdressed(8080, 9090), spec.serving({"containerPort": 8080})),
        (spec.service(), READY),
        (spec.service({"app": "stock-next"}), READY),
        (spec.renumbered(), READY),
    ],
    ids=["target port", "grown selector", "replaced selector", "other port"],
)
def test_a_service_has_no_class_even_if_it_leads_to_no_pod(target, related):
    assert classify(ActionName.REVERT_CHANGE, target, related) is Effect.OTHER


def test_a_config_map_holds_settings_and_a_cron_job_has_no_class():
    edited = config.config_map(CURRENCY="EURO")
    effect = classify(ActionName.REVERT_CHANGE, edited, config.around(), workload="Deployment/web")
    assert (effect, classify(ActionName.REVERT_CHANGE, spec.cron_job())) == (Effect.RESTORES_SETTINGS, Effect.OTHER)

"""Detection rules for states that the simulator does not produce."""

import itertools
from datetime import UTC, datetime, timedelta

import pytest

from incident_commander._processes.scanner.detection.endpoints import Serving, find_endpoint_loss
from incident_commander._processes.scanner.detection.rollbacks import is_canary_running
from incident_commander._processes.scanner.detection.store import ObjectStore
from incident_commander._processes.scanner.detection.symptoms import list_symptoms
from incident_commander._processes.scanner.detection.workloads import list_workloads
from incident_commander.api import kinds

START = datetime(2026, 1, 1, tzinfo=UTC)
AT = START.isoformat()
EXITS = {"name": "app", "restartCount": 2, "lastState": {"terminated": {"exitCode": 1, "finishedAt": AT}}}


def put(store, kind, name, owner=None, metadata=(), **body):
    metadata = {"name": name, "namespace": "shop", "creationTimestamp": AT, **dict(metadata)}
    if owner:
        reference = {"apiVersion": owner[0].api_version, "kind": owner[0].kind, "name": owner[1], "controller": True}
        metadata["ownerReferences"] = [reference]
    store.put(kind, {"metadata": metadata, **body})


def release(kind=kinds.DEPLOYMENT, spec=(), revision="2", conditions=(), **pod_status):
    store, metadata = ObjectStore(), {"annotations": {"deployment.kubernetes.io/revision": revision}}
    put(store, kind, "web", spec={"replicas": 1, **dict(spec)})
    put(store, kinds.REPLICA_SET, "web-2", (kind, "web"), metadata, status={"conditions": list(conditions)})
    if pod_status:
        put(store, kinds.POD, "web-2-a", (kinds.REPLICA_SET, "web-2"), status=pod_status)
    return store


def evaluate(rule, store, seconds=15):
    workloads = list_workloads(store.read("shop"), START + timedelta(seconds=seconds))
    return rule(workloads[0], workloads)


def waiting(reason, message=""):
    return release(containerStatuses=[{"name": "app", "state": {"waiting": {"reason": reason, "message": message}}}])


@pytest.mark.parametrize(
    ("store", "expected"),
    [
        (release(containerStatuses=[EXITS]), ("DetectedCrashLoop", 0)),
        (release(containerStatuses=[EXITS | {"restartCount": 1}]), None),
        (release(containerStatuses=[EXITS], revision="1"), None),
        (release(containerStatuses=[EXITS], spec={"paused": True}), None),
        (release(initContainerStatuses=[EXITS]), None),
        (waiting("PodInitializing"), None),
        (waiting("ErrImagePull", "web:2: not found"), ("DetectedImagePullFailure", 20)),
        (waiting("ErrImagePull", "429 Too Many Requests"), ("DetectedImagePullFailure", 60)),
        (waiting("CreateContainerConfigError"), ("DetectedPodCreationFailure", 60)),
        (release(conditions=[{"type": "ReplicaFailure", "status": "True"}]), ("DetectedPodCreationFailure", 20)),
    ],
)
def test_release_symptoms(store, expected):
    (symptom,) = evaluate(list_symptoms, store) or [None]
    assert (symptom and (symptom.name, symptom.hold.seconds)) == expected


def test_only_a_canary_that_can_abort_is_awaited_and_only_until_its_deadline():
    flagger, canary = release(), kinds.custom_kind("flagger.app/v1beta1", "Canary")
    put(flagger, kinds.DEPLOYMENT, "web-primary", (canary, "web"))
    for store in (flagger, release(kinds.ROLLOUT, {"progressDeadlineAbort": True})):
        assert evaluate(is_canary_running, store, 620)
        assert not evaluate(is_canary_running, store, 700)
    assert not evaluate(is_canary_running, release(kinds.ROLLOUT))
    assert not evaluate(is_canary_running, release())


def test_a_relist_drops_objects_whose_deletion_was_missed():
    store = release()
    store.retain(kinds.DEPLOYMENT, {("shop", "web")})
    store.retain(kinds.REPLICA_SET, ())
    assert [obj["kind"] for listed in store.read("shop").values() for obj in listed] == ["Deployment"]


def at(seconds):
    return (START + timedelta(seconds=seconds)).isoformat()


def running(ready, since=0):
    return {
        "phase": "Running",
        "conditions": [{"type": "Ready", "status": str(ready), "lastTransitionTime": at(since)}],
    }


@pytest.mark.parametrize(
    ("owner", "ready", "created", "is_reported"),
    [
        (kinds.JOB, True, 0, False),
        (kinds.JOB, True, -900, True),
        (kinds.custom_kind("postgresql.cnpg.io/v1", "Cluster"), False, 0, False),
        (kinds.REPLICA_SET, False, 0, False),
        (kinds.REPLICA_SET, True, -60, True),
    ],
)
def test_a_crash_may_await_a_recent_pod_of_any_owner(owner, ready, created, is_reported):
    store = release(containerStatuses=[EXITS])
    put(store, kinds.POD, "db", (owner, "db"), {"creationTimestamp": at(created)}, status=running(ready, created))
    assert bool(evaluate(list_symptoms, store)) is is_reported


@pytest.mark.parametrize(
    ("before", "run", "is_reported"), [("OOMKilled", 9, True), ("Error", 9, False), ("", 7200, False)]
)
def test_one_oom_kill_is_not_repeated(before, run, is_reported):
    kill = {"reason": "OOMKilled", "exitCode": 137, "startedAt": at(-run), "finishedAt": AT}
    states = {
        "state": {"terminated": kill} if before else {},
        "lastState": {"terminated": kill | {"reason": before or "OOMKilled"}},
    }
    assert bool(evaluate(list_symptoms, release(revision="1", containerStatuses=[EXITS | states]))) is is_reported


@pytest.mark.parametrize("started", [True, False])
def test_a_pending_startup_probe_is_no_endpoint_loss(started):
    store, labels = release(), {"app": "web"}
    states = {"state": {"running": {"startedAt": at(918)}}, "lastState": {"terminated": {"startedAt": at(906)}}}
    status = running(False, 905) | {"startTime": AT, "containerStatuses": [EXITS | states | {"started": started}]}
    put(store, kinds.POD, "web-2-a", (kinds.REPLICA_SET, "web-2"), {"labels": labels}, status=status)
    objects = store.read("shop")
    workloads = list_workloads(objects, START + timedelta(seconds=990))
    assert (
        bool(find_endpoint_loss({"spec": {"selector": labels}}, Serving(labels, "web"), objects, workloads)) is started
    )


@pytest.mark.parametrize(("selected", "is_reported"), [("db", False), ("other", True)])
def test_an_idle_workload_is_a_possible_dependency_only_behind_a_service(selected, is_reported):
    store = release(containerStatuses=[EXITS])
    put(store, kinds.STATEFUL_SET, "db", spec={"replicas": 0, "template": {"metadata": {"labels": {"app": "db"}}}})
    put(store, kinds.SERVICE, "db", spec={"selector": {"app": selected}})
    assert bool(evaluate(list_symptoms, store)) is is_reported


def wait_in(reason):
    return {"containerStatuses": [{"name": "app", "state": {"waiting": {"reason": reason}}}]}


RESTARTED = EXITS | {"state": {"running": {"startedAt": AT}}}
BACKING_OFF = EXITS | {"state": {"waiting": {"reason": "CrashLoopBackOff"}}}
UNSCHEDULABLE = {"conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable"}]}
ERRORS = [
    wait_in("ImagePullBackOff"),
    wait_in("CreateContainerConfigError"),
    *({key: [state]} for key in ("containerStatuses", "initContainerStatuses") for state in (RESTARTED, BACKING_OFF)),
]
STARTING = [wait_in("ContainerCreating"), {"containerStatuses": [RESTARTED | {"restartCount": 1}]}, UNSCHEDULABLE]


def find_loss(statuses, revision="1", conditions=()):
    store, labels = release(revision=revision), {"app": "web"}
    put(store, kinds.DEPLOYMENT, "web", spec={"replicas": 1}, status={"conditions": list(conditions)})
    for number, status in enumerate(statuses):
        never_ready = {"conditions": [{"type": "Ready", "status": "False", "lastTransitionTime": AT}]}
        owner = (kinds.REPLICA_SET, "web-2")
        put(store, kinds.POD, f"web-2-{number}", owner, {"labels": labels}, status=never_ready | status)
    objects, service = store.read("shop"), {"metadata": {"name": "web"}, "spec": {"selector": labels}}
    return find_endpoint_loss(service, Serving(labels, "web"), objects, list_workloads(objects, START))


def test_lost_endpoints_are_reported_within_a_minute_exactly_if_all_replacements_report_errors():
    for statuses in itertools.product(ERRORS + STARTING, repeat=2):
        symptom = find_loss(statuses)
        assert (symptom and symptom.hold.seconds) == (60 if all(s in ERRORS for s in statuses) else None), statuses


def test_a_release_loses_endpoints_only_if_no_other_alert_reports_it():
    assert find_loss([UNSCHEDULABLE], revision="2")
    assert not find_loss([wait_in("ImagePullBackOff")], revision="2")


def test_a_pod_that_is_evicted_just_after_a_completed_rollout_may_wait_for_a_node():
    completed = {"type": "Progressing", "reason": "NewReplicaSetAvailable", "lastUpdateTime": AT}
    assert not find_loss([UNSCHEDULABLE], revision="2", conditions=[completed])


@pytest.mark.parametrize(("pod_delay", "is_reported"), [(2, True), (600, False)])
def test_a_progressing_condition_from_before_the_release_does_not_complete_it(pod_delay, is_reported):
    """Under ``Recreate``, the Deployment controller can keep the previous ReplicaSet's condition for good."""
    store, earlier = release(), (START - timedelta(hours=1)).isoformat()
    stale = {"type": "Progressing", "reason": "NewReplicaSetAvailable", "lastUpdateTime": earlier}
    put(store, kinds.DEPLOYMENT, "web", spec={"replicas": 1}, status={"conditions": [stale]})
    created = {"creationTimestamp": (START + timedelta(seconds=pod_delay)).isoformat()}
    status = {"containerStatuses": [{"name": "app", "state": {"waiting": {"reason": "ErrImagePull"}}}]}
    put(store, kinds.POD, "web-2-a", (kinds.REPLICA_SET, "web-2"), created, status=status)
    assert bool(evaluate(list_symptoms, store, pod_delay + 15)) is is_reported

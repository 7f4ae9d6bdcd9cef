"""What people paste of autoscalers, custom resources and pods that wait: what is idle or past is no cause."""

from datetime import UTC, datetime

import pytest

from incident_agents._diagnosis.custom_resources import tools
from incident_agents._diagnosis.symptoms.known_errors import advise_on_message
from incident_commander._cli.diagnose.work import diagnose_bundle
from incident_commander._facts.bundles.pasted.paste import build_bundle
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis

NOW = datetime(2026, 12, 22, 16, 30, tzinfo=UTC)


def first(text: str) -> Hypothesis:
    return diagnose_bundle(build_bundle([("paste", text.encode())], NOW)).diagnosis.hypotheses[0]


def deployment(replicas: int) -> str:
    return f"""\
$ kubectl get deploy
NAME   READY   UP-TO-DATE   AVAILABLE   AGE
cart   {replicas}/{replicas}     {replicas}            {replicas}           8d
"""


BLIND = """\
$ kubectl get hpa
NAME   REFERENCE         TARGETS         MINPODS   MAXPODS   REPLICAS   AGE
cart   Deployment/cart   <unknown>/70%   1         6         0          8d
"""
SCALER = """\
$ kubectl get scaledobjects
NAME     SCALETARGETKIND      SCALETARGETNAME   MIN   MAX   READY   ACTIVE   AGE
by-lag   apps/v1.Deployment   cart              0     6     True    False    8d
"""


class TestAnAutoscalerWithoutFigures:
    def test_is_no_cause_while_what_it_scales_is_at_zero(self) -> None:
        assert first(deployment(0) + BLIND).cause is not Cause.HPA_CANNOT_SCALE

    def test_is_no_cause_while_a_scaler_has_nothing_to_do(self) -> None:
        assert first(SCALER + BLIND).cause is Cause.UNKNOWN

    def test_is_one_where_pods_run_and_is_given_no_reason_that_the_table_lacks(self) -> None:
        top = first(deployment(2) + BLIND)
        assert (top.cause, top.summary.partition(":")[0]) == (Cause.HPA_CANNOT_SCALE, "HPA cart cannot scale")


def test_who_keeps_a_workload_at_zero_is_told() -> None:
    assert (
        "Deployment/default/cart is intentionally scaled to zero by ScaledObject by-lag"
        in first(deployment(0) + SCALER).summary
    )


@pytest.mark.parametrize(("replicas", "cause"), [(0, Cause.RECONCILIATION_PAUSED), (2, Cause.UNKNOWN)])
def test_a_pause_that_is_shown_is_the_cause_where_it_leaves_no_pod(replicas: int, cause: Cause) -> None:
    scaler = f"""\
$ kubectl get scaledobject by-lag -o yaml
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: by-lag
  namespace: default
  annotations:
    autoscaling.keda.sh/paused-replicas: "{replicas}"
spec:
  scaleTargetRef:
    name: cart
"""
    assert first(deployment(replicas) + scaler).cause is cause


def test_a_single_workload_is_not_counted_as_many() -> None:
    assert "the only workload that could be assessed is healthy" in first(deployment(0) + SCALER).summary


def test_what_a_person_writes_is_not_said_to_be_missing_from_a_capture() -> None:
    gaps = build_bundle([("paste", f"Any idea what this is?\n{deployment(1)}".encode())], NOW).findings()
    assert "neither kubectl output nor a log: Any idea what this is?" in gaps


@pytest.mark.parametrize(("failed", "ready", "blamed"), [(9, 10, False), (10, 9, True)])
def test_a_failed_revision_counts_until_a_later_one_is_ready(*, failed: int, ready: int, blamed: bool) -> None:
    top = first(
        "$ kubectl get revisions\n"
        "NAME         READY   REASON\n"
        f"cart-{failed:05}   False   ExitCode1\n"
        f"cart-{ready:05}   True\n"
        "till-00020   True\n"
    )
    assert (top.cause is Cause.CUSTOM_RESOURCE_FAILED) is blamed


def undecided(reason: str, since: str) -> str:
    return f"""\
apiVersion: serving.knative.dev/v1
kind: Service
metadata:
  name: cart
  creationTimestamp: "2026-11-01T00:00:00Z"
status:
  conditions:
  - {{type: ConfigurationsReady, status: "True", lastTransitionTime: "2026-12-22T16:00:00Z"}}
  - {{type: Ready, status: Unknown, reason: {reason}, lastTransitionTime: "2026-12-22T{since}:00Z"}}
"""


class TestAResourceThatDoesNotKnowWhetherItIsReady:
    def test_is_given_some_time(self) -> None:
        assert first(undecided("Uninitialized", "15:58")).cause is Cause.UNKNOWN

    def test_is_stuck_after_that(self) -> None:
        assert first(undecided("Uninitialized", "12:00")).cause is Cause.CUSTOM_RESOURCE_FAILED

    def test_is_advised_at_once_where_its_reason_is_known(self) -> None:
        assert "ingress-class" in first(undecided("IngressNotConfigured", "16:00")).facts["remedy"]


ARCHIVING = """\
$ kubectl get cluster ledger -o yaml
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata:
  name: ledger
  namespace: default
status:
  conditions:
  - {type: Ready, status: "True"}
  - type: ContinuousArchiving
    status: "False"
    reason: ContinuousArchivingFailing
    message: "unexpected failure invoking barman-cloud-wal-archive: exit status 1"
"""


def test_a_resource_that_is_ready_is_not_said_not_to_be() -> None:
    assert first(ARCHIVING).summary.startswith("Cluster ledger is ready, but reports: ")


@pytest.mark.parametrize(("pod", "own"), [("ledger-2", True), ("ledger-old-2", False)])
def test_the_log_of_its_own_pod_tells_more_of_what_a_resource_says(*, pod: str, own: bool) -> None:
    line = '{"level":"info","msg":"ERROR: WAL archive check failed for server ledger: Expected empty archive"}'
    top = first(f"{ARCHIVING}$ kubectl logs {pod}\n{line}\n")
    assert ("Expected empty archive" in top.summary, "serverName" in top.facts["remedy"]) == (own, own)


def deleted(age: str) -> str:
    return f"""\
$ kubectl get pods
NAME     READY   STATUS        RESTARTS   AGE
export   0/1     Terminating   0          {age}
$ kubectl get pod export -o yaml
apiVersion: v1
kind: Pod
metadata:
  name: export
  creationTimestamp: "2026-12-22T08:00:00Z"
  deletionTimestamp: "2026-12-22T08:30:00Z"
  finalizers: [batch.kubernetes.io/job-tracking]
status:
  phase: Succeeded
"""


def test_the_age_of_a_deleted_pod_tells_how_long_its_finalizer_has_held_it() -> None:
    top = first(deleted("7h"))
    assert top.facts["reason"] == "FinalizerLeft"
    assert "kubectl patch pod export" in top.facts["remedy"]
    assert first(deleted("31m")).cause is Cause.UNKNOWN


def gated(gate: str, condition: str = "") -> str:
    return f"""\
apiVersion: v1
kind: Pod
metadata:
  name: cart-b2c4d
  ownerReferences: [{{apiVersion: apps.kruise.io/v1alpha1, kind: CloneSet, name: cart, controller: true}}]
spec:
  containers: [{{name: cart}}]
  readinessGates: [{{conditionType: {gate}}}]
status:
  phase: Running
  conditions:
  - {{type: Ready, status: "False", reason: ReadinessGatesNotReady, lastTransitionTime: "2026-12-22T09:00:00Z"}}
  {condition}
"""


@pytest.mark.parametrize(("reason", "advised"), [("Target.NotInUse", True), ("Elb.RegistrationInProgress", False)])
def test_a_gate_is_not_waited_for_where_its_reason_does_not_pass(*, reason: str, advised: bool) -> None:
    top = first(gated("lb.example/cart", f'- {{type: lb.example/cart, status: "False", reason: {reason}}}'))
    assert ("listener" in top.facts.get("remedy", "")) is advised


@pytest.mark.parametrize("paused", [True, False])
def test_the_pause_of_an_owner_that_sets_a_gate_is_told(*, paused: bool) -> None:
    owner = f"""\
---
apiVersion: apps.kruise.io/v1alpha1
kind: CloneSet
metadata: {{name: cart, namespace: default, creationTimestamp: "2026-12-22T10:00:00Z"}}
spec: {{replicas: 1, updateStrategy: {{paused: {paused}}}}}
status: {{replicas: 1}}
"""
    top = first(gated("InPlaceUpdateReady") + owner)
    assert ("CloneSet cart is paused" in top.summary, "paused: false" in top.facts["remedy"]) == (paused, paused)
    assert "Kruise" in top.facts["remedy"]


def test_a_claim_that_waits_for_its_first_pod_is_explained() -> None:
    top = first(
        "$ kubectl describe pvc spare\nName:          spare\nNamespace:     default\nStorageClass:  local\n"
        "Status:        Pending\nVolume:\nAccess Modes:\nUsed By:       <none>\nEvents:\n"
        "  Type    Reason                Age   From                         Message\n"
        "  ----    ------                ----  ----                         -------\n"
        "  Normal  WaitForFirstConsumer  9s    persistentvolume-controller  waiting for first consumer to be created\n"
    )
    assert "PVC spare is Pending by design until a pod that uses it" in top.summary


def test_good_health_says_what_the_failed_pods_beside_it_are() -> None:
    top = first(
        "$ kubectl get pods\n"
        "NAME                    READY   STATUS    RESTARTS   AGE\n"
        "cart-5f6b8d7c9d-m4n5p   1/1     Running   0          20d\n"
        "cart-5f6b8d7c9d-q7w2z   0/1     Evicted   0          31d\n"
    )
    assert "pod cart-5f6b8d7c9d-q7w2z (Evicted) is left over" in top.summary


def test_an_init_container_whose_login_vault_refuses_is_the_cause() -> None:
    top = first(
        "$ kubectl get pods\n"
        "NAME                    READY   STATUS     RESTARTS   AGE\n"
        "cart-5f6b8d7c9d-m4n5p   0/2     Init:0/1   0          3h\n"
        "$ kubectl logs cart-5f6b8d7c9d-m4n5p -c login\n"
        "2026-12-22T16:20:00.000Z [ERROR] auth.handler: error authenticating:\n"
        "  error=\n  | Error making API request.\n  |\n"
        "  | URL: PUT https://secrets.example:8200/v1/auth/east/login\n"
        "  | Code: 403. Errors:\n  |\n  | * permission denied\n   backoff=4m\n"
    )
    assert top.cause is not Cause.UNKNOWN
    assert "auth/east" in top.facts["remedy"]


def test_what_vault_says_of_a_refused_login_counts_more_than_its_status() -> None:
    said = "URL: PUT https://vault/v1/auth/east/login Code: 403. Errors: * namespace not authorized"
    assert "bound_service_account_names" in advise_on_message(said)["remedy"]


@pytest.mark.parametrize("kind", ["Rollout", "AnalysisRun"])
def test_a_query_without_data_is_checked_before_that_is_accepted(kind: str) -> None:
    remedy = tools.build_remedy_facts(tools.get_type_meta(kind), "slice index out of range", final=True)["remedy"]
    assert remedy.index("Test the query") < remedy.index("len(result) == 0")


def test_a_full_volume_of_an_operator_is_enlarged_in_its_resource() -> None:
    assert "in the Cluster" in advise_on_message("Detected low-disk space condition")["remedy"]


def test_a_rate_limit_does_not_suppose_that_an_earlier_certificate_exists() -> None:
    assert "if available" in advise_on_message("urn:ietf:params:acme:error:rateLimited")["remedy"]

"""What people paste of nodes, entrances, custom resources and commands, without any pod, is diagnosed all the same."""

from datetime import UTC, datetime

import pytest

from incident_commander._cli.diagnose.work import diagnose_bundle
from incident_commander._facts.bundles.pasted.paste import build_bundle
from incident_commander._facts.bundles.pasted.pieces import iter_pieces
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis

NOW = datetime(2026, 12, 22, 16, 30, tzinfo=UTC)
NODES = """\
$ kubectl get nodes
NAME       STATUS     ROLES           AGE    VERSION
cp-1       Ready      control-plane   402d   v1.33.3
worker-2   {status}   <none>          402d   v1.32.7

"""


def first(text: str) -> Hypothesis:
    return diagnose_bundle(build_bundle([("paste", text.encode())], NOW)).diagnosis.hypotheses[0]


@pytest.mark.parametrize(
    ("text", "cause", "remedy"),
    [
        (
            NODES.format(status="NotReady")
            + "root@worker-2:~# journalctl -u kubelet -n 1\n"
            + 'kubelet[1177]: err="failed to run Kubelet: running with swap on is not supported"\n',
            Cause.KUBELET_DOWN,
            "swapoff",
        ),
        (
            NODES.format(status="Ready   ")
            + "root@worker-2:~# dmesg -T\n"
            + "[Tue Dec 22 16:24:19 2026] nfs: server 10.0.4.7 not responding, still trying\n",
            Cause.NODE_FAULTY,
            "port 2049",
        ),
        (
            (
                "$ helm upgrade web ./chart\n"
                "Error: UPGRADE FAILED: another operation (install/upgrade/rollback) is in progress\n"
                "$ kubectl get pods\nNAME   READY   STATUS    RESTARTS   AGE\nweb    1/1     Running   0          12d\n"
            ),
            Cause.ADMISSION_REFUSED,
            "helm rollback",
        ),
        (
            (
                "+ helm list\nNAME   NAMESPACE   REVISION   CHART\nweb    default     7          web-1.2.0\n+ helm"
                " upgrade web ./chart\nError: UPGRADE FAILED: unable to build kubernetes objects from current release"
                ' manifest: resource mapping not found for name: "web" namespace: "" from "": no matches for kind'
                ' "CronJob" in version "batch/v1"\n+ kubectl get pods\nNAME   READY   STATUS    RESTARTS   AGE\nweb   '
                " 1/1     Running   0          12d\n"
            ),
            Cause.ADMISSION_REFUSED,
            "mapkubeapis",
        ),
        (
            (
                "$ kubectl get ingress\nNAME   CLASS   HOSTS   ADDRESS   PORTS   AGE\nweb    nginx   x.org             "
                "80      12m\n"
                "$ kubectl get ingressclass\nNo resources found\n"
            ),
            Cause.GATEWAY_MISROUTED,
            "Install an ingress controller",
        ),
    ],
)
def test_its_cause_and_remedy_are_named(text: str, cause: Cause, remedy: str) -> None:
    found = first(text)
    assert found.cause is cause
    assert remedy in found.facts["remedy"]


@pytest.mark.parametrize(("started", "verdict"), [("50s", "Healthy"), ("70s", "Unknown")])
def test_what_a_pod_got_over_when_it_started_is_no_trouble(started: str, verdict: str) -> None:
    text = f"""\
$ kubectl get events
LAST SEEN   TYPE      REASON        OBJECT    MESSAGE
60s         Warning   FailedMount   pod/web   MountVolume.SetUp failed for volume "rules" : configmap "rules" not found
{started}         Normal    Started       pod/web   Started container web

$ kubectl get pods
NAME   READY   STATUS    RESTARTS   AGE
web    1/1     Running   0          80s
"""
    assert diagnose_bundle(build_bundle([("paste", text.encode())], NOW)).verdict == verdict


def test_the_object_that_helm_names_is_what_it_is_about() -> None:
    refused = (
        "Error: UPGRADE FAILED: unable to build kubernetes objects from current release manifest: resource mapping"
    )
    named = (
        'not found for name: "tidy" namespace: "shop" from "": no matches for kind "CronJob" in version "batch/v1beta1"'
    )
    assert (
        str(first(f"$ helm upgrade web .\n{refused} {named}\n{NODES.format(status='Ready   ')}").object)
        == "CronJob/shop/tidy"
    )


@pytest.mark.parametrize(("prompt", "outputs"), [("$", 1), ("+", 2)])
def test_a_command_that_a_program_traces_stays_in_its_log(prompt: str, outputs: int) -> None:
    lines = [f"{prompt} kubectl logs deploy", "started", "+ helm upgrade web .", "Error: UPGRADE FAILED"]
    assert len(list(iter_pieces(lines))) == outputs


CALLER = """\
$ kubectl get pods -n erp
NAME                       READY   STATUS             RESTARTS       AGE
erp-api-7d9c5b8f6d-2xkqp   0/1     CrashLoopBackOff   8 (3m ago)     21m
erp-db-0                   0/1     Pending            0              34m
$ kubectl logs -n erp erp-api-7d9c5b8f6d-2xkqp
OperationalError: could not translate host name "erp-db" to address: Name or service not known
"""
PENDING = """\
$ kubectl describe pod -n erp erp-db-0
Name:             erp-db-0
Namespace:        erp
Status:           Pending
Controlled By:    StatefulSet/erp-db
Events:
  Type     Reason            Age   From               Message
  ----     ------            ----  ----               -------
  Warning  FailedScheduling  34m   default-scheduler  0/3 nodes are available: 3 Insufficient memory.
"""


def test_a_database_that_is_not_reached_is_asked_why_though_no_service_was_pasted() -> None:
    found = first(CALLER + PENDING)
    assert (found.cause, str(found.object)) == (Cause.UNSCHEDULABLE_RESOURCES, "StatefulSet/erp/erp-db")
    assert found.summary.endswith("impact: Deployment/erp/erp-api cannot reach erp-db")


def test_a_full_disk_goes_before_the_node_that_is_not_ready_for_it() -> None:
    text = NODES.format(status="NotReady") + "root@worker-2:~# df -h\n/dev/sda2        60G   60G   20K 100% /\n"
    found = first(text)
    assert (found.cause, str(found.object)) == (Cause.NODE_PRESSURE, "Node/worker-2")


def test_a_pod_that_a_table_calls_container_creating_waits() -> None:
    found = first(
        "$ kubectl get pods\nNAME        READY   STATUS              RESTARTS   AGE\nwiki-0      0/1    "
        " ContainerCreating   0          21m\n\n$ kubectl get events\nLAST SEEN   TYPE      REASON               OBJECT"
        '       MESSAGE\n20m         Warning   FailedAttachVolume   pod/wiki-0   Multi-Attach error for volume "pvc-1"'
        " Volume is already used by pod(s) wiki-x\n"
    )
    assert found.cause is Cause.VOLUME_MOUNT_FAILED


def test_a_pod_for_which_the_autoscaler_adds_no_node_finds_none() -> None:
    top = first(
        "$ kubectl get events\nLAST SEEN   TYPE     REASON              OBJECT     MESSAGE\n"
        "20s         Normal   NotTriggerScaleUp   pod/mill   pod didn't trigger scale-up: "
        "2 max node group size reached\n"
    )
    assert "at its maximum" in top.summary


def test_an_autoscaler_without_figures_is_told_where_they_come_from() -> None:
    top = first(
        "$ kubectl get hpa\nNAME   REFERENCE         TARGETS         MINPODS   MAXPODS   REPLICAS   AGE\n"
        "mill   Deployment/mill   <unknown>/70%   1         4         1          3h\n"
    )
    assert "metrics-server" in top.facts["remedy"]


def test_the_object_that_a_refusal_names_with_its_namespace_is_the_one_to_touch() -> None:
    top = first(
        '$ helm install mill ./mill\nError: INSTALLATION FAILED: Unable to continue with install: ConfigMap "flour" in '
        'namespace "bakery" exists and cannot be imported into the current release: invalid ownership metadata\n'
    )
    assert str(top.object) == "ConfigMap/bakery/flour"


def test_what_a_node_is_short_of_is_its_condition() -> None:
    top = first(
        NODES.format(status="Ready   ") + "root@worker-2:~# journalctl -u kubelet\n"
        'kubelet[7]: "Attempting to reclaim ephemeral-storage"\n'
    )
    assert top.facts["condition"] == "DiskPressure"


def test_a_look_at_kube_system_does_not_move_there_what_was_asked_for_without_a_namespace() -> None:
    top = first(
        "$ kubectl get hpa\nNAME   REFERENCE         TARGETS         MINPODS   MAXPODS   REPLICAS   AGE\n"
        "mill   Deployment/mill   <unknown>/70%   1         4         1          3h\n"
        "$ kubectl get pods -n kube-system\n"
        "NAME   READY   STATUS    RESTARTS   AGE\ndns    1/1     Running   0          2d\n"
    )
    assert str(top.object) == "HorizontalPodAutoscaler/default/mill"


@pytest.mark.parametrize(
    ("shown", "refusal", "blamed"),
    [
        (
            "apiVersion: v1\nkind: Service\nmetadata:\n  name: door\n",
            'Error from server (BadRequest): error when creating "-": Service in version "v1" cannot be handled as '
            "a Service: json: cannot unmarshal number into Go struct field ObjectMeta.metadata.labels of type string",
            "Service/default/door",
        ),
        (
            "apiVersion: admissionregistration.k8s.io/v1\nkind: ValidatingWebhookConfiguration\nmetadata:\n"
            "  name: check.example.com\n",
            'Error from server (InternalError): failed calling webhook "check.example.com": failed to call webhook: '
            'Post "https://check.tools.svc:443/": service "check" not found',
            "ValidatingWebhookConfiguration/check.example.com",
        ),
    ],
    ids=["by kind", "by name"],
)
def test_a_refused_command_is_about_the_pasted_object_that_the_refusal_names(
    shown: str, refusal: str, blamed: str
) -> None:
    assert str(first(f"{shown}\n$ kubectl apply -f a.yaml\n{refusal}\n").object) == blamed


NO_LOG = """\
$ kubectl logs shop-0
Error from server: Get "https://10.1.0.7:10250/containerLogs/default/shop-0/app": remote error: tls: internal error
"""
REQUESTS = """\
$ kubectl get csr
NAME        AGE   SIGNERNAME                      REQUESTOR           REQUESTEDDURATION   CONDITION
csr-2x9kd   {age}   kubernetes.io/kubelet-serving   system:node:big-4   <none>              Pending
"""


def test_what_kubectl_says_in_place_of_a_log_is_not_the_programs() -> None:
    top = first(NO_LOG)
    assert top.object is None
    assert "kubectl certificate approve" in top.facts["remedy"]


def test_a_script_may_log_what_the_api_server_refuses_it() -> None:
    said = 'Error from server (Forbidden): pods is forbidden: User "system:serviceaccount:default:tidy" cannot list'
    assert build_bundle([("paste", f"$ kubectl logs tidy-0\n{said}\n".encode())], NOW).objects(kinds.POD)


@pytest.mark.parametrize("before", ["", NO_LOG])
def test_a_request_for_a_certificate_that_waits_names_its_node(before: str) -> None:
    top = first(before + REQUESTS.format(age="35m"))
    assert str(top.object) == "Node/big-4"
    assert "kubectl certificate approve" in top.facts["remedy"]


def test_a_request_of_this_minute_may_still_be_approved() -> None:
    assert first(REQUESTS.format(age="12s")).cause is Cause.UNKNOWN


def test_a_job_is_as_old_as_the_event_of_its_first_pod() -> None:
    text = """\
$ kubectl describe job tally
Name:           tally
Namespace:      shop
Parallelism:    1
Start Time:     Mon, 21 Dec 2026 10:00:00 +0000
Events:
  Type    Reason            Age   From            Message
  ----    ------            ----  ----            -------
  Normal  SuccessfulCreate  40m   job-controller  Created pod: tally-b2x4z
"""
    read = diagnose_bundle(build_bundle([("paste", text.encode())], NOW)).case.evidence
    assert read.captured_at == datetime(2026, 12, 21, 10, 40, tzinfo=UTC)


def test_an_event_about_a_sandbox_names_its_pod() -> None:
    said = 'Failed to create pod sandbox: networkPlugin cni failed to set up pod "cart-0_shop" network: no IP addresses'
    top = first(f"  Warning  FailedCreatePodSandBox  1m (x9 over 5m)  kubelet  {said}\n")
    assert str(top.object) == "Pod/shop/cart-0"


def test_a_script_that_cannot_be_run_is_known_in_quotation_marks_too() -> None:
    assert "CRLF" in first('all that it prints is "exec /run.sh: no such file or directory"\n').summary


def test_whoever_filled_the_disk_of_a_node_is_named_in_the_advice() -> None:
    top = first("""\
$ kubectl get pods -o wide
NAME                    READY   STATUS    RESTARTS   AGE   IP       NODE
maps-6d8f7c9b5d-2kd9s   0/1     Evicted   0          1h    <none>   big-4
$ kubectl get events
LAST SEEN   TYPE      REASON    OBJECT                      MESSAGE
2m          Warning   Evicted   pod/maps-6d8f7c9b5d-2kd9s   The node was low on resource: ephemeral-storage. \
Container tiles was using 9000000Ki, which exceeds its request of 0.
""")
    assert "container tiles in Deployment/maps" in top.facts["remedy"]

"""Whose log it is, by the workloads, Services and labels that commands name; and pods that have done their work."""

import pytest

from incident_commander._cli.diagnose.work import diagnose_bundle
from incident_commander._facts.bundles.pasted.paste import build_bundle
from incident_commander.api import kinds
from incident_commander.api.kinds import Kind
from tests.unit.facts.bundles.pastes import NOW, objects, only

LOG = "2026-06-23 06:59:00 ERROR [web] no space left on device\n"
PODS = "NAME   READY   STATUS   RESTARTS   AGE\n"
WEB, ADMIN = "web-6c9d8f7b5-x2k4j", "web-admin-7d9d897895-bz5vf"
TWO = f"$ kubectl get po\n{PODS}{ADMIN}   0/1   Error   3   1h\n{WEB}   1/1   Running   0   1h\n"


def whose(text: str) -> str:
    (place,) = build_bundle([("paste.txt", text.encode())], NOW).log_places()
    return f"{place.namespace}/{place.pod}"


@pytest.mark.parametrize(
    ("word", "kind"),
    [("deploy", kinds.DEPLOYMENT), ("sts", kinds.STATEFUL_SET), ("ds", kinds.DAEMON_SET), ("job.batch", kinds.JOB)],
)
def test_the_log_of_a_workload_is_that_of_a_pod_which_it_owns(word: str, kind: Kind) -> None:
    text = f"$ k logs {word}/web -n shop\n{LOG}"
    assert only(text, kind)["metadata"]["name"] == "web"
    assert only(text, kinds.POD)["metadata"]["ownerReferences"][0]["kind"] == kind.kind


def test_a_log_does_not_make_a_workload_ready() -> None:
    table = "NAME   READY   UP-TO-DATE   AVAILABLE   AGE\nweb    0/1     1            0           1h\n"
    assert not only(f"{table}$ kubectl logs {WEB}\n{LOG}", kinds.DEPLOYMENT)["status"].get("readyReplicas")


@pytest.mark.parametrize("typed", ["logs -f web -n shop", "logs -f -n shop web", "-nshop logs web"])
def test_options_take_no_word_that_is_not_theirs(typed: str) -> None:
    assert whose(f"$ kubectl {typed}\n{LOG}") == "shop/web"


def test_a_workload_has_no_pod_of_one_whose_name_is_longer_or_of_another_namespace() -> None:
    assert whose(f"{TWO}$ kubectl logs deploy/web\n{LOG}") == f"default/{WEB}"
    assert whose(f"{TWO.replace('get po', 'get po -n a')}$ kubectl logs -n b deploy/web\n{LOG}") == "b/web"


def test_kubectl_says_which_of_several_pods_it_took() -> None:
    assert whose(f"$ kubectl logs sts/web\nFound 3 pods, using pod/web-2\n{LOG}") == "default/web-2"


@pytest.mark.parametrize("asked", ["-l tier=front", "-ltier==front", "svc/front"])
def test_labels_and_services_select_the_pod(asked: str) -> None:
    service = "apiVersion: v1\nkind: Service\nmetadata:\n  name: front\nspec:\n  selector:\n    tier: front\n"
    rows = "a   0/1   Error   3   1h   tier=back\nb   1/1   Running   0   1h   tier=front\n"
    text = f"{service}$ kubectl get po --show-labels\n{PODS.strip()}   LABELS\n{rows}$ kubectl logs {asked}\n{LOG}"
    assert whose(text) == "default/b"


def test_no_pod_is_called_after_a_service() -> None:
    assert whose(f"$ kubectl logs svc/web\n{LOG}") == "default/unnamed"


@pytest.mark.parametrize(
    "typed", [f"$ k exec -it {WEB} -n shop -- head -n 1 /etc/hosts", f"$ oc adm top pod {WEB} -n shop"]
)
def test_a_log_without_a_command_is_of_the_visited_pod_whose_name_it_bears(typed: str) -> None:
    assert whose(f"{LOG}{typed}\nsomething\n") == f"shop/{WEB}"


@pytest.mark.parametrize("said", ["cannot connect to redis", "dial redis.shop:6379: refused", "no space left"])
def test_it_is_not_of_one_that_it_calls_or_does_not_name(said: str) -> None:
    assert (
        whose(f"2026-06-23 06:59:00 ERROR {said}\n$ kubectl exec redis-0 -- redis-cli ping\nPONG\n")
        == "default/unnamed"
    )


def test_a_log_file_that_is_read_in_a_pod_is_of_that_pod() -> None:
    assert whose(f"kubectl exec db-0 -n shop -- tail -n 5 /var/log/db.log\n{LOG}") == "shop/db-0"


@pytest.mark.parametrize(
    ("cells", "phase"),
    [
        ("1   24h", "Succeeded"),
        ("2 (3h ago)   3h", "Succeeded"),
        ("4 (50s ago)   24h", "Running"),
        ("280   24h", "Running"),
    ],
)
def test_a_completed_pod_has_ended_unless_it_is_still_being_restarted(cells: str, phase: str) -> None:
    assert only(f"{PODS}setup-x2k4j   0/1   Completed   {cells}\n", kinds.POD)["status"]["phase"] == phase


def test_the_completed_pod_of_a_job_has_ended_at_once() -> None:
    jobs = "NAME    COMPLETIONS   DURATION   AGE\nsetup   1/1           30s        1m\n"
    (pod,) = objects(f"{PODS}setup-x2k4j   0/1   Completed   2   1m\n\n{jobs}", kinds.POD)
    assert pod["status"]["phase"] == "Succeeded"


@pytest.mark.parametrize(
    "above", ["", "NAME   STATUS   COMPLETIONS   DURATION   AGE\nweb    Failed   0/1           30s        1m\n"]
)
def test_a_panic_in_the_log_of_a_job_is_its_first_cause(above: str) -> None:
    text = f"{above}$ kubectl logs job/web\npanic: runtime error: index out of range\n"
    found, *_ = diagnose_bundle(build_bundle([("paste.txt", text.encode())], NOW)).diagnosis.hypotheses
    assert str(found.object) == "Job/default/web"
    assert "index out of range" in found.summary

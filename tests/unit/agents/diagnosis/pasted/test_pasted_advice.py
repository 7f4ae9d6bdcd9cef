"""What is advised from a paste is what its reader would do."""

from incident_agents._diagnosis.report.document import DiagnosisReport, build_document
from incident_agents._diagnosis.report.report import report_of
from incident_commander._cli.diagnose.work import diagnose_bundle
from incident_commander._facts.bundles.pasted.paste import build_bundle
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.pasted.test_pasted_pods import NOW


def reported(text: str) -> DiagnosisReport:
    return build_document(report_of("paste", diagnose_bundle(build_bundle([("paste", text.encode())], NOW))))


def rollout(serving: str, crashing: str, said: str = "AssertionError: unexpected record layout") -> DiagnosisReport:
    """By the ages of the pods."""
    return reported(f"""$ kubectl get pods -n shop
NAME                    READY   STATUS             RESTARTS      AGE
cart-5b7c9d8f66-q2bbx   1/1     Running            0             {serving}
cart-6c8d7b9f54-x7k2p   0/1     CrashLoopBackOff   4 (20s ago)   {crashing}
$ kubectl logs cart-6c8d7b9f54-x7k2p -n shop --previous
{said}
""")


def test_young_pods_that_crash_beside_old_ones_of_another_replica_set_are_a_bad_release() -> None:
    report = rollout("12d", "3m")
    assert report.hypotheses[0].cause == Cause.CRASH_AFTER_ROLLOUT
    assert report.hypotheses[0].command == "kubectl rollout undo Deployment/cart -n shop"


def test_old_pods_that_crash_beside_young_ones_are_no_reason_to_go_back() -> None:
    assert "undo" not in rollout("3m", "12d").hypotheses[0].command


def test_nothing_is_claimed_of_templates_that_were_not_pasted() -> None:
    assert [one.message for one in rollout("12d", "3m").timeline if "rolled" in one.message] == [
        "rolled out a new revision"
    ]


def test_the_report_repeats_what_to_do_and_to_avoid_about_its_first_cause_and_who_can() -> None:
    report = rollout("12d", "3m")
    assert (report.do, report.who) == ("Roll back one revision", "the owner of Deployment/shop/cart")
    assert report.avoid.startswith("a restart")


def test_the_team_of_the_pods_is_asked_where_their_workload_names_none() -> None:
    report = reported("""$ kubectl get pods -n shop --show-labels
NAME                    READY   STATUS      RESTARTS      AGE   LABELS
cart-6c8d7b9f54-x7k2p   0/1     OOMKilled   4 (20s ago)   3h    app=cart,team=tills
""")
    assert report.who.startswith("tills")


def test_a_selector_is_shown_beside_the_labels_that_pods_have() -> None:
    report = reported("""$ kubectl describe svc cart -n shop
Name:              cart
Namespace:         shop
Selector:          app=cart-server
Type:              ClusterIP
Endpoints:         <none>
$ kubectl get pods -n shop --show-labels
NAME                    READY   STATUS    RESTARTS   AGE   LABELS
cart-6c8d7b9f54-x7k2p   1/1     Running   0          12m   app=cart,pod-template-hash=6c8d7b9f54
""")
    assert report.do.endswith("the selector is app=cart-server; Pod cart-6c8d7b9f54-x7k2p has app=cart.")


def test_nobody_has_to_allow_anything_where_a_program_itself_refuses_to_start() -> None:
    report = reported("2026-12-22 10:00:01 FATAL two shelves are called north; refusing to start\n")
    assert report.do.startswith('Investigate this message: "two shelves')


def test_a_release_that_hangs_is_one_cause_and_no_refusal_besides() -> None:
    report = reported("""$ helm upgrade cart ./chart -n shop
Error: UPGRADE FAILED: another operation (install/upgrade/rollback) is in progress
$ helm history cart -n shop
REVISION\tUPDATED                 \tSTATUS         \tCHART     \tAPP VERSION\tDESCRIPTION
7       \tTue Dec 22 08:00:00 2026\tpending-upgrade\tcart-1.2.1\t2.4.1      \tPreparing upgrade
""")
    assert [one.cause for one in report.hypotheses] == [Cause.CUSTOM_RESOURCE_FAILED]


def test_going_back_comes_with_what_the_next_release_needs() -> None:
    assert "Before the next release" in rollout("12d", "3m", "Error: Cannot find module 'fastify'").do


def test_a_file_that_a_kustomization_lists_in_vain_is_no_wrong_path() -> None:
    said = "accumulating resources from 'quota.yaml': open /tmp/k/apps/quota.yaml: no such file or directory"
    report = reported(f"$ kubectl get kustomizations\nNAME   AGE   READY   STATUS\napps   9d    False   {said}\n")
    assert report.do.startswith("Commit the file")

"""Applications of Argo CD."""

from incident_commander._facts.bundles.pasted.applications import APPLICATION
from tests.unit.facts.bundles.pastes import objects, only

ONE = """\
$ argocd app get shop
Name:               argocd/shop
Project:            default
Server:             https://kubernetes.default.svc
Namespace:          shop
Repo:               https://git.example.org/shop
Target:             HEAD
Path:               deploy
Sync Policy:        Automated
Sync Status:        OutOfSync from HEAD (1234567)
Health Status:      Degraded

CONDITION  MESSAGE                                    LAST TRANSITION
SyncError  one or more objects failed to apply: x  2026-06-21 13:02:55 +0000 UTC

GROUP  KIND        NAMESPACE  NAME  STATUS     HEALTH    HOOK  MESSAGE
       Service     shop       web   Synced     Healthy         service/web unchanged
apps   Deployment  shop       web   OutOfSync  Degraded        Deployment.apps "web" is invalid: spec.selector: immutable
"""  # noqa: E501


def test_one_says_what_could_not_be_applied() -> None:
    app = only(ONE, APPLICATION)
    assert (app["metadata"], app["spec"]["destination"]["namespace"]) == (
        {"name": "shop", "namespace": "argocd"},
        "shop",
    )
    assert (app["status"]["sync"]["status"], app["status"]["health"]["status"]) == ("OutOfSync", "Degraded")
    assert app["status"]["conditions"][0]["type"] == "SyncError"
    (refused,) = app["status"]["operationState"]["syncResult"]["resources"]
    assert (refused["kind"], refused["status"]) == ("Deployment", "SyncFailed")


def test_all_have_a_row() -> None:
    text = """\
$ argocd app list
NAME         CLUSTER                         NAMESPACE  PROJECT  STATUS   HEALTH   SYNCPOLICY  CONDITIONS
argocd/shop  https://kubernetes.default.svc  shop       default  Unknown  Healthy  Auto        ComparisonError
argocd/docs  https://kubernetes.default.svc  docs       default  Synced   Healthy  Auto        <none>
"""
    shop, docs = objects(text, APPLICATION)
    assert shop["status"]["conditions"] == [{"type": "ComparisonError"}]
    assert (docs["metadata"]["namespace"], docs["status"]["conditions"]) == ("argocd", [])

"""What a controller logs about a resource says more than the status that it writes."""

import pytest

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.custom_resources.reconcile_errors import build_logged_resource, find_reconcile_errors
from incident_commander._core.ports import Object
from incident_commander._facts.snapshot.evidence import reference
from tests.unit.agents.diagnosis.builders import NOW, log
from tests.unit.agents.diagnosis.custom_resources.builders import resource
from tests.unit.agents.diagnosis.shop import shop

SECRET = resource("external-secrets.io/v1", "ExternalSecret", "db")
APPLICATION = resource("argoproj.io/v1alpha1", "Application", "db")
SCALED = resource("keda.sh/v1alpha1", "ScaledObject", "db")


def heard(obj: Object, line: str) -> list[str]:
    made = shop()
    made.more.append(obj)
    made.logs = [log(made.pods["web"], "up", line, container="web")]
    return [one.error for one in find_reconcile_errors(Case(made.evidence(), None, NOW), obj)]


@pytest.mark.parametrize(
    ("obj", "line"),
    [
        (
            SECRET,
            '{"level":"error","msg":"Reconciler error","controllerKind":"ExternalSecret","ExternalSecret":{"name":"db",'
            '"namespace":"shop"},"error":"denied"}',
        ),
        (SECRET, 'E0303 11:59:00.1 1 c.go:1] "re-queuing item due to error processing" err="denied" key="shop/db"'),
        (
            SECRET,
            '2026-03-03T11:59:00Z\tERROR\tReconciler error\t{"controller": "externalsecret", "object": {"name":"db",'
            '"namespace":"shop"}, "error": "denied"}',
        ),
        (APPLICATION, 'time="2026-03-03T11:59:00Z" level=error msg="sync" application=shop/db error="denied"'),
        (
            resource("actions.example.dev/v1", "Runner", "db"),
            '2026-03-03T11:59:00Z\tERROR\tReconciler error\t{"runner": "shop/db", "error": "denied"}',
        ),
        (SCALED, 'E0303 11:59:00.1 1 s.go:1] "sync" err="denied" scaledObject.Namespace="shop" scaledObject.Name="db"'),
    ],
)
def test_the_resource_and_the_error_are_read_from(obj: Object, line: str) -> None:
    assert heard(obj, line) == ["denied"]


def test_what_was_attempted_stands_before_the_error() -> None:
    line = '2026-03-03T11:59:00.1Z E0303 11:59:00.1 1 c.go:1] "propagation check failed" err="timeout" key="shop/db"'
    assert heard(SECRET, line) == ["propagation check failed: timeout"]


def test_another_resource_and_what_the_next_attempt_mends_are_none() -> None:
    line = (
        '{"level":"error","msg":"Reconciler error","controllerKind":"%s","namespace":"shop","name":"db","error":"%s"}'
    )
    assert heard(SECRET, line % ("SecretStore", "denied")) == []
    assert heard(SECRET, line % ("ExternalSecret", "the object has been modified; please apply your changes")) == []


def test_a_run_that_only_its_controller_tells_of_is_named_with_the_remedy() -> None:
    error = "failed to get VolumeSnapshotClass for provisioner pd.csi.storage.gke.io"
    made = shop()
    line = f'time="2026-03-03T02:00:00Z" level=error msg="Error" backup=velero/nightly-20260303 error="{error}"'
    made.logs = [log(made.pods["web"], line, line, container="web")]
    top = made.diagnose().hypotheses[0]
    assert str(top.object) == "Backup/velero/nightly-20260303"
    assert "velero.io/csi-volumesnapshot-class" in top.facts["remedy"]


@pytest.mark.parametrize(
    ("line", "about"),
    [
        (
            '{"level":"error","msg":"Reconciler error","controllerKind":"GitRepository",'
            '"GitRepository":{"name":"fleet","namespace":"flux-system"},"error":"knownhosts: key mismatch"}',
            "GitRepository/flux-system/fleet",
        ),
        (
            '{"level":"error","controller":"ingress","object":{"name":"web","namespace":"shop"},"error":"no subnet"}',
            "Ingress/shop/web",
        ),
        (
            'E0908 sync.go:190] cert-manager/challenges "msg"="check failed" "error"="no such host" '
            '"resource_kind"="Challenge" "resource_name"="web-1" "resource_namespace"="shop"',
            "Challenge/shop/web-1",
        ),
        (
            'E0210 controller.go:167] "cert-manager/challenges: re-queuing item" err="no zone" key="shop/web-1"',
            "Challenge/shop/web-1",
        ),
        ('{"level":"ERROR","message":"Could not schedule pod","pod":"shop/web-abcde"}', "Pod/shop/web-abcde"),
        ('{"level":"error","msg":"cannot connect","name":"db","error":"refused"}', ""),
    ],
)
def test_what_a_controller_works_at_is_named_where_its_kind_is_known(line: str, about: str) -> None:
    found = build_logged_resource(line)
    assert (reference(found) if found is not None else "") == about


def test_a_quotation_at_the_end_of_an_error_stays_whole() -> None:
    line = r'E0303 11:59:00.1 1 c.go:1] "re-queuing item" err="no key \"tls\"" key="shop/db"'
    assert heard(SECRET, line) == ['no key "tls"']

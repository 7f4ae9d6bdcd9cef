"""Pods without the cloud role that their ServiceAccount promises."""

from tests.unit.agents.diagnosis.builders import log, meta
from tests.unit.agents.diagnosis.shop import Shop, shop

DENIED = (
    "ERROR AccessDenied: User: arn:aws:sts::111122223333:assumed-role/nodes/i-0a1b is not authorized to perform: "
    "s3:PutObject on resource: arn:aws:s3:::archive/1"
)


def refused() -> Shop:
    made = shop()
    role = {"eks.amazonaws.com/role-arn": "arn:aws:iam::111122223333:role/orders"}
    made.more.append({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": meta("orders") | {"annotations": role}})
    made.pods["orders"]["spec"]["serviceAccountName"] = "orders"
    made.logs.append(log(made.pods["orders"], *[DENIED] * 5, container="orders"))
    return made


def test_a_pod_that_the_webhook_left_without_its_role_needs_no_more_rights() -> None:
    top = refused().diagnose().hypotheses[0]
    assert "created without the role of ServiceAccount orders" in top.summary
    assert "pod-identity-webhook" in top.facts["remedy"]


def test_a_pod_that_has_its_role_lacks_the_right() -> None:
    made = refused()
    given = {"name": "AWS_ROLE_ARN", "value": "arn:aws:iam::111122223333:role/orders"}
    made.pods["orders"]["spec"]["containers"][0]["env"].append(given)
    assert "lacks s3:PutObject" in made.diagnose().hypotheses[0].facts["remedy"]

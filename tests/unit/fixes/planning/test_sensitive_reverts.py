"""A changed address and a changed credential are different vetoes."""

import pytest

from incident_commander._fixes.planning.approval.sensitive_reverts import (
    explain_changed_address,
    explain_changed_credential,
)
from incident_commander.api.plan import ActionName
from tests.unit.fixes.planning.test_effect import build_write
from tests.unit.fixes.planning.test_harmful_changes import env
from tests.unit.fixes.planning.test_intent import roll_out

URL = "postgres://app:hunter2@db:5432/orders"


def explain(new, *, has_started=True):
    target, related = roll_out(env(STORE=URL), env(STORE=new))
    related["services"].append({"metadata": {"namespace": "shop", "name": "db-2"}, "spec": {"ports": [{"port": 5432}]}})
    state = {"running": {}} if has_started else {"waiting": {"reason": "ImagePullBackOff"}}
    related["pods"][0]["status"]["containerStatuses"] = [{"name": "web", "state": state}]
    write = build_write(ActionName.ROLLBACK_ROLLOUT, target, related)
    return explain_changed_address(write), explain_changed_credential(write)


@pytest.mark.parametrize(
    ("old", "new", "is_address", "is_credential"),
    [
        ("@db:", "@db-2:", True, False),
        ("@db:", "@db.example.com:", True, False),
        ("/orders", "/orders2", True, False),
        ("@db:", "@bd:", False, False),
        (":5432", ":5433", False, False),
        ("hunter2", "hunter3", False, True),
        ("app:", "admin:", False, True),
        ("app:hunter2@", "", False, True),
    ],
)
def test_the_changed_part_of_a_url_selects_the_veto(old, new, is_address, is_credential):
    messages = explain(URL.replace(old, new))
    assert tuple(map(bool, messages)) == (is_address, is_credential)
    assert all("STORE" in message and "hunter" not in message for message in filter(None, messages))


def test_a_new_password_beside_a_mistyped_host_is_still_a_veto():
    assert any(explain(URL.replace("hunter2@db", "hunter3@bd")))


def test_pods_that_never_started_have_not_used_a_new_password():
    assert explain(URL.replace("hunter2", "hunter3"), has_started=False) == (None, None)

"""Only the approver's own edits belong to a delegated plan, so that no second suspect is hidden."""

from types import SimpleNamespace

import pytest

from incident_commander._facts.workloads.approver_writes import is_delegated_write
from incident_commander.api.names import FIELD_MANAGER_REVERT

REVERT = SimpleNamespace(revert=SimpleNamespace(object="Role/shop/web"), helm_release=None)
ROLLBACK = SimpleNamespace(revert=None, helm_release="store")


@pytest.mark.parametrize(
    ("delegation", "author", "release", "ref", "expected"),
    [
        (REVERT, FIELD_MANAGER_REVERT, "", "Deployment/shop/web", True),
        (REVERT, "", "", "Role/shop/web", True),
        (REVERT, "", "", "Service/shop/web", False),
        (REVERT, "helm", "store", "Deployment/shop/web", False),
        (ROLLBACK, "helm", "store", "Service/shop/web", True),
        (ROLLBACK, "helm", "cache", "Service/shop/redis", False),
        (ROLLBACK, "", "", "Service/shop/web", False),
        (None, FIELD_MANAGER_REVERT, "", "Deployment/shop/web", False),
    ],
)
def test_edits_during_an_attempt(delegation, author, release, ref, expected):
    step = SimpleNamespace(delegation=delegation, target="Deployment/shop/web")
    assert is_delegated_write([step], SimpleNamespace(author=author, helm_release=release, object=ref)) is expected

"""Without any binding, a refusal still tells which kind of role would help."""

import pytest

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.pasted.test_pasted_pods import diagnosed


@pytest.mark.parametrize(("where", "wide"), [("at the cluster scope", True), ('in the namespace "default"', False)])
def test_only_a_refusal_at_the_cluster_scope_asks_for_a_cluster_role(where: str, wide: bool) -> None:
    found = diagnosed(
        "$ kubectl get pods\nNAME    READY   STATUS             RESTARTS   AGE\n"
        "scout   0/1     CrashLoopBackOff   4          1h\n$ kubectl logs scout\n"
        'ERROR services is forbidden: User "system:serviceaccount:default:scout" cannot watch resource "services" '
        f'in API group "" {where}\n'
    ).hypotheses[0]
    assert found.cause is Cause.RBAC_FORBIDDEN
    assert ("ClusterRoleBinding" in found.facts.get("remedy", "")) is wide

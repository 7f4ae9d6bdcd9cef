"""Messages, reports and memory answers stay within the Incident's namespace."""

from datetime import UTC, datetime

from incident_commander._reporting.history.audience import redact_for_audience
from incident_commander._reporting.history.memory import rank_visible_incidents
from incident_commander.api.incident import Incident
from incident_commander.api.names import OPERATOR_NAMESPACE
from incident_commander.api.pattern import Pattern


def test_output_about_a_node_names_no_tenant_pod() -> None:
    message = "evict Pod/bank/ledger-0 and Pod/kube-system/coredns-1 from Node/node-1"
    incident = Incident.model_validate(
        {"metadata": {"name": "node", "namespace": OPERATOR_NAMESPACE}, "spec": {}, "status": {"message": message}}
    )
    text = redact_for_audience(f"{message}; kubectl logs ledger-0 -n bank", incident)
    assert "bank" not in text
    assert "ledger" not in text
    assert "Pod/kube-system/coredns-1 from Node/node-1" in text


def test_memory_returns_the_own_namespace_and_shared_post_mortems() -> None:
    *past, present = (
        Pattern(
            uid=str(day), namespace=namespace, name="a", began=datetime(2026, 1, day, tzinfo=UTC), cause="OOMKilled"
        )
        for day, namespace in enumerate(["shop", "bank", "", "shop"], 1)
    )
    assert {match.pattern.namespace for match in rank_visible_incidents(present, past)} == {"shop", ""}

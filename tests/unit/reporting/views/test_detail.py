"""Views are complete, serialisable and redacted."""

from incident_commander._reporting.views.detail import IncidentDetail, build_detail
from incident_commander.api.incident import Incident, Outcome
from incident_commander.api.outcomes import OUTCOMES
from tests.unit.cli.stage import PLAN, applied, incident


def test_every_outcome_has_its_own_label() -> None:
    assert len({OUTCOMES[outcome].label for outcome in Outcome}) == len(Outcome)


def test_the_detail_survives_a_json_round_trip() -> None:
    detail = build_detail(incident(execution=applied()))
    assert IncidentDetail.model_validate_json(detail.model_dump_json(by_alias=True)) == detail
    assert detail.plan is not None
    assert detail.plan.digest == detail.attempts[0].plan_digest == PLAN.digest
    assert [line.mark for line in detail.plan.steps[0].diff[0]] == ["", "-", "+"]
    assert detail.votes is not None
    assert [voter.decision for voter in detail.votes.voters] == ["Approve"] * 6


def test_a_new_incident_has_no_plan_or_votes() -> None:
    detail = build_detail(Incident())
    assert (detail.plan, detail.votes, detail.timeline) == (None, None, [])


def test_credentials_and_other_namespaces_are_hidden_even_in_signed_parts() -> None:
    stored = incident().to_json()
    status, text = stored["status"], "Deployment/bank/ledger-db rejects postgres://app:hunter2secret@db/app"
    status["message"] = status["plan"]["steps"][0]["summary"] = status["consensus"]["votes"][0]["message"] = text
    output = build_detail(Incident.model_validate(stored)).model_dump_json()
    assert output.count("rejects postgres") == 3
    assert [hidden for hidden in ("hunter2secret", "ledger-db", "payloadType") if hidden in output] == []

"""The reasons why a stored Runbook cannot be used, for its status and for the Incidents that it was meant for."""

from collections.abc import Mapping, Sequence

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.snapshot.citing import redact_and_truncate
from incident_commander._fixes.planning.fact_names import unknown_facts
from incident_commander._fixes.planning.parsed_once import parsed_once
from incident_commander._fixes.planning.planner import Declined
from incident_commander._fixes.planning.promql import find_invalid_queries
from incident_commander._fixes.planning.runbooks import parse_runbooks
from incident_commander._fixes.planning.step_parameters import wrong_parameters
from incident_commander.api.causes.facts import KNOWN
from incident_commander.api.incident import Incident


@parsed_once
def explain_unusable(stored: Mapping[str, object]) -> str:
    """Return the first field that keeps a Runbook from being planned or verified, and why. Empty if there is none."""
    parsed, problems = parse_runbooks([stored])
    for runbook in parsed:
        problems += [*unknown_facts(runbook, KNOWN), *wrong_parameters(runbook), *find_invalid_queries(runbook)]
    return redact_and_truncate(problems[0].removeprefix(f"Runbook {fields.name(stored)}: ")) if problems else ""


def list_unusable(incident: Incident, stored: Sequence[Object]) -> tuple[Declined, ...]:
    """Return the invalid Runbooks that name one of the Incident's alerts."""
    alerts = {alert.name for alert in incident.spec.alerts}
    named = (body for body in stored if not alerts.isdisjoint(fields.get_strings(body, "spec", "match", "alerts")))
    return tuple(
        Declined(fields.name(body), "InvalidRunbook", problem) for body in named if (problem := explain_unusable(body))
    )

"""The rules that the summary of every Incident follows."""

import re
import shlex

from incident_commander.api.causes import Cause
from incident_commander.api.incident import Incident, Outcome
from incident_commander.api.plan import Verb
from incident_commander.api.reasons import Reason, VoteReason
from incident_commander.views._summary import summarise

CODES = {code.value for code in (*Cause, *Reason, *VoteReason) if re.search("[a-z][A-Z]", code.value)}
NEVER_STARTS = ("Unschedulable", "Image", "Quota", "ConfigMissing", "VolumeMountFailed")


def check_rules(incident: Incident) -> None:
    status, summary = incident.status, summarise(incident)
    statements = (summary.problem, summary.cause, summary.done, summary.next)
    text = " ".join((*statements, *summary.options))
    assert all(statement.endswith(".") for statement in statements), summary
    assert not re.search(r"…|\. \.|(?<!\.)\.\.(?!\.)|\b0\.\d+ of\b", re.sub(r'"[^"]*"', "", text)), text

    checks = {c.name for c in status.verification.checks if c.name[0].isupper()} if status.verification else set()
    alerts = {alert.name for alert in incident.spec.alerts}
    assert set(re.findall(r"\w+", text)) & (CODES | checks) <= alerts, text

    assert text.count("`") % 2 == 0, text
    commands = re.findall("`([^`]+)`", " ".join((summary.next, *summary.options)))
    assert len(commands) == len(set(commands)), text
    assert not re.search(r": kubectl ", summary.next), summary.next
    for command in commands:
        assert shlex.split(command)
        assert not re.search(r"\$\{(?![A-Z_]+:-)|\bNone\b|-n(?: -|$)", command), command

    if status.cause.startswith(NEVER_STARTS) and not status.execution.attempts:
        assert "kubectl logs" not in summary.next, summary
    if status.plan and (status.phase.awaits_user or status.outcome in (Outcome.RECOMMENDED, Outcome.EXPIRED)):
        written = (step.target.short_ref for step in status.plan.steps if step.verb in (Verb.PATCH, Verb.DELETE))
        assert all(name in summary.done for name in written), summary

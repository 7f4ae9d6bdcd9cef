"""The rules that the summary of every Incident follows."""

import re
import shlex

from incident_commander._reporting.formatting.headline import build_headline
from incident_commander._reporting.summary import summarise
from incident_commander.api.causes import Cause
from incident_commander.api.certainty import read_certainty
from incident_commander.api.incident import CheckResult, Incident, Outcome
from incident_commander.api.plan import Verb
from incident_commander.api.reasons import Reason, VoteReason
from incident_commander.api.statement import Certainty

CODES = {code.value for code in (*Cause, *Reason, *VoteReason) if re.search("[a-z][A-Z]", code.value)}
NEVER_STARTS = ("Unschedulable", "Image", "Quota", "ConfigMissing", "VolumeMountFailed")
FIGURES = re.compile(r"(availability|ratio[\w ]*?) is ([\d.]+)% \(([\d.]+)% before the fix")


def read_text(incident: Incident) -> str:
    summary = summarise(incident)
    return " ".join((build_headline(incident), summary.problem, summary.cause, summary.done, incident.status.message))


def check_claims(incident: Incident) -> None:
    """Compare the words of a verdict with the figures and the checks of the same Incident."""
    status, text = incident.status, read_text(incident).lower()
    checks = status.verification.checks if status.verification else []
    figures = FIGURES.findall(" ".join(check.message for check in checks))
    gains = [(float(now) - float(before)) * (1 if noun == "availability" else -1) for noun, now, before in figures]
    failed = {check.name for check in checks if check.result is CheckResult.FAIL}
    if "fix helped" in text or "recovery is verified" in text:
        assert all(gain > 0 for gain in gains), text
    if "made the service worse" in text:
        assert failed - {"SymptomRecovered"} or any(gain < 0 for gain in gains), text
    if re.search("did no harm|no harm was measured|target is healthy|looks healthy", text):
        assert not failed, text
        assert all(gain >= 0 for gain in gains), text
    if "(confirmed)" in text or "confirmed:" in text:
        confirmed = [h for h in status.hypotheses if read_certainty(h) is Certainty.CONFIRMED]
        assert confirmed, text
        is_by_revert = confirmed[0].explanation.reason == "RevertVerified"
        assert not (is_by_revert and (failed or "alone could explain" in text)), text


def check_rules(incident: Incident) -> None:
    check_claims(incident)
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

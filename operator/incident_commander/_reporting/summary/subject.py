"""The Incident that is summarised, with the values that several parts of its summary share. Pure."""

import re
from dataclasses import dataclass
from functools import cached_property

from incident_commander._fixes.verification.observation import ALERT_RESOLVED, WORKLOAD_HEALTHY
from incident_commander._reporting.history.attempts import has_undoable_change
from incident_commander._reporting.history.attention import find_page_entry
from incident_commander._reporting.reports.verdicts import get_applied_attempt, is_mitigated
from incident_commander.api.causes import Cause
from incident_commander.api.certainty import find_suspect, is_likely, read_brief
from incident_commander.api.incident import CheckResult, Incident, Outcome, Phase, TimelineEntry
from incident_commander.api.reasons import Reason
from incident_commander.api.statement import Hypothesis
from incident_commander.api.stored_text import parse_overdue_fix, strip_cause_codes, strip_check_names


@dataclass(frozen=True)
class Subject:
    """An Incident, and the arguments of ``summarise``."""

    incident: Incident
    program: str = "kubectl incident"
    obstacle: str = ""

    @cached_property
    def entry(self) -> TimelineEntry | None:
        """The timeline entry that paged for a fix that is still delayed, or else the one that set the phase."""
        entries = (entry for entry in reversed(self.incident.status.timeline) if entry.phase)  # Some have no serial.
        return find_page_entry(self.incident) or next(entries, None)

    @property
    def reason(self) -> str:
        """The reason of ``entry``."""
        return self.entry.reason if self.entry else ""

    @property
    def coincidence(self) -> str:
        """The note on other failures that only timing links. It replaces neither the cause nor the next step."""
        return (self.incident.status.coincidence or "") if self.reason == Reason.SHARED_CAUSE else ""

    @property
    def has_shared_cause(self) -> bool:
        """Whether the Incident was escalated for a cause that several workloads probably share."""
        return self.reason == Reason.SHARED_CAUSE and not self.coincidence

    @property
    def is_reopened(self) -> bool:
        """Whether the operator works on an escalated Incident again, whose page is still open."""
        return bool(self.entry and self.entry.phase is Phase.ESCALATED) and not self.incident.status.phase.terminal

    @cached_property
    def overdue(self) -> tuple[str, str, str]:
        """The outage, the wait and the diagnosis of a page for an overdue fix. Empty without such a page."""
        if self.entry is None or self.reason != Reason.FIX_OVERDUE:
            return "", "", ""
        attention = self.incident.status.attention
        if (detail := attention.detail if attention else None) is None:  # Earlier releases stored only the message.
            return parse_overdue_fix(self.strip_codes(self.entry.message))
        return self.strip_codes(detail.outage), self.strip_codes(detail.wait), self.strip_codes(detail.diagnosis)

    @property
    def is_diagnosis_outdated(self) -> bool:
        """Whether a new failure has paged while the hypotheses still describe the earlier one."""
        changes = (e for e in self.incident.status.timeline if e.reason == Reason.FAILURE_CHANGED)
        return bool(self.entry and self.overdue[1] and any(change.at == self.entry.at for change in changes))

    @cached_property
    def suspect(self) -> Hypothesis | None:
        """The hypothesis that the summary presents as the cause."""
        return None if self.is_diagnosis_outdated else find_suspect(self.incident.status.hypotheses)

    @property
    def is_cause_likely(self) -> bool:
        """Whether the suspect is confirmed, or has enough confidence to act on."""
        return self.suspect is not None and is_likely(self.suspect)

    @cached_property
    def lead(self) -> Hypothesis | None:
        """The hypothesis whose explanation describes the failure: ``suspect``, or else the one without a cause."""
        unknown = (h for h in self.incident.status.hypotheses if h.cause is Cause.UNKNOWN)
        return None if self.is_diagnosis_outdated else self.suspect or next(unknown, None)

    @cached_property
    def other_change(self) -> Hypothesis | None:
        """A suspected change in the Incident's namespace that ranks below ``suspect``, while no fix was tried."""
        status = self.incident.status
        if self.suspect is None or self.suspect.cause is Cause.HARMFUL_CHANGE or status.execution.attempts:
            return None
        local = (h for h in status.hypotheses if h.object and h.object.namespace == self.incident.metadata.namespace)
        return find_suspect([h for h in local if h.cause is Cause.HARMFUL_CHANGE])

    @property
    def has_unverified_recovery(self) -> bool:
        """Whether verification was inconclusive although the workload became healthy and its alerts resolved."""
        status = self.incident.status
        checks = status.verification.checks if status.verification and status.outcome is Outcome.INCONCLUSIVE else []
        passed = {check.name for check in checks if check.result is CheckResult.PASS}
        return {WORKLOAD_HEALTHY, ALERT_RESOLVED} <= passed and get_applied_attempt(self.incident) is not None

    @property
    def has_fix_helped(self) -> bool:
        """Whether the Incident was escalated with a fix in place that seems to work."""
        return is_mitigated(self.incident) or self.has_unverified_recovery

    @property
    def is_liftable(self) -> bool:
        """Whether the Incident has finished with a temporary fix that a user can end."""
        incident = self.incident
        is_undoable = incident.status.phase.terminal and has_undoable_change(incident)
        return is_undoable and incident.is_liftable(incident.status.execution.attempts[-1])

    def find_failure(self, *names: str) -> str:
        """Return the message of the first failed verification check with one of the names, or an empty string."""
        checks = self.incident.status.verification.checks if self.incident.status.verification else []
        failures = (check.message for check in checks if check.name in names and check.result is CheckResult.FAIL)
        return self.strip_codes(next(failures, ""))

    def strip_codes(self, message: str) -> str:
        """Remove the names of verification checks from a stored message, and the causes that earlier releases named."""
        verification = self.incident.status.verification
        return strip_cause_codes(strip_check_names(message, verification.checks if verification else []))

    def mark_commands(self, text: str) -> str:
        """Format the commands that the Incident records as code, so that no output wraps them."""
        commands = {self.incident.undo_command}
        for hypothesis in self.incident.status.hypotheses:
            brief, facts = read_brief(hypothesis), hypothesis.facts
            commands |= {brief.command or "", facts.get("revertCommand", ""), *(brief.commands or ())}
        known = "|".join(map(re.escape, sorted(filter(None, commands), key=len, reverse=True)))
        return re.sub(rf"`[^`]*`|({known})(?![\w-]| -)", lambda match: f"`{match[1]}`" if match[1] else match[0], text)

    def format_command(self, verb: str, *flags: str) -> str:
        """Format a command about the Incident as code."""
        meta = self.incident.metadata
        return f"`{' '.join((self.program, verb, meta.name, '-n', meta.namespace or '', *flags))}`"

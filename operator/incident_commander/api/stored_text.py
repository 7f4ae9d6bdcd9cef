"""Writers and readers of facts that a released format stores only as text.

The strings here are frozen: they match stored text, whatever the current wording is.
"""

import re
from collections.abc import Iterable, Mapping

from incident_commander.api.incident import Check
from incident_commander.api.meta import TargetRef
from incident_commander.api.statement import Diagnosis, RejectedPlan

ATTEMPTS_FAILED = "attempts failed or were undone"
"""Marks an automatic trip in the breaker ConfigMap's reason. The names of the Incidents follow it."""

NO_PROMETHEUS = "no Prometheus is configured"
"""The reason in ``status.gaps``, a list of strings, for metrics that were never queried."""

COMMAND_SEPARATOR = ": kubectl "
"""Separates advice from its command in signed facts, which hold only text."""

CONFIRMATION_SEPARATOR = "; to tell them apart: "
"""Separates a signed summary from the command that tells the variants of its cause apart."""

_PROGRAM = re.compile(r"(?:^|(?<=: )|(?<=run ))(?:kubectl|helm)(?= )")
_LOGS_UNREAD = "the workload's logs could not be read after the fix; check the kubelet and the pods/log permission"
_CAUSE_CODE = re.compile(r"((?<=no sign of )[A-Z]\w+|[A-Z]\w+(?= is still present: ))|[A-Z]\w+(?= may affect new pods)")
_REJECTED_PLAN = re.compile(r"([a-z0-9.-]{1,253}): ([A-Z]\w{1,255}) \((.*?)(?:\); (?=[a-z0-9.-]+: [A-Z]\w+ \()|\)?$)")


def strip_rejected_plans(message: str) -> str:
    """Remove the list of rejected plans from the end of an escalation message."""
    return message.partition(" Not proposed: ")[0]


def parse_rejected_plans(message: str) -> list[RejectedPlan]:
    """Parse a list in the form ``runbook: Reason (message); ...``, which may be truncated."""
    return [
        RejectedPlan(runbook=runbook, reason=reason, message=detail)
        for runbook, reason, detail in _REJECTED_PLAN.findall(message)
    ]


def parse_claimant(message: str) -> str:
    """Return the user named in a Claimed condition's message, or an empty string."""
    user, separator, _ = message.partition(" has taken it over")
    return user if separator else ""


def parse_reverter(message: str) -> str:
    """Return the field manager named in the message of a step with reason ChangedBack."""
    return message.split(" ", 1)[0] or "another client"


def strip_incident_names(breaker_reason: str) -> str:
    """Remove the names of the failed Incidents from the reason for an automatic breaker trip."""
    return "".join(breaker_reason.partition(ATTEMPTS_FAILED)[:2])


def has_unread_logs_gap(diagnosis: Diagnosis) -> bool:
    """Return True if a diagnosis without the field ``logsUnread`` reports unread logs in its gaps."""
    return _LOGS_UNREAD in diagnosis.gaps


def parse_sink_failure(message: str) -> tuple[str, str]:
    """Return the audit sink and its error from an Event without annotations, or two empty strings."""
    match = re.fullmatch(r"audit events wait for sink (.+?): (.*)", message, re.DOTALL)
    return (match[1], match[2]) if match else ("", "")


def format_quarantine(agent: str, offence: str) -> str:
    """Format an AgentQuarantined timeline message. A field for the agent would change the timeline's digests."""
    return f"{agent}: {offence}"[:1024]


def parse_quarantined_agent(message: str) -> str:
    """Return the agent named by ``format_quarantine``."""
    return message.partition(":")[0]


def format_checks(checks: Iterable[Check]) -> str:
    """Format verification checks for a status or timeline message."""
    return "; ".join(f"{check.name}: {check.message}" for check in checks)


def strip_check_names(message: str, checks: Iterable[Check]) -> str:
    """Remove the names that ``format_checks`` wrote from a message."""
    for check in checks:
        message = message.replace(f"{check.name}: ", "")
    return message


def strip_cause_codes(message: str) -> str:
    """Replace the causes that earlier releases named in the messages of verification checks."""
    return _CAUSE_CODE.sub(lambda match: "the cause" if match[1] else "a problem", message)


def strip_step_name(message: str) -> str:
    """Remove the name of the plan's step from the message of a guard."""
    return re.sub(r"(?:^|(?<=: ))step [\w-]+: ", "", message)


def parse_overwriting_manager(message: str) -> str:
    """Return the field manager from the Verified condition of a fix that another client has overwritten."""
    match = re.match(r"(\S+)(?: at \S+)? changed ", message)
    return match[1] if match else ""


def split_confirming_command(summary: str) -> tuple[str, str]:
    """Split a signed summary into the cause and the command that tells its variants apart, which may be empty."""
    cause, _, command = summary.partition(CONFIRMATION_SEPARATOR)
    return cause, command


def format_series_ref(name: str, labels: Mapping[str, str]) -> str:
    """Format the ``ref`` of a signed citation of a recorded series. Label values are not escaped."""
    pairs = ",".join(f'{key}="{text}"' for key, text in sorted(labels.items()) if key != "__name__")
    return f"{name}{{{pairs}}}"


def parse_series_ref(ref: str) -> tuple[str, dict[str, str]]:
    """Return the name and labels that ``format_series_ref`` wrote."""
    name, _, pairs = ref.partition("{")
    return name, dict(re.findall(r'(\w+)="([^"]*)"', pairs))


def defuse_commands(text: str) -> str:
    """Prepare users' text for quotation in advice, so that no output presents a part of it as a command."""
    return _PROGRAM.sub(r"'\g<0>'", text.replace("`", "'"))


def has_appended_command(advice: str) -> bool:
    """Return True if a signed remedy has the form ``action: kubectl ...``."""
    return COMMAND_SEPARATOR in advice


def mentions_command(advice: str) -> bool:
    """Return True if a signed remedy has a kubectl or Helm command anywhere."""
    return not {"kubectl", "helm"}.isdisjoint(advice.replace("`", " ").split())


def strip_commands(advice: str, commands: Iterable[tuple[str, TargetRef]]) -> str:
    """Remove a signed remedy's instructions that run one of the kubectl subcommands on its object."""
    pattern = "|".join(
        rf"kubectl {subcommand} (?:{re.escape(target.kind)}[/ ])?{re.escape(target.name)}(?![\w-]|\.\w)"
        for subcommand, target in commands
    )
    if not pattern or not re.search(pattern, advice, re.IGNORECASE):
        return advice
    instructions = re.split(r"(?<=[.;]) (?:[Tt]hen )?", advice)
    rest = " ".join(part for part in instructions if not re.search(pattern, part, re.IGNORECASE))
    return rest[:1].upper() + rest[1:]


def parse_changed_object(facts: Mapping[str, str]) -> str:
    """Return the ``Kind/name`` with which the signed fact ``suspectedChange`` begins, or an empty string."""
    return facts.get("suspectedChange", "").partition(" ")[0]


def strip_shared_cause_advice(message: str) -> str:
    """Remove the advice that earlier releases appended to the Planned condition with the reason SharedCause."""
    return message.partition(" No fix was applied, and ")[0]


def strip_readiness_note(message: str) -> str:
    """Remove an escalation's opening remark that the target is ready although its alert fires."""
    return re.sub(r"^\S+ is ready \(.*?\), but .*?\. ", "", message)


def parse_overdue_fix(message: str) -> tuple[str, str, str]:
    """Split a FixOverdue timeline message into the outage, the wait and the diagnosis. The last two may be empty."""
    text, *diagnosis = re.split(r"\. (?:Cause|Diagnosis): ", message, maxsplit=1)
    outage, *wait = re.split(r", and (?=no fix )", text, maxsplit=1)
    return outage, "".join(wait), "".join(diagnosis)


def parse_partial_revert(message: str) -> str:
    """Return the fields that a final message reports as still changed, with their object, or an empty string."""
    match = re.search(r"An edit of (\S+) was only partly reverted\. Still changed: (.*?)(?:\. |\.?$)", message)
    return f"{match[2]} of {match[1]}" if match else ""

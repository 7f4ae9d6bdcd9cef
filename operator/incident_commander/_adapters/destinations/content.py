"""The text shared by all destinations: problem, cause, next step and evidence, in at most 12 plain lines."""

import enum
import html
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial

from yarl import URL

from incident_commander._core.ports import Notice
from incident_commander._core.ports.destination import Summary
from incident_commander.api.causes import Cause
from incident_commander.api.detection import DetectedFailure
from incident_commander.api.meta import format_deadline
from incident_commander.api.outcomes import OUTCOMES
from incident_commander.api.phrases import split_camel_case, strip_namespace

MAX_LINES = 12
MAX_LINE_LENGTH = 500
_MAX_MESSAGE_LENGTH = 800
"""Longer than other lines, because an escalation's message holds both the cause and the advice."""
_MAX_PART_LENGTH = 1100
_MAX_LINKS, _MAX_LINK_LENGTH = 4, 1000
_OPTIONS = "Also"
_OWN_NAMES = frozenset((*Cause, *DetectedFailure))
_COMMAND = re.compile(r"(?<![^ (])`((?:kubectl|helm) [^`]+)`")


class Stage(enum.Enum):
    """The meaning of an event for on-call, which determines the pager action."""

    CALL = "action required"
    CHANGE = "informational change"
    TAKEN = "acknowledged"
    OVER = "resolved"


class Tone(enum.Enum):
    """The colour of a notification, for products that support one."""

    URGENT = "red"
    PRESSING = "orange"
    CALM = "blue"
    GOOD = "green"


_EVENTS: Mapping[str, tuple[str, Stage]] = {
    "ApprovalRequired": ("Approval needed", Stage.CALL),
    "Escalated": ("Action required", Stage.CALL),
    "Recommended": ("Recommended", Stage.CALL),
    "Opened": ("New incident", Stage.CALL),
    "Reminder": ("Still waiting", Stage.CALL),
    "Digest": ("Digest", Stage.CALL),
    "Offered": ("Fix available", Stage.CHANGE),
    "Acting": ("Applying fix", Stage.CHANGE),
    "Undone": ("Fix undone", Stage.CHANGE),
    "Claimed": ("Claimed", Stage.TAKEN),
    "Silenced": ("Silenced", Stage.TAKEN),
    "Recovered": ("Recovered", Stage.OVER),
    "Ended": ("Closed", Stage.OVER),
    "ServiceRecovered": ("Service recovered", Stage.CHANGE),
    "RecoveryWithdrawn": ("Failing again", Stage.CHANGE),
    "Insights": ("Insights", Stage.CHANGE),
    "Report": ("Report", Stage.CHANGE),
}
_OUTCOME_LABELS = {outcome.value: text.label for outcome, text in OUTCOMES.items()}
_COMMAND_DECISIONS = ("Undo", "Claim")
"""Decisions, besides approve and reject, that are shown as commands. The rest are omitted to save lines."""
_FINISHED_PHASES = ("Resolved", "Closed")
"""Phases in which the report command is shown, because not every destination accepts attachments."""
_UNRESOLVED_OUTCOME_EVENTS = {"Recommended": "Recommended"} | dict.fromkeys(("Escalated", "Expired"), "Escalated")
_USER_DECISIONS = ("Rejected", "RolledBack")


def classify_notice(notice: Notice) -> tuple[str, Stage]:
    """Return the notification's title and stage. An outcome that still needs action does not resolve a page."""
    event = notice.event
    if event == "Ended" and not notice.informational:
        event = "Escalated" if notice.phase == "Escalated" else _UNRESOLVED_OUTCOME_EVENTS.get(notice.outcome, event)
    title, stage = _EVENTS.get(event, (str(event), Stage.CALL))
    if event == "Ended":
        return _OUTCOME_LABELS.get(notice.outcome, title), Stage.TAKEN if notice.outcome in _USER_DECISIONS else stage
    if notice.informational and event != "Offered":
        return title, Stage.OVER if notice.phase in _FINISHED_PHASES else Stage.CHANGE
    return title, stage


@dataclass(frozen=True, slots=True)
class Content:
    """A notification as at most ``MAX_LINES`` lines of plain text, plus the author, diff and reason of a proposed fix.

    A request keeps its plan and first changed field even beyond that. Each destination escapes its own markup.
    """

    stage: Stage
    tone: Tone
    verdict: str
    message: str
    """The cause or result, in a sentence or two. A summary has a line for each of its rows."""
    next_step: str
    """The next step for on-call or for the operator; may be empty."""
    facts: tuple[tuple[str, str], ...]
    """Pairs of label and text. A digest lists its Incidents without labels."""
    footer: str
    """The footer: severity, impact, Incident and alert."""
    commands: tuple[str, ...]
    links: tuple[tuple[str, str], ...]

    def text(self, max_length: int = 20_000, inert: Callable[[str], str] = str, *, has_code: bool = False) -> str:
        """Render the text. Above ``max_length`` characters, drop the links and then facts, last first.

        ``inert`` escapes the destination's markup. It is not applied to URLs. If the destination ``has_code`` spans,
        the commands in the next step and the options keep theirs.
        """
        advise = partial(escape_around_commands, escape=inert) if has_code else inert
        facts = [
            (advise if name == _OPTIONS else inert)(f"{name}: {line}" if name else line) for name, line in self.facts
        ]
        optional_lines = [*facts, " · ".join(f"{name}: {address}" for name, address in self.links)]
        before = (inert(self.verdict), inert(self.message), advise(self.next_step))
        after = [inert(line) for line in (self.footer, *self.commands)]
        while True:
            rendered = "\n".join(filter(None, [*before, *optional_lines, *after]))
            if len(rendered) <= max_length or not optional_lines:
                return rendered
            optional_lines.pop()


def build_content(notice: Notice, *, buttons: bool = False) -> Content:
    """Build the content of a notification. With ``buttons``, omit the commands for decisions."""
    title, stage = classify_notice(notice)
    cause = notice.cause if notice.cause != Cause.UNKNOWN else ""
    summary = notice.summary or notice.escalation
    cause = _name_subject(summary.subject or notice.alert) if summary else cause
    subject = ", ".join(filter(None, [cause or notice.alert, notice.target or notice.name]))
    location = f" in {notice.namespace}" if notice.namespace else ""
    location += f" ({notice.cluster})" if notice.cluster else ""
    # The plan has its own line, so remove it from the message.
    message = sanitise_line(
        notice.message.replace(notice.plan, "").strip(" :") if notice.plan else notice.message, _MAX_MESSAGE_LENGTH
    )
    if message.partition(" ")[0].isalpha():  # Capitalise a word, but not an object name.
        message = message[:1].upper() + message[1:]
    next_step = sanitise_line(notice.wanted) or _describe_deadline(notice)
    command_lines = tuple(list_commands(notice)[: 1 + len(notice.revert_commands) if buttons else None])
    options = list_option_facts(notice)
    if summary is not None:
        *lines, next_step = list_escalation_lines(summary)
        message, advice = "\n".join(lines), " ".join((next_step, *(text for _, text in options)))
        rivals = notice.revert_commands if notice.act_by else ()  # The plan that awaits approval is the revert.
        command_lines = tuple(line for line in command_lines if f"`{line}`" not in advice and line not in rivals)
    is_change_explained = summary is not None and summary.subject == Cause.HARMFUL_CHANGE
    facts = {
        "Plan": [strip_namespace(notice.plan, notice.namespace) if summary else notice.plan],
        "Blast radius": [] if notice.escalation else [notice.blast_radius],
        "Last change": [line for line in notice.changed if not is_change_explained or line.startswith("commit ")],
        "Evidence" if notice.name and notice.event != "Insights" else "": list(notice.evidence),
        "Change": [] if notice.proposed_by else list(notice.changes),
        "Change cause": [notice.change_cause],
        "Votes": [notice.votes],
    }
    links = [(sanitise_line(name, 40), address) for name, address in notice.links if _is_web_url(address)][:_MAX_LINKS]
    incident = f"{notice.namespace}/{notice.name}"
    footer = (
        [notice.severity, "" if notice.escalation else notice.impact, incident, notice.alert] if notice.name else []
    )
    used_lines = 1 + len(message.splitlines()) + sum(map(bool, (next_step, links, footer))) + len(command_lines)
    used_lines += len(options)
    requested = {name: facts.pop(name) for name in ("Plan", "Change") if notice.act_by}
    write = _trim_facts(requested, max(len(requested), MAX_LINES - used_lines - sum(map(any, facts.values()))))
    others = _trim_facts(facts, max(0, MAX_LINES - used_lines - len(write)))
    return Content(
        stage=stage,
        tone=_select_tone(stage, notice.severity),
        verdict=sanitise_line(f"{'TEST, ' if notice.test else ''}{title}: {subject}{location}"),
        message=message,
        next_step=next_step,
        facts=list_proposal_facts(notice) + write + options + others,
        footer=sanitise_line(" · ".join(filter(None, footer))),
        commands=command_lines,
        links=tuple(links),
    )


def list_escalation_lines(escalation: Summary) -> list[str]:
    """Return one labelled line for each part of a summary."""
    rows = (*escalation.rows, ("Next", escalation.next))
    return [f"{label}: {sanitise_line(text, _MAX_PART_LENGTH)}" for label, text in rows]


def list_option_facts(notice: Notice) -> tuple[tuple[str, str], ...]:
    """Return one fact with the summary's options, except those that are offered as a command or a button."""
    decisions = [f"`{command}`" for command in list_commands(notice) if command not in notice.revert_commands]
    options = notice.summary.options if notice.summary else ()
    text = " ".join(option for option in options if not any(command in option for command in decisions))
    return ((_OPTIONS, sanitise_line(text, _MAX_PART_LENGTH)),) if text else ()


def list_proposal_facts(notice: Notice) -> tuple[tuple[str, str], ...]:
    """Return the author, diff and reason of a proposed fix. The reason is last, so that it cannot displace the diff."""
    if not notice.proposed_by:
        return ()
    if notice.act_by is None:  # A request for approval opens with the author.
        return (("Proposed by", notice.proposed_by),)
    diff = (("Change", line.replace("://", "[:]//")) for line in notice.changes)
    return (*diff, ("Author's unchecked claim", f"“{notice.proposer_claim}”")) if notice.proposer_claim else tuple(diff)


def list_commands(notice: Notice) -> list[str]:
    """Return the kubectl commands that apply to the Incident. A digest has none."""
    if not notice.name:
        return []
    arguments = f"{notice.name} -n {notice.namespace}"
    decisions = (
        (("Reject",) if notice.diff_omitted else ("Approve", "Reject"))
        if notice.act_by is not None
        else tuple(filter(_COMMAND_DECISIONS.__contains__, notice.decisions))
    )
    report = ("Report",) if notice.phase in _FINISHED_PHASES else ()
    show, *others = (f"kubectl incident {decision.lower()} {arguments}" for decision in ("Show", *decisions, *report))
    return [show, *notice.revert_commands, *others]


def escape_around_commands(advice: str, escape: Callable[[str], str]) -> str:
    """Escape advice, but leave its commands as code that can be pasted. They can neither mention nor link."""
    parts = _COMMAND.split(advice)
    return "".join(f"`{_escape_command(part)}`" if index % 2 else escape(part) for index, part in enumerate(parts))


def _escape_command(command: str) -> str:
    command = re.sub(r"(?<!\w)@(?=\w)", "\N{FULLWIDTH COMMERCIAL AT}", command)
    # Mattermost decodes no entities in code, and Slack displays an ampersand that starts none.
    return html.escape(command, quote=False).replace(" &amp;&amp; ", " && ").replace("](", "] (")


def sanitise_line(text: str, max_length: int = MAX_LINE_LENGTH) -> str:
    """Reduce text to one printable line, which prevents header injection and bidirectional overrides."""
    plain = "".join(character for character in " ".join(text.split()) if character.isprintable())
    return plain if len(plain) <= max_length else f"{plain[: max_length - 1].rstrip()}…"


def _name_subject(name: str) -> str:
    """Spell out the name of a cause or of the detector's alert. A user's alert keeps its name."""
    return split_camel_case(name) if name.partition(" ")[0] in _OWN_NAMES else name


def _select_tone(stage: Stage, severity: str) -> Tone:
    """Choose how urgent a notification looks. Severity matters only when on-call must act."""
    if stage is Stage.OVER:
        return Tone.GOOD
    if stage is not Stage.CALL or severity == "Info":
        return Tone.CALM
    return Tone.URGENT if severity == "Critical" else Tone.PRESSING


def _describe_deadline(notice: Notice) -> str:
    if notice.act_by is None:
        return ""
    return f"Approve or reject by {format_deadline(notice.act_by, notice.at)}, or the plan expires."


def _trim_facts(facts: Mapping[str, list[str]], max_lines: int) -> tuple[tuple[str, str], ...]:
    """Trim the facts to ``max_lines``, dropping from the label with the most lines and, on a tie, the last label."""
    by_label = {
        name: non_empty
        for name, lines in facts.items()
        if (non_empty := [text for text in map(sanitise_line, lines) if text])
    }
    counts = {name: len(lines) for name, lines in by_label.items()}
    while sum(map(len, by_label.values())) > max_lines:
        max(reversed(by_label.values()), key=len).pop()
    for name, lines in by_label.items():
        if lines and (omitted := counts[name] - len(lines)):
            lines[-1] += f" (and {omitted} more)"
    return tuple((name, text) for name, lines in by_label.items() for text in lines)


def _is_web_url(address: str) -> bool:
    """Return True for a valid HTTP(S) URL. Other schemes can launch applications on the reader's machine."""
    try:
        is_http = URL(address).scheme in ("http", "https") and bool(URL(address).host)
        return is_http and len(address) <= _MAX_LINK_LENGTH and address.isprintable()
    except ValueError:
        return False

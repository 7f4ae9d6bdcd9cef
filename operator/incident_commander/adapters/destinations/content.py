"""What a message says, the same everywhere: the verdict, what is wanted, and why, in at most 12 lines of plain text."""

from __future__ import annotations

import enum
from collections.abc import Callable, Mapping
from dataclasses import dataclass

from yarl import URL

from incident_commander.api.causes import Cause
from incident_commander.api.outcomes import OUTCOMES
from incident_commander.ports import Notice

MOST_LINES = 12
LONGEST_LINE = 500
_MOST_LINKS, _LONGEST_LINK = 4, 1000


class Stage(enum.Enum):
    """What an event means to those who are called."""

    CALL = "people are needed"
    CHANGE = "something was written, and nobody is needed"
    TAKEN = "somebody takes care"
    OVER = "it is over"


class Tone(enum.Enum):
    """How a message looks: its colour, where a product has some."""

    URGENT = "red"
    PRESSING = "orange"
    CALM = "blue"
    GOOD = "green"


_EVENTS: Mapping[str, tuple[str, Stage]] = {
    "ApprovalRequired": ("Approval needed", Stage.CALL),
    "Escalated": ("Needs people", Stage.CALL),
    "Recommended": ("Recommended", Stage.CALL),
    "Opened": ("New incident", Stage.CALL),
    "Reminder": ("Still waiting", Stage.CALL),
    "Digest": ("Many at once", Stage.CALL),
    "Acting": ("Being fixed", Stage.CHANGE),
    "Undone": ("Fix undone", Stage.CHANGE),
    "Claimed": ("Taken over", Stage.TAKEN),
    "Silenced": ("Silenced", Stage.TAKEN),
    "Recovered": ("Recovered", Stage.OVER),
    "Ended": ("Over", Stage.OVER),
    "Report": ("Report", Stage.CHANGE),
}
_OUTCOME_LABELS = {outcome.value: text.label for outcome, text in OUTCOMES.items()}
_TYPED = ("Undo", "Claim")
"""What else of the decisions is typed; there is more to say than commands."""
_OVER = ("Resolved", "Closed")
"""Phases after which the report has the whole story. Not everybody can be sent the file."""
_NOT_WELL = {"Recommended": "Recommended"} | dict.fromkeys(("Escalated", "Expired"), "Escalated")
_USER_DECISIONS = ("Rejected", "RolledBack")


def meaning(notice: Notice) -> tuple[str, Stage]:
    """What people read first, and what it means to them. An end that leaves them something to do silences no pager."""
    event = notice.event
    if event == "Ended":
        event = "Escalated" if notice.phase == "Escalated" else _NOT_WELL.get(notice.outcome, event)
    title, stage = _EVENTS.get(event, (str(event), Stage.CALL))
    if event == "Ended":
        return _OUTCOME_LABELS.get(notice.outcome, title), Stage.TAKEN if notice.outcome in _USER_DECISIONS else stage
    if notice.informational:
        return title, Stage.OVER if notice.phase in _OVER else Stage.CHANGE
    return title, stage


@dataclass(frozen=True, slots=True)
class Content:
    """Lines without markup: a product that has some escapes them. In all they are ``MOST_LINES`` at most."""

    stage: Stage
    tone: Tone
    verdict: str
    message: str
    """The verdict in a sentence or two."""
    wanted: str
    """What is wanted of people, or what happens next; may be empty."""
    facts: tuple[tuple[str, str], ...]
    """What a line is, and the line. Of a digest, each Incident without saying what it is."""
    about: str
    """How bad it is, and which Incident."""
    commands: tuple[str, ...]
    links: tuple[tuple[str, str], ...]

    def text(self, most: int = 20_000, inert: Callable[[str], str] = str) -> str:
        """All of it; where that is longer than ``most`` characters without links and facts, the last ones first.

        ``inert`` takes the meaning from what a product would read as markup. Addresses stay as they are.
        """
        facts = [inert(f"{name}: {line}" if name else line) for name, line in self.facts]
        rest = [*facts, " · ".join(f"{name}: {address}" for name, address in self.links)]
        before, after = (self.verdict, self.message, self.wanted), (self.about, *self.commands)
        while True:
            said = "\n".join(filter(None, [*map(inert, before), *rest, *map(inert, after)]))
            if len(said) <= most or not rest:
                return said
            rest.pop()


def content(notice: Notice, *, buttons: bool = False) -> Content:
    """``buttons``: what can be decided is not typed, but pressed."""
    title, stage = meaning(notice)
    cause = notice.cause if notice.cause != Cause.UNKNOWN else ""
    what = ", ".join(filter(None, [cause or notice.alert, notice.target or notice.name]))
    where = f" in {notice.namespace}" if notice.namespace else ""
    where += f" ({notice.cluster})" if notice.cluster else ""
    # The plan is told once, where the message repeats it.
    message = line(notice.message.replace(notice.plan, "").strip(" :") if notice.plan else notice.message)
    if message.partition(" ")[0].isalpha():  # a sentence, and no name of an object
        message = message[:1].upper() + message[1:]
    wanted = line(notice.wanted) or _deadline(notice)
    typed = tuple(commands(notice)[: 1 if buttons else None])
    facts = {
        "Plan": [notice.plan],
        "Blast radius": [notice.blast_radius],
        "Last change": list(notice.changed),
        "Evidence" if notice.name else "": list(notice.evidence),
        "Change": list(notice.changes),
        "Votes": [notice.votes],
    }
    links = [(line(name, 40), address) for name, address in notice.links if _leads_somewhere(address)][:_MOST_LINKS]
    incident = f"{notice.namespace}/{notice.name}"
    about = [notice.severity, notice.impact, incident, notice.alert] if notice.name else []
    return Content(
        stage=stage,
        tone=_tone(stage, notice.severity),
        verdict=line(f"{'TEST, ' if notice.test else ''}{title}: {what}{where}"),
        message=message,
        wanted=wanted,
        facts=_fitting(facts, MOST_LINES - 1 - sum(map(bool, (message, wanted, links, about))) - len(typed)),
        about=line(" · ".join(filter(None, about))),
        commands=typed,
        links=tuple(links),
    )


def commands(notice: Notice) -> list[str]:
    """What a person can type about it. A digest is about many."""
    if not notice.name:
        return []
    about = f"{notice.name} -n {notice.namespace}"
    now = ("Approve", "Reject") if notice.act_by is not None else tuple(filter(_TYPED.__contains__, notice.decisions))
    report = ("Report",) if notice.phase in _OVER else ()
    return [f"kubectl incident {decision.lower()} {about}" for decision in ("Show", *now, *report)]


def line(text: str, most: int = LONGEST_LINE) -> str:
    """One line of visible characters: neither a header nor the direction of writing can be changed from inside."""
    plain = "".join(character for character in " ".join(text.split()) if character.isprintable())
    return plain if len(plain) <= most else f"{plain[: most - 1].rstrip()}…"


def _tone(stage: Stage, severity: str) -> Tone:
    if stage is Stage.OVER:
        return Tone.GOOD
    if stage is not Stage.CALL or severity == "Info":
        return Tone.CALM
    return Tone.URGENT if severity == "Critical" else Tone.PRESSING


def _deadline(notice: Notice) -> str:
    if notice.act_by is None:
        return ""
    day = "" if notice.act_by.date() == notice.at.date() else "%Y-%m-%d "
    return f"Decide until {notice.act_by.strftime(f'{day}%H:%M')} UTC; after that nothing is done."


def _fitting(facts: Mapping[str, list[str]], room: int) -> tuple[tuple[str, str], ...]:
    """As many lines as there is room for: of those of a kind the last ones go first, then the last kind."""
    told = {name: kept for name, lines in facts.items() if (kept := [one for one in map(line, lines) if one])}
    had = {name: len(lines) for name, lines in told.items()}
    while sum(map(len, told.values())) > room:
        max(reversed(told.values()), key=len).pop()
    for name, lines in told.items():
        if lines and (left := had[name] - len(lines)):
            lines[-1] += f" (and {left} more)"
    return tuple((name, one) for name, lines in told.items() for one in lines)


def _leads_somewhere(address: str) -> bool:
    """Only the web: other schemes start programs on the reader's machine."""
    try:
        to_web = URL(address).scheme in ("http", "https") and bool(URL(address).host)
        return to_web and len(address) <= _LONGEST_LINK and address.isprintable()
    except ValueError:
        return False

"""The complaint that explains most where no analyser knows a cause, and what to do about it."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass

from incident_agents.diagnosis.case import Case, once
from incident_agents.diagnosis.complaints.heard import Complaint, Source, heard
from incident_agents.diagnosis.complaints.settings import setting
from incident_agents.diagnosis.complaints.signs import signs, weigh
from incident_agents.diagnosis.finding import LONGEST
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.explained_alerts import unexplained
from incident_agents.diagnosis.symptoms.known_errors import advice_about
from incident_commander.evidence.logs.gist import gist

_HELPS = {
    "outdated": "Renew or update what has expired, or is too old there",
    "taken": "Release or remove what is taken there, or let one alone use it",
    "excess": "Raise the limit that it names, or use less of it",
    "mismatch": "Find out which of the two is wrong, keep a copy, and correct that",
    "refusal": "Allow what is refused there, or do without it",
    "absent": "Create what is missing there, or correct its name",
    "requirement": "Give it what it asks for",
    "left": "See why it passes over that",
}
"""By the sign that says what kind of complaint it is, the most telling first."""
_ROW_TWICE = re.compile(
    r"duplicate key (?:value|error|row|in object)|duplicate entry .{1,200} for key|unique constraint .{0,80}"
    r"(?:failed|violated)",
    re.IGNORECASE,
)
_OBJECTS = re.compile(r"\brefus(?:es?|ing) to (?:start|run|boot|continue|proceed|load|serve)\b", re.IGNORECASE)
"""The program itself refuses: nobody else has to allow it anything."""
_OF_SESSIONS = re.compile(
    r"violates (?:foreign key|not-null|check) constraint|canceling (?:autovacuum task|statement due to user request)"
    r"|terminating connection due to idle|could not (?:receive data from|send data to) client"
    r"|unexpected EOF on client connection|aborted connection \d+ to db",
    re.IGNORECASE,
)
"""With a row that is written twice, what a database that is well logs of its clients every day."""
_QUOTED = 130
_CALLED, _PASTED, _NOBODY = -0.5, -0.3, 1.0
"""What a complaint must weigh: where an alert fires without an explanation, in a paste, and where nobody was called."""


@dataclass(frozen=True, slots=True)
class Lead:
    """Where a person goes on."""

    complaint: Complaint
    weight: float
    remedy: str

    @property
    def said(self) -> str:
        """Who says what."""
        who = f"{self.complaint.about} says" if self.complaint.about is not None else "what stands out is"
        return f"{who}: {gist(self.complaint.words)}"


@once
def lead(case: Case) -> Lead | None:
    """The one that stands out most; None where none does. Who was called, or asks, is told of a fainter one too."""
    least = _CALLED if unexplained(case) else _PASTED if case.evidence.pasted else _NOBODY
    told = (one for one in heard(case) if _complains(signs(case, one)))
    return _best(case, [one for one in told if not _everyday(case, one)], least)


def lead_of(case: Case, about: frozenset[str], least: float) -> Lead | None:
    """The same among those about some objects that say what is to be done. Of a paste, nobody knows whose a line is."""
    near = (one for one in heard(case) if one.refs & about or (case.evidence.pasted and not one.refs))
    telling = (one for one in near if one.source is not Source.CONDITION or "symptom" not in signs(case, one))
    return _best(case, [one for one in telling if signs(case, one) & _HELPS.keys()], least)


def _complains(signs: frozenset[str]) -> bool:
    """Whether it is more than a mere report: its words say what is wrong, or whoever says it calls it a trouble."""
    return bool(signs & _HELPS.keys()) or not signs & {"calm", "in-note"}


def _everyday(case: Case, complaint: Complaint) -> bool:
    """Whether a database that is ready says it now and then of one statement or session, and nobody suffers."""
    workload = case.by_ref.get(str(complaint.about))
    if workload is None or not workload.ready or signs(case, complaint) & {"known", "often", "alerted", "felt"}:
        return False
    return any(words.search(complaint.words) for words in (_ROW_TWICE, _OF_SESSIONS))


def _best(case: Case, complaints: Iterable[Complaint], least: float) -> Lead | None:
    weighed = [(weigh(signs(case, one)), one) for one in complaints]
    weight, best = max(weighed, key=lambda pair: pair[0], default=(least, None))
    return Lead(best, weight, remedy(case, best)) if best is not None and weight > least else None


def remedy(case: Case, complaint: Complaint) -> str:
    """What is known to help, else what it calls for, and the setting that it speaks of."""
    if advice := advice_about(complaint.words):
        return advice["remedy"]
    told = signs(case, complaint)
    helps = next((words for sign, words in _HELPS.items() if sign in told), "Follow it up")
    workload = case.by_ref.get(str(complaint.about))
    if _ROW_TWICE.search(complaint.words):
        helps = Remedy(
            explanation="A client writes a row that is there already;",
            action="if that is not meant, have it check first, or upsert",
        )
    elif helps == _HELPS["refusal"] and _OBJECTS.search(complaint.words):
        helps = "Correct what it objects to"
    elif "taken" in told and workload is not None and len(workload.living) > 1:
        helps = Remedy(
            f"Scale {workload.short} to one replica, or give each replica its own: {len(workload.living)} share one",
            target=workload.short,
        )
    known = setting(case, workload, complaint.words) if workload is not None else ""
    if not known and "outdated" in told and workload is not None and workload.image:
        known = f"image {workload.image}"
    where = f" Look at {known}." if known else ""
    quoted = f'{helps}: "{gist(complaint.words, _QUOTED)}".'
    return Remedy.of(helps).with_text(f"{quoted}{where}" if len(quoted) + len(where) <= LONGEST else quoted)

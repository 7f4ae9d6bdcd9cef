"""The news of an Incident in the team's language. A model sees gaps for names, commands and numbers, and fills none."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from incident_commander.api.explanation import Translation
from incident_commander.api.incident import Incident
from incident_commander.api.stored_text import strip_rejected_plans
from incident_commander.evidence import citing
from incident_commander.llm.facts import UNTRUSTED, as_json
from incident_commander.llm.inquiry import Around, Inquiry, Taken, concerns_people
from incident_commander.llm.task import Shape, Task
from incident_commander.llm.wording import order

_LONGEST = 1000
_PIECE = re.compile(r"`[^`]+`|\"[^\"]+\"|[^\s\"`]+|[\"`]")
_AT_ITS_ENDS = ".,;:!?()[]'→"
_NO_WORD = re.compile(r"[^\W\d_]+(?:['\u2019][^\W\d_]+)?")
_GAP = re.compile(r"\{([0-9]{1,3})\}")
_FOREIGN = re.compile(r"[\d`/\\_=<>|$&*{}]")
"""What only names, commands and numbers have: all of theirs stand in gaps."""


class Translated(Shape):
    """As many sentences as were sent."""

    sentences: list[str]


TRANSLATE = Task(
    name="translate",
    version=1,
    system=f"""\
You translate what a program says of an incident in a Kubernetes cluster, for the people on call.

The message holds JSON between <evidence> and </evidence>: the language tag to translate into, the sentences, and what
stands in their gaps, which are written {{1}}, {{2}} and so on. {UNTRUSTED}
Answer with the same number of sentences in the same order. Each has the same gaps as before, once each, where the
grammar wants them. Write no names, numbers or commands outside of gaps, add nothing and leave nothing out.
""",
    answer=Translated,
    max_tokens=1500,
    seconds=40,
)


@dataclass(frozen=True, slots=True)
class Gapped:
    """Sentences without names, commands and numbers, and these by their gaps."""

    sentences: Sequence[str]
    gaps: Sequence[str]

    def filled(self, sentence: str) -> str:
        """With what belongs there."""
        return _GAP.sub(lambda gap: self.gaps[int(gap[1]) - 1], sentence)


def gapped(incident: Incident) -> Gapped:
    """What is to be translated: how it stands, and why."""
    status, names = incident.status, _names(incident)
    news = strip_rejected_plans(status.message)
    causes = [one.summary for one in status.hypotheses[:1] if one.summary not in news]
    gaps: list[str] = []

    def cut(piece: re.Match[str]) -> str:
        core = piece[0].strip(_AT_ITS_ENDS)
        if not core or (_NO_WORD.fullmatch(core) and core not in names and core[1:] == core[1:].lower()):
            return piece[0]
        gaps.append(core)
        before, _, after = piece[0].partition(core)
        return f"{before}{{{len(gaps)}}}{after}"

    sentences = [_PIECE.sub(cut, citing.spoken(text, _LONGEST)) for text in (news, *causes) if text]
    return Gapped(sentences, gaps)


def _names(incident: Incident) -> set[str]:
    objects = [incident.spec.target_ref, *(one.object for one in incident.status.hypotheses)]
    return {name for ref in objects if ref is not None for name in (ref.kind, ref.name, ref.namespace) if name}


def _fits(incident: Incident, around: Around) -> bool:
    foreign = around.language.partition("-")[0] not in ("", "en")
    return foreign and concerns_people(incident, around)


def _evidence(incident: Incident, around: Around) -> str:
    found = gapped(incident)
    if not found.sentences:
        return ""
    gaps = {str(number): text for number, text in enumerate(found.gaps, 1)}
    return as_json({"language": around.language, "sentences": found.sentences, "gaps": gaps})


def _taken(answer: Translated, _: str, incident: Incident, around: Around) -> Taken:
    """All of it or nothing: half a verdict misleads."""
    original = gapped(incident)
    flaws = [*_flaws(original, answer.sentences)]
    if flaws:
        return Taken(dropped=flaws[:8])
    sentences = [original.filled(citing.spoken(text, _LONGEST)) for text in answer.sentences]
    translation = Translation(language=around.language, sentences=[text[:1024] for text in sentences])
    return Taken({"translation": translation}, len(sentences))


def _flaws(original: Gapped, answered: Sequence[str]) -> Iterator[str]:
    if len(answered) != len(original.sentences):
        yield f"has {len(answered)} sentences instead of {len(original.sentences)}"
        return
    if list(answered) == list(original.sentences):
        yield "is the original"
        return
    for before, after in zip(original.sentences, answered, strict=True):
        said = citing.spoken(after, _LONGEST)
        if sorted(_GAP.findall(before)) != sorted(_GAP.findall(said)):
            yield f"changes names, commands or numbers: {said}"
        elif not said or _FOREIGN.search(_GAP.sub("", said)):
            yield f"adds names, commands or numbers: {said}"
        elif (why := order(_GAP.sub("", said))) and not order(_GAP.sub("", before)):
            yield f"{why}: {said}"


TRANSLATION = Inquiry(TRANSLATE, _fits, _evidence, _taken)

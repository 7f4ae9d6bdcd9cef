"""The task that translates an Incident's status. Placeholders protect names, commands and numbers."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from incident_commander._facts.snapshot import citing
from incident_commander._reporting.llm.facts import UNTRUSTED, as_json
from incident_commander._reporting.llm.inquiry import Inquiry, InquiryContext, ValidatedResponse, is_reviewable
from incident_commander._reporting.llm.task import Shape, Task
from incident_commander._reporting.llm.wording import find_link_or_command
from incident_commander.api.explanation import Translation
from incident_commander.api.incident import Incident
from incident_commander.api.stored_text import strip_rejected_plans

_MAX_TEXT_LENGTH = 1000
_PIECE = re.compile(r"`[^`]+`|\"[^\"]+\"|[^\s\"`]+|[\"`]")
_PUNCTUATION = ".,;:!?()[]'→"
_PLAIN_WORD = re.compile(r"[^\W\d_]+(?:['\u2019][^\W\d_]+)?")
_GAP = re.compile(r"\{([0-9]{1,3})\}")
_FOREIGN = re.compile(r"[\d`/\\_=<>|$&*{}]")
"""Characters of names, commands and numbers, which must not appear outside placeholders."""


class Translated(Shape):
    """The response schema: one translation per input sentence."""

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
    response_type=Translated,
    max_tokens=1500,
    seconds=40,
)


@dataclass(frozen=True, slots=True)
class Gapped:
    """Sentences with numbered placeholders, and the values that those replace."""

    sentences: Sequence[str]
    gaps: Sequence[str]

    def fill(self, sentence: str) -> str:
        """Substitute the original values for the placeholders."""
        return _GAP.sub(lambda gap: self.gaps[int(gap[1]) - 1], sentence)


def insert_placeholders(incident: Incident) -> Gapped:
    """Return the status message and top cause with placeholders for names, commands and numbers."""
    status, names = incident.status, _names(incident)
    message = strip_rejected_plans(status.message)
    causes = [hypothesis.summary for hypothesis in status.hypotheses[:1] if hypothesis.summary not in message]
    gaps: list[str] = []

    def mask(piece: re.Match[str]) -> str:
        """Replace a name, command or number with a numbered placeholder. Ordinary words are unchanged."""
        core = piece[0].strip(_PUNCTUATION)
        if not core or (_PLAIN_WORD.fullmatch(core) and core not in names and core[1:] == core[1:].lower()):
            return piece[0]
        gaps.append(core)
        before, _, after = piece[0].partition(core)
        return f"{before}{{{len(gaps)}}}{after}"

    sentences = [
        _PIECE.sub(mask, citing.redact_and_truncate(text, _MAX_TEXT_LENGTH)) for text in (message, *causes) if text
    ]
    return Gapped(sentences, gaps)


def _names(incident: Incident) -> set[str]:
    """Return the kinds, names and namespaces of the Incident's objects, which must not be translated."""
    objects = [incident.spec.target_ref, *(hypothesis.object for hypothesis in incident.status.hypotheses)]
    return {name for ref in objects if ref is not None for name in (ref.kind, ref.name, ref.namespace) if name}


def _is_applicable(incident: Incident, context: InquiryContext) -> bool:
    """Return True if a language other than English is configured and users will review the Incident."""
    foreign = context.language.partition("-")[0] not in ("", "en")
    return foreign and is_reviewable(incident, context)


def _build_evidence(incident: Incident, context: InquiryContext) -> str:
    """Return the target language, sentences and placeholder values as JSON; empty with nothing to translate."""
    masked = insert_placeholders(incident)
    if not masked.sentences:
        return ""
    gaps = {str(number): text for number, text in enumerate(masked.gaps, 1)}
    return as_json({"language": context.language, "sentences": masked.sentences, "gaps": gaps})


def _validate_response(response: Translated, _: str, incident: Incident, context: InquiryContext) -> ValidatedResponse:
    """Accept a translation only if every sentence is valid, because a partial one can mislead."""
    original = insert_placeholders(incident)
    flaws = [*_find_errors(original, response.sentences)]
    if flaws:
        return ValidatedResponse(dropped=flaws[:8])
    sentences = [original.fill(citing.redact_and_truncate(text, _MAX_TEXT_LENGTH)) for text in response.sentences]
    translation = Translation(language=context.language, sentences=[text[:1024] for text in sentences])
    return ValidatedResponse({"translation": translation}, len(sentences))


def _find_errors(original: Gapped, translated: Sequence[str]) -> Iterator[str]:
    """Yield the reasons to reject a translation, such as changed placeholders or added commands."""
    if len(translated) != len(original.sentences):
        yield f"has {len(translated)} sentences instead of {len(original.sentences)}"
        return
    if list(translated) == list(original.sentences):
        yield "is the original"
        return
    for before, after in zip(original.sentences, translated, strict=True):
        text = citing.redact_and_truncate(after, _MAX_TEXT_LENGTH)
        if sorted(_GAP.findall(before)) != sorted(_GAP.findall(text)):
            yield f"changes names, commands or numbers: {text}"
        elif not text or _FOREIGN.search(_GAP.sub("", text)):
            yield f"adds names, commands or numbers: {text}"
        elif (why := find_link_or_command(_GAP.sub("", text))) and not find_link_or_command(_GAP.sub("", before)):
            yield f"{why}: {text}"


TRANSLATION = Inquiry(TRANSLATE, _is_applicable, _build_evidence, _validate_response)

"""How certain a hypothesis is, in the words that every output uses. Pure."""

from collections.abc import Sequence

from incident_commander.api.causes import Cause
from incident_commander.api.statement import MIN_CONFIDENCE, Brief, Certainty, Citation, CitationKind, Hypothesis
from incident_commander.api.stored_text import split_confirming_command

RESTARTED_DATASTORE = "restartedDatastore"
"""The fact with which a recovery after a revert confirms no cause."""
_MIN_SUSPECT_CONFIDENCE = 41
"""Earlier releases ranked findings that are unrelated to the target lower."""
_WORDS = {
    Certainty.CONFIRMED: "confirmed",
    Certainty.SUSPECTED: "suspected",
    Certainty.NOT_IDENTIFIED: "not identified",
    Certainty.REMARK: "remark",
    Certainty.REFUTED: "refuted",
}


def read_certainty(hypothesis: Hypothesis) -> Certainty:
    """Return the certainty. A hypothesis that an earlier release stored has no explanation, and is never confirmed."""
    if hypothesis.explanation is not None:
        return hypothesis.explanation.certainty
    if hypothesis.cause is Cause.UNKNOWN:
        return Certainty.NOT_IDENTIFIED
    has_failed_check = any(not check.passed and check.name != "AdviceSafe" for check in hypothesis.checks or ())
    is_weak = has_failed_check or hypothesis.confidence < _MIN_SUSPECT_CONFIDENCE
    return Certainty.REMARK if is_weak else Certainty.SUSPECTED


def find_suspect(hypotheses: Sequence[Hypothesis]) -> Hypothesis | None:
    """Return the hypothesis that users are shown as the cause: the best one that is confirmed or suspected."""
    return next((h for h in hypotheses if read_certainty(h) in (Certainty.CONFIRMED, Certainty.SUSPECTED)), None)


def is_likely(suspect: Hypothesis) -> bool:
    """Return True if the result of ``find_suspect`` is certain enough to be named in a title."""
    return read_certainty(suspect) is Certainty.CONFIRMED or suspect.confidence >= MIN_CONFIDENCE


def describe_certainty(hypothesis: Hypothesis) -> str:
    """Return the certainty in lower-case words."""
    return _WORDS[read_certainty(hypothesis)]


def read_summary(hypothesis: Hypothesis) -> str:
    """Return the summary without a confirming command, so that shortening it cannot cut one."""
    return split_confirming_command(hypothesis.summary)[0]


def read_brief(hypothesis: Hypothesis) -> Brief:
    """Return the field ``brief``, or an empty one."""
    return hypothesis.brief or Brief()


def list_cause_sentences(hypothesis: Hypothesis) -> list[str]:
    """Return the sentences that the diagnosis recorded, or else the stored text as one."""
    brief = read_brief(hypothesis)
    return brief.sentences or [brief.cause or read_summary(hypothesis)]


def state_cause(hypothesis: Hypothesis) -> str:
    """Return the summary followed by the certainty."""
    return f"{read_summary(hypothesis)} ({describe_certainty(hypothesis)})"


def read_confirming_command(hypothesis: Hypothesis) -> str:
    """Return the command that would confirm the cause or narrow it down, or an empty string."""
    explanation = hypothesis.explanation
    if explanation and explanation.certainty in (Certainty.REMARK, Certainty.REFUTED):
        return ""
    if explanation and explanation.command and (explanation.reading or explanation.certainty is Certainty.SUSPECTED):
        return explanation.command
    return split_confirming_command(hypothesis.summary)[1]


def list_quotable_evidence(hypothesis: Hypothesis) -> list[Citation]:
    """Return the evidence for a short output: the failure's error, and no other log line or Event."""
    if (explanation := hypothesis.explanation) is None:
        return hypothesis.evidence
    facts = (c for c in hypothesis.evidence if c.kind not in (CitationKind.LOG, CitationKind.EVENT))
    return list(dict.fromkeys(filter(None, (explanation.error, *facts))))

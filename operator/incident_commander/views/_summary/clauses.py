"""Selection of what on-call needs from signed summaries and status messages, which are stored as text. Pure."""

from __future__ import annotations

import re

from incident_commander.api.incident import CheckResult
from incident_commander.api.statement import CitationKind, Hypothesis
from incident_commander.api.stored_text import (
    parse_conclusion,
    parse_workload_failing_after_job,
    read_brief,
    split_confirming_command,
    strip_rejected_plans,
)
from incident_commander.evidence.logs._errors import has_error_wording, is_error_line
from incident_commander.evidence.logs.gist import extract_message
from incident_commander.planning._advice import advise_by_default
from incident_commander.views._summary.subject import Subject

_PARENTHESES = r"\((?:[^()]|\([^()]*\))*\)"
_SEPARATOR = re.compile(rf"""{_PARENTHESES}|"[^"]*"|`[^`]*`|(; )""")
_PRODUCT_OPTIONS = re.compile(r"(?<=\()(?:[A-Z]\w+:? [^(),;]+[,;] )+[A-Z]\w+:? [^(),;]+(?=\))")
_COMMAND = re.compile(
    r"""(?:(?<=: )|(?<= run ))(?:kubectl|helm) (?:'[^']*'|"[^"]*"|\([^()]*\)|[^`'"()])+?"""
    r"""(?=[.;,] |\.?$| \(|\)| (?:and|or|then) )"""
)
_PLACEHOLDER = re.compile(r"\b(?:NAME|NAMESPACE|POD|NODE|CONTAINER|KEY|FILE|PORT|CLUSTER|INSTANCE|NUMBER)\b(?![=-])")
_CONTEXT_LENGTH, _MIN_PRODUCT_PREFIX = 8, 6
_DETAIL_LENGTHS = (700, 500)
"""The lengths at which the coordinator truncates failed checks in a status message."""


def split_clauses(text: str, quoted: str = "") -> list[str]:
    """Split at semicolons, except in parentheses, quotes, commands and excerpts of ``quoted``."""
    ends = [m.start() for m in _SEPARATOR.finditer(text) if m[1]]
    ends = [end for end in ends if text[max(0, end - _CONTEXT_LENGTH) : end + _CONTEXT_LENGTH] not in quoted]
    clauses = (text[start + 2 : end] for start, end in zip([-2, *ends], [*ends, len(text)], strict=True))
    return [re.sub("^impact: ", "as a result, ", clause.removeprefix("meaning: ")) for clause in clauses]


def read_cause(hypothesis: Hypothesis) -> list[str]:
    """Return the sentences of the cause, without routine log lines and the confirming command."""
    text, _ = split_confirming_command(read_brief(hypothesis).cause or hypothesis.summary)
    if workload := parse_workload_failing_after_job(text):
        text = text.replace(f"; {workload} ", f"; possibly as a result, {workload} ")
    lines = [citation.value for citation in hypothesis.evidence if citation.kind is CitationKind.LOG]
    for line in filter(None, lines):
        message = extract_message(line, len(line))
        text = text.replace(line, message)
        if not has_error_wording(message):
            text = text.replace(f"; it logs: {message}", "")
            text = text if is_error_line(line) else text.replace(f", and last logged: {message}", "")
    return split_clauses(text, " ".join([*lines, *map(extract_message, lines)]))


def read_status(subject: Subject) -> list[str]:
    """Return the sentences of the status message, without failed checks, advice and the undo command."""
    incident, status, verification = subject.incident, subject.incident.status, subject.incident.status.verification
    advice = "".join(advise_by_default(incident, top) for top in status.hypotheses[:1])
    text = subject.strip_codes(strip_rejected_plans(status.message)).removesuffix(advice)
    failure = verification.message if verification and verification.result is CheckResult.FAIL else ""
    details = [subject.strip_codes(failure[:limit]) for limit in _DETAIL_LENGTHS if failure]
    return split_clauses(parse_conclusion(text, details, incident.undo_command))


def mark_commands(advice: str, command: str | None = None) -> str:
    """Format the advice's ``command`` as code, so that no output wraps it.

    Without one, as in a Runbook's message or a stored Incident, commands are found by pattern.
    """
    if command and command in advice:
        return advice.replace(command, f"`{command}`")
    return _COMMAND.sub(r"`\g<0>`", advice)


def describe_placeholders(advice: str) -> str:
    """Name the parts of the formatted commands that the diagnosis could not fill in, or return an empty string."""
    *first, last = dict.fromkeys(_PLACEHOLDER.findall(" ".join(advice.split("`")[1::2]))) or [""]
    return last and f"fill in {' and '.join(filter(None, (', '.join(first), last)))} first"


def select_product(advice: str, hypothesis: Hypothesis) -> str:
    """Reduce a list such as ``(Java -Xmx, PHP memory_limit)`` to the products that the cited logs name, if any."""
    logs = " ".join(f"{c.ref} {c.value}" for c in hypothesis.evidence if c.kind is CitationKind.LOG)
    words = set(re.findall(r"[a-z]+", logs.lower()))
    prefixes = tuple(word for word in words if len(word) >= _MIN_PRODUCT_PREFIX)

    def is_named(option: str) -> bool:
        product = option.split()[0].rstrip(":").lower()
        return product in words or product.startswith(prefixes)

    return _PRODUCT_OPTIONS.sub(lambda m: ", ".join(filter(is_named, re.split("[,;] ", m[0]))) or m[0], advice)

"""Fallback that infers Remedy fields from advice text, which is all that a stored Incident has.

A diagnosis made from evidence never uses this module: its findings carry the fields.
"""

import re

from incident_agents._diagnosis.remedy import WORKLOAD_SECRET, Remedy

_EXPLANATION = re.compile(
    r"(?:The|An?|Its?|This|That|There|Two|All|One|Another|No|(?:Some|No)(?:body|thing)) (?:[^\s:;]+ ){2,24}?[^\s:;]+?"
    r"(?=: (?!true|false|\d)|; |\. [A-Z])"
)
"""A first clause that has a subject. An instruction starts with a verb instead."""
_FIRST_ACTION_END = re.compile(r"\. |[,;] or ")
_PARENTHESES = re.compile(r"\([^()]*\)")
_TARGET = re.compile(
    r"\b(?P<verb>Create|Correct|Restart|Scale|Slow|Have|Give|in|into|to|of|at) "
    r"(?P<kind>[A-Z]\w+)[ /](?P<name>(?:[a-z0-9-]+/)?[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?)"
)
_UNNAMED_SECRET = re.compile(r"\b(?:into|Make|with) (?:its|the) Secret\b")


def parse_explanation(advice: str) -> str:
    """Return the clause that explains the error, or an empty string if the advice starts with an instruction."""
    match = _EXPLANATION.match(advice)
    return match[0] if match is not None else ""


def parse_targets(advice: str, summary: str) -> list[Remedy] | None:
    """Return one Remedy per object that the first instruction may change, or None if the summary is only a guess."""
    if "; probably " in summary:
        return None
    action = _FIRST_ACTION_END.split(_PARENTHESES.sub("", advice), maxsplit=1)[0]
    candidates = [
        Remedy(advice, target=f"{match['kind']}/{match['name']}", creates_target=match["verb"] == "Create")
        for match in _TARGET.finditer(action)
    ]
    return [*candidates, Remedy(advice, target=WORKLOAD_SECRET)] if _UNNAMED_SECRET.search(action) else candidates

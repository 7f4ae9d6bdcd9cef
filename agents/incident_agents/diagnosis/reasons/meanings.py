"""A remedy often begins with what a message means. Who reads the verdict alone, as on a pager, is told that too."""

from __future__ import annotations

import re

from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.stored_advice import parse_explanation

_COMMON_OPENER = re.compile(r"(?:The|An?|Its?|This|That|There|Two|All|One|Another|(?:Some|No)(?:body|thing)?) ")
"""First words that are safe to lowercase. Any other may be a product name."""
_WORD = re.compile(r"[a-z][\w-]{3,}")
"""A name with hyphens is one."""


def with_meaning(words: str, remedy: str) -> str:
    """The words alone, where the remedy begins with what to do, or with what they mostly say themselves."""
    clause = remedy.explanation.rstrip(".:;") if isinstance(remedy, Remedy) else parse_explanation(remedy)
    own, said = set(_WORD.findall(clause.lower())), set(_WORD.findall(words.lower()))
    if 2 * len(own - said) <= len(own):
        return words
    if _COMMON_OPENER.match(clause):
        clause = clause[0].lower() + clause[1:]
    return f"{words.removesuffix('.')}; that means: {clause}"

"""Plain text for DiagnosisRule matches. Each output escapes it like any other untrusted text."""

from collections.abc import Iterable, Iterator

from incident_commander.api.statement import RuleMatch


def format_advice(matches: Iterable[RuleMatch] | None) -> Iterator[tuple[str, str]]:
    """Yield labelled rows that attribute the text to its rule."""
    for match in matches or ():
        yield "Known noise" if match.noise else "Rule", ": ".join(filter(None, (match.rule, match.meaning)))
        rows = ("Rule advice", match.remedy), ("Rule link", match.link), ("Matched", f"{match.quote} ({match.object})")
        yield from ((label, text) for label, text in rows if text)

"""From the ``severity`` label, as teams write it, to the severity of an Incident."""

import itertools
import re
from collections.abc import Iterable, Mapping

from incident_commander._facts.intake.spelling import find_label_value
from incident_commander.api.statement import Severity

_ALIASES: Mapping[str, Severity] = {
    **dict.fromkeys(
        ("critical", "crit", "page", "fatal", "emergency", "disaster", "error", "high", "urgent"), Severity.CRITICAL
    ),
    **dict.fromkeys(("p0", "p1", "sev0", "sev1", "s1", "1"), Severity.CRITICAL),
    **dict.fromkeys(("warning", "warn", "major", "medium", "moderate", "ticket", "minor"), Severity.WARNING),
    **dict.fromkeys(("p2", "p3", "sev2", "sev3", "s2", "s3", "2", "3"), Severity.WARNING),
    **dict.fromkeys(("info", "informational", "information", "notice", "none", "low", "debug"), Severity.INFO),
    **dict.fromkeys(("p4", "p5", "sev4", "sev5", "s4", "s5", "4", "5"), Severity.INFO),
}
_TOKEN = re.compile(r"[a-z]+[0-9]*|[0-9]+")
_RANK = {Severity.INFO: 0, Severity.WARNING: 1, Severity.CRITICAL: 2}


def get_severity(labels: Mapping[str, str]) -> Severity:
    """Return the severity in the labels, or Warning if it is missing or unknown."""
    prefixed = (labels[name] for name in sorted(labels) if name.endswith("_severity"))  # such as sloth_severity
    value = (labels.get("severity") or find_label_value(labels, "severity") or next(prefixed, "")).strip().lower()
    if value in _ALIASES:
        return _ALIASES[value]
    # For values like "P1 - Critical", "SEV-2" and "Sev 3", try adjacent token pairs, then single tokens.
    tokens = _TOKEN.findall(value)
    joined = ("".join(pair) for pair in itertools.pairwise(tokens))
    return next((_ALIASES[token] for token in (*joined, *tokens) if token in _ALIASES), Severity.WARNING)


def get_highest_severity(severities: Iterable[Severity]) -> Severity:
    """Return the highest severity, or Info if there are none."""
    return max(severities, key=_RANK.__getitem__, default=Severity.INFO)

"""One line of the doctor's report."""

import enum
from dataclasses import dataclass
from functools import partial


class Verdict(enum.StrEnum):
    """The result of a check. A check that could not run is never OK."""

    FAIL = "FAIL"
    """Alerts, decisions or fixes will not work until this is fixed."""
    UNKNOWN = "UNKNOWN"
    """The check could not run; the message gives the reason."""
    WARN = "WARN"
    """The operator works, but with reduced function or safety."""
    SKIPPED = "SKIPPED"
    """The check needs a missing option or an installed operator."""
    OK = "OK"


@dataclass(frozen=True, slots=True)
class Finding:
    """A check's result and message, with advice if action is needed."""

    verdict: Verdict
    check: str
    message: str
    advice: str = ""


ok = partial(Finding, Verdict.OK)
warn = partial(Finding, Verdict.WARN)
fail = partial(Finding, Verdict.FAIL)
unknown = partial(Finding, Verdict.UNKNOWN)
skipped = partial(Finding, Verdict.SKIPPED)

"""Recovery of table headings and columns removed by ``tail``, ``grep``, ``awk`` or a web page."""

import re

_WIDE = r"(?: {2,}(?P<IP>\S+) {2,}(?P<NODE>\S+)(?: {2,}(?P<NOMINATED_NODE>\S+))?(?: {2,}(?P<READINESS_GATES>\S+))?)?"
_NAMESPACE = r"(?:(?P<NAMESPACE>[a-z0-9][a-z0-9-]*) {2,})?"
_POD_STATE = (
    r"Init:\S+|Running|Pending|Completed|Terminating|Evicted|OOMKilled|Error|ErrImage\w+|\w+BackOff|Container[A-Z]\w+"
    r"|\w+Container\w*Error"
)
_POD_NAME = r"[a-z0-9][a-z0-9.-]*-(?:[b-df-hj-np-tv-z2-9]{5}|\d{1,2})"
"""A name with a controller's suffix, which identifies a pod when columns are missing."""
_LAST_SEEN = r"(?:\d\w*|<unknown>|<invalid>)(?: \(x\d+ over \w+\))?"
"""An event's age. ``kubectl events`` adds the count, and also capitalises the object's kind."""
_COLLAPSED_ROWS = (
    re.compile(rf"(?:([a-z][a-z0-9-]*) )?({_LAST_SEEN}) (Normal|Warning) ([A-Z]\w+) ([A-Za-z]+/\S+) (\S.*)"),
    re.compile(r"(Type) (Reason) (Age) (From) (Message)"),
    re.compile(r"(-{4}) (-{6}) (-{3,4}) (-{4}) (-{7})"),
    re.compile(r"(Normal|Warning) ([A-Z]\w+) (\d+[smhd]\w*(?: \(x\d+ over \w+\))?) ([a-z][\w./-]+(?:, \S+)?) (\S.*)"),
    re.compile(
        rf"(?:([a-z0-9-]+) )?({_POD_NAME})(?: (\d+/\d+))? ({_POD_STATE})(?: (\d+(?: \(\w+ ago\))?))?(?: (\d\w+))?"
    ),
    re.compile(r"(?:(NAMESPACE) )?(NAME) (READY) (STATUS) (RESTARTS) (AGE)"),
    re.compile(r"(?:([a-z0-9-]+) )?([a-z0-9.-]+) (\d+/\d+) ([A-Z]\S+) (\d+(?: \(\w+ ago\))?) (\d\w+)"),
)
_ROWS = tuple(
    re.compile(_NAMESPACE + " {2,}".join(cells))
    for cells in (
        (
            f"(?P<LAST_SEEN>{_LAST_SEEN})",
            "(?P<TYPE>Normal|Warning)",
            r"(?P<REASON>\w+)",
            r"(?P<OBJECT>[A-Za-z]+/\S+)",
            r"(?P<MESSAGE>\S.*)",
        ),
        (
            "(?P<NAME>[a-z0-9][a-z0-9.-]*)",
            r"(?P<READY>\d+/\d+)",
            r"(?P<STATUS>[A-Z]\S*)",
            r"(?P<RESTARTS>\d+(?: \(\w+ ago\))?)",
            r"(?P<AGE>\d\w*)" + _WIDE,
        ),
        (
            rf"(?P<NAME>{_POD_NAME})(?: {{2,}}(?P<READY>\d+/\d+))?",
            rf"(?P<STATUS>{_POD_STATE})(?: {{2,}}(?P<RESTARTS>\d+(?: \(\w+ ago\))?))?(?: {{2,}}(?P<AGE>\d\w+))?",
        ),
    )
)
"""Event and pod rows, including the ``-A`` and ``-o wide`` formats, and pod rows with only some columns."""
_GAP = 3


def infer_heading(line: str) -> str:
    """Return the heading for a table row, or an empty string if the line is not a known row."""
    row = next((match for pattern in _ROWS if (match := pattern.fullmatch(line.rstrip())) is not None), None)
    text = ""
    for name in row.groupdict() if row is not None else ():
        if row is not None and row[name] is not None:
            text += " " * max(_GAP if text else 0, row.start(name) - len(text)) + name.replace("_", " ")
    return text


def restore_columns(line: str) -> str:
    """Widen the gaps of an event or pod row whose spaces were collapsed. Other lines are returned unchanged."""
    row = next(filter(None, (pattern.fullmatch(line) for pattern in _COLLAPSED_ROWS)), None)
    return (" " * _GAP).join(filter(None, row.groups())) if row else line

"""Decide whether a log record reports an error, a success or neither."""

import re
from functools import lru_cache

from incident_commander._facts.logs.failures import match_failure
from incident_commander._facts.logs.heads import get_level, parse_head
from incident_commander._facts.logs.levels import Level, parse_level_prefix
from incident_commander._facts.logs.system_errors import parse_system_error
from incident_commander._lazy_regex import compile_lazily

_REQUEST = compile_lazily(
    r"\b(?:GET|POST|PUT|PATCH|DELETE|HEAD)\b(?> +/[^\s\"|,]*|).{0,300}?(?:[\s=|\"]|(?<!\d):)"
    r"(?P<after>[1-5]\d\d)(?![\w.-])"
    r"|\b(?:HTTP[ :=]{1,2}|status=)(?P<alone>[1-5]\d\d)(?![\w.-])"
    r"|(?<![\w.*-])(?<!\d[,:/])(?<!\d/\+)(?P<before>[1-5]\d\d)(?:[ |]|(?<=\d{4} \[\d{3})\]: )"
    r".{0,80}?\b(?:GET|POST|PUT|PATCH|DELETE|HEAD) +\"?/"
)
"""Matches a status after the path or before the method, but not a parameter, port, connection ID or duration."""
_STATUS_FIELD = compile_lazily(r'(?<![\w?&-])status(?:_?[cC]ode)?"?[=:] ?"?([1-5]\d\d)(?![\w.-])')
"""A named status. It takes precedence, because a structured line may have a size or duration before it."""
_REQUEST_MARKERS = ("GET", "POST", "PUT", "PATCH", "DELETE", "HEAD", "HTTP", "status=")
_FAILED = compile_lazily(r"(?<![\w=\"'-])(?<!\b0 )(?:failed(?::| with\b)|failed to |error: )", re.IGNORECASE)
"""Error wording in scripts that have no log levels."""
_TIMESTAMP = compile_lazily(r".{0,30}?\d\d:\d\d:\d\d")
"""A timestamp, which starts a log record."""
_FAILURE = compile_lazily(
    r"(?i)(?<![\w=/.-])(?<!\b0 )(?<!\bno )(?:fail(?:ed|s|ure)|error|cannot|can't|could ?n[o']t|unable to|timed out"
    r"|denied|refused|not found|exit(?:ed)? (?:with )?(?:code|status):? [1-9]\d*)"
    r"(?![\w=/-]|\.\w|\"?: *(?:0|false|null|<none>|\"\")(?![\w./]))"
    r"|^[< ]*HTTP/[\d.]+ [45]\d\d\b|\bcurl: \(\d+\)|\b100(?:\.0)?% packet loss"
)
"""Failure wording and failed client commands, but not a name, a flag or a count of zero."""
_REASON = compile_lazily(
    r"(?i)(?<!\b0 )\b(?:fail|missing|no such|invalid|refusing|unknown|abort(?:ed|ing)?|unrecogni[sz]ed|core dumped"
    r"|already (?:running|in use|locked|started)|not (?:defined|supported|recogni[sz]ed|permitted|understood|valid)"
    r"|bad(?= \w)|malformed|unsupported|illegal|corrupt(?:ed)?|segmentation fault|syntax error)\b"
)
"""Wording that can explain a known failure, but does not establish one."""
_EVENT = compile_lazily(r"(?:^|\s)Warning\s+[A-Z][a-z]+(?:[A-Z][A-Za-z]*)+\s|\b[A-Za-z]+Volume\.[A-Z]\w+ failed\b")
"""The type and reason of a Kubernetes event, or a volume operation of the kubelet."""
_PROMPTS = ("$ ", "# ", "% ", "\u276f ")
_RELAYED_LEVEL = compile_lazily(r"ERROR|FATAL|PANIC|SEVERE|CRITICAL")
_SUCCESS = compile_lazily(
    r"no longer exceeded|(?<!not )\b(?:succe(?:ss|eded)|(?:re)?connected to|recovered|are synced|ready to accept)"
)
_MAX_CACHED_LINES = 2048
"""A diagnosis classifies each distinct line of a log many times."""
_PROBE = compile_lazily(r"kube-probe|/(?:health|ready|live|ping|metrics)")


@lru_cache(_MAX_CACHED_LINES)
def get_severity(line: str) -> Level:
    """Return a record's level, or that of a subprocess's error which the record relays at a lower level."""
    level = get_level(line)
    if Level.UNKNOWN < level < Level.WARN and _RELAYED_LEVEL.search(line):
        return max(level, parse_level_prefix(parse_head(line.encode(errors="replace")).message))
    return level


def is_below_warning(line: str) -> bool:
    """Return True if the record has a level, and that level is below WARN."""
    return Level.UNKNOWN < get_severity(line) < Level.WARN


@lru_cache(_MAX_CACHED_LINES)
def parse_http_status(line: str) -> str:
    """Return the response status in an access log line, or an empty string."""
    request = _REQUEST.search(line) if any(verb in line for verb in _REQUEST_MARKERS) else None
    if request is None:
        return ""
    named = _STATUS_FIELD.search(line)
    return named[1] if named else request["after"] or request["alone"] or request["before"]


def is_error(line: str) -> bool | None:
    """Return whether a record is an error or a 5xx response. None for a stack frame or free text."""
    level, status = get_severity(line), parse_http_status(line)
    if level is Level.UNKNOWN and not status and " LOG:  " not in line:  # PostgreSQL's INFO
        return _FAILED.search(line) is not None if _TIMESTAMP.match(line) else None
    return status.startswith("5") or (level >= Level.ERROR and not status.startswith("4"))


def reports_failure(line: str) -> bool:
    """Return True for an error record, and for a warning or a command's output that is worded as a failure."""
    if (
        line.lstrip().startswith(_PROMPTS)
        or (line.endswith("?") and not is_error(line))
        or (line.isupper() and line.startswith("NAME"))
    ):
        return False  # a command, the user's question or a table header
    return is_error(line) or (not is_below_warning(line) and bool(_FAILURE.search(line) or match_failure(line)))


def is_kubernetes_event(line: str) -> bool:
    """Return True if the line quotes a Warning event, which the kubelet or a controller wrote."""
    return _EVENT.search(line) is not None


def is_error_line(line: str) -> bool:
    """Return True for an error record, and for a line without a level that is worded as a failure."""
    return bool(is_error(line)) or (get_severity(line) is Level.UNKNOWN and reports_failure(line))


def has_error_wording(line: str) -> bool:
    """Return True if a line is worded as a failure or as the reason for one, whatever its level.

    The word "error" alone is not enough: some tools prefix every line of a report with it.
    """
    return any(match[0].lower() != "error" for match in _FAILURE.finditer(line)) or bool(_REASON.search(line))


def states_reason(line: str) -> bool:
    """Return True if an error says why an operation failed, and not only that it did."""
    return bool(parse_system_error(line) or match_failure(line) or _REASON.search(line)) or "not found" in line


def is_served_request(line: str) -> bool:
    """Return True for a 2xx or 3xx response, other than to a probe or a scrape."""
    return "1" < parse_http_status(line) < "4" and not is_probe(line) and get_severity(line) < Level.ERROR


def is_probe(line: str) -> bool:
    """Return True for the access log line of a probe or a scrape."""
    return _PROBE.search(line.lower()) is not None and bool(parse_http_status(line))


def is_failed_response(line: str) -> bool:
    """Return True for the access log line of a 5xx response to a client other than a probe or a scrape."""
    return parse_http_status(line) >= "5" and not is_probe(line)


def is_success(line: str) -> bool:
    """Return True if the record states that something succeeded or recovered."""
    return _SUCCESS.search(line.lower()) is not None and get_severity(line) < Level.WARN

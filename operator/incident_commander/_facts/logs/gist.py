"""Extract the message from a log line by stripping the timestamp, process, level, thread and class."""

import re

from incident_commander._facts.logs.heads import STAMP
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._facts.redaction.structured import get_message, list_message_lines, truncate_middle
from incident_commander._lazy_regex import compile_lazily

_PREFIX = compile_lazily(
    r"(?:[A-Z]\d{4,6} [\d:.]+ +\d+ \S+:\d+\] "  # klog, glog
    r"|[\w.-]{1,63} [\w./@-]{1,60}(?:\[\d+\]|(?<=kernel)): +(?:\[ *[\d.]+\] )?"  # journalctl, syslog
    r"|\d+:[A-Z] \d\d [A-Z][a-z]{2} \d{4} [\d:.]+ [*#.-] "  # Redis
    r"|[DIWEF], \[[^\]]{1,60}\] +[A-Z]{4,5} -- [\w.-]{0,60}:"  # Ruby's Logger
    r"|\d+#\d+: (?:\*\d+ )?"  # nginx: process, connection
    r"|\d+(?= +(?:\[|-{3} |<|[A-Z]{4,8}\b))|-{3} |(?:nginx|initdb|npm|bundler)(?=[: ]+(?:\[|(?i:err)))"
    r"|\[(?:[^\]\[:]|:(?! )){0,80}\](?=[: \[])|<[\w.]+>(?= )|\{[\w-]*\}(?= )|\*\*(?= \()"
    r"|(?:TRACE|DEBUG|INFO|NOTICE|WARN(?:ING)?|ERROR|ERR!?|SEVERE|FATAL|CRITICAL|PANIC|LOG|DETAIL|HINT)(?=[: \[]|$)"
    r"|Caused by: |Unhandled exception\. |PHP Fatal error: |Uncaught (?=\w)|FAILED: "
    r"|\S+:\d+:in [`'][^'`]*': |-{3}> |(?:\w+[.$])+(?=[A-Z]\w*(?:Exception|Error)\b)"
    r"|(?:[a-z]\w*\.)+(?:[A-Z][\w$]* +[-:]|\w+ +:)(?= )"
    r"|thread '[^']*'(?: \(\d+\))? panicked at \S+:\d+:\d+:(?= )"
    r"|(?<=--- )\[?[\w-]+\]? [\w.$]+ +: )"
    r"[: ]*"
)
"""One logger prefix."""
_RUNTIME_TIMESTAMP = compile_lazily(
    r"\A\d{4}-\d\d-\d\dT[\d:]{8}(?:\.\d+)?Z (?=\[?\d{4}[-/]|[a-z]\w*=)"
    r"|\A[\d/:.,\- ]{8,30} (?:[AP]M )?(?=(?:time|ts|level)=)"
)
"""The timestamp that kubectl or a log viewer adds before the application's timestamp or logfmt fields."""
_MAX_PREFIXES = 12
_QUOTED = compile_lazily(r'"((?:[^"\\]|\\.)*)"')
_FIELDS_AFTER_ERROR = compile_lazily(r'( err(?:or)?="(?:[^"\\]|\\.)+") [\w.]+=.*')
_LONG_ID = compile_lazily(r"\b([0-9a-f]{12})[0-9a-f]{28,}\b")
_REDACTOR = Redactor()


def extract_message(line: str, limit: int = 400, *, preferred: re.Pattern[str] | None = None) -> str:
    """Return the message of a log line in at most ``limit`` characters.

    If the record has several messages or fields, prefer the one that matches ``preferred``.
    """
    line = _RUNTIME_TIMESTAMP.sub("", line)
    message = get_message(line, len(line))
    if preferred is not None and (len(message) > limit or preferred.search(message) is None):
        message = next(filter(preferred.search, (*list_message_lines(line), *_QUOTED.findall(line))), message)
    bare = _strip_prefixes(message)
    match = preferred.search(bare) if preferred is not None and len(bare) > limit else None
    return truncate_middle(bare[_find_start(match, limit) :], limit) if match is not None else _shorten(bare, limit)


def _shorten(message: str, limit: int) -> str:
    """Shorten a message without losing its reason, which is the last clause of a wrapped error.

    The fields after the error and the ends of long IDs go first. Secrets are redacted before anything is cut.
    """
    if len(message) <= limit:
        return message
    message = _LONG_ID.sub(r"\1…", _FIELDS_AFTER_ERROR.sub(r"\1", _REDACTOR.text(message)))
    context, _, reason = message.rpartition(": ")
    if len(message) <= limit or min(len(context), len(reason)) <= limit // 3:
        return truncate_middle(message, limit)
    reason = truncate_middle(reason, limit * 2 // 3)
    return f"{context[: limit - len(reason) - 2]}… {reason}"


def _find_start(match: re.Match[str], limit: int) -> int:
    """Return a word boundary shortly before the match, so that truncation does not remove the match."""
    start = match.start() - limit // 4
    return match.string.find(" ", start) + 1 if start > 0 and match.end() > limit // 2 else 0


def _strip_prefixes(text: str) -> str:
    """Remove the timestamp and logger prefixes from the start of a log line."""
    stamp = STAMP.match(text.encode("utf-8", "replace"))
    rest = text.encode("utf-8", "replace")[stamp.end() :].decode("utf-8", "replace") if stamp is not None else text
    for _ in range(_MAX_PREFIXES):
        prefix = _PREFIX.match(rest)
        if prefix is None or prefix.end() == len(rest):
            break
        rest = rest[prefix.end() :]
    return rest or text

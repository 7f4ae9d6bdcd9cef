"""Add to a finding how the workload reacted to a configuration edit."""

import re
from collections.abc import Sequence
from dataclasses import replace

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import Finding
from incident_commander._facts.logs.gist import extract_message
from incident_commander._lazy_regex import compile_lazily
from incident_commander.api.causes import Cause

_REJECTION = re.compile(
    r"\b(?:invalid|illegal|malformed|unknown|unrecogni[sz]ed|unsupported|unexpected|missing|required|expected|bad"
    r"|must (?:be|not)|not (?:an?|set|valid|allowed|supported|defined)|out of range|syntax error|pars(?:e|ing)"
    r"|unmarshal|could not convert|unbound variable)\b|\[emerg\]"
    r"|(?:Value|Key|Syntax|Parser?|Decode|Validation|Config|Configuration|Format|Argument)(?:Error|Exception)",
    re.IGNORECASE,
)
_ENVIRONMENT_FAILURE = compile_lazily(
    r"\b(?:connect(?:ing)? to|connection (?:refused|reset)|dial|timed out|unreachable|unavailable|response"
    r"|(?:unknown|no such) (?:host|database|topic)|credentials|authentication|unauthori[sz]ed|denied|certificate"
    r"|(?:out of|enough|insufficient|available|allocate) memory|memory limit|no space)\b|MemoryError",
    re.IGNORECASE,
)
_UNSUPPORTED_CHOICE = compile_lazily(
    r"\b(?:invalid|unknown|unrecogni[sz]ed|unsupported) (?:\w+ )?(?:adapter|dialect|driver|scheme)\b"
    r"|\b(?:invalid|unknown|unrecogni[sz]ed|unsupported) (?:cache|database|db|queue|storage) (?:backend|engine|type)\b",
    re.IGNORECASE,
)
"""A client rejects these settings before it connects, although its caller may wrap the error in "failed to connect"."""
_NOT_AN_ERROR = compile_lazily(
    r"\b(?:DEBUG|INFO|NOTICE|WARN(?:ING)?)\b(?!['\",=])|(?i:level\W{1,4}(?:debug|info|warn))"
)
_MAX_TAIL_LINES = 40
_MAX_ERROR_LENGTH = 250


def add_config_reaction(case: Case, finding: Finding) -> Finding:
    """Add the ``configError`` fact, or name the edit that preceded an OOM kill."""
    workload, config_map = case.by_ref.get(str(finding.object)), finding.facts.get("changedConfigMap")
    is_edited = config_map or finding.cause is Cause.HARMFUL_CHANGE or (workload and workload.recent_rollout)
    if workload is None or not (is_edited or workload.kind == "CronJob"):
        return finding
    if config_map and finding.cause in (Cause.MEMORY_LIMIT_TOO_LOW, Cause.MEMORY_LEAK):
        return finding.add_note(f"ConfigMap {config_map} was edited shortly before")
    errors = (find_config_error(log.lines) for pod in case.list_unhealthy_pods(workload) for log in case.logs(pod))
    error = next(filter(None, errors), None)
    return replace(finding, facts={**finding.facts, "configError": error}) if error else finding


def find_config_error(lines: Sequence[str]) -> str | None:
    """Return the last parse or validation errors of a log, unless a dependency or resource failure follows them."""
    errors: list[str] = []
    for line in lines[-_MAX_TAIL_LINES:]:
        if _ENVIRONMENT_FAILURE.search(_UNSUPPORTED_CHOICE.split(line)[-1]):
            errors.clear()
        elif (match := _REJECTION.search(line)) and not _NOT_AN_ERROR.search(line[: match.start()]):
            errors.append(extract_message(line, _MAX_ERROR_LENGTH, preferred=_REJECTION))
    return " | ".join(dict.fromkeys(reversed(errors))) or None

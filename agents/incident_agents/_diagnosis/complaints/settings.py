"""Find the setting that an error message refers to in the workload's configuration."""

import re
from collections.abc import Iterator

from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.topology.configuration import iter_config_maps
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.kube import fields
from incident_commander._facts.redaction.settings import is_harmless
from incident_commander._facts.snapshot import citing

_WORD = re.compile(r"[A-Za-z][a-z]+|[A-Z]{2,}|\d{2,}")
_VALUE = re.compile(r"""(?<=['"`(= ])[\w./:-]{3,}(?=['"`), ]|$)""")
_MAX_FILE_LINES, _MAX_SETTING_LENGTH = 400, 160
_MIN_MATCH_SCORE = 3
"""Reached by a quoted value plus one word of the setting's name, or by three words of the name."""
_STOP_WORDS = frozenset(
    {
        "the",
        "and",
        "for",
        "not",
        "set",
        "with",
        "from",
        "name",
        "type",
        "value",
        "error",
        "true",
        "false",
        "http",
        "log",
    }
    | {
        "level",
        "default",
        "config",
        "path",
        "file",
        "host",
        "port",
        "server",
        "service",
        "url",
        "key",
        "to",
        "is",
        "of",
    }
)


def find_mentioned_setting(case: Case, workload: Workload, message: str) -> str:
    """Describe the setting that best matches the message, or return an empty string if none clearly does."""
    words = _tokenise(message)
    values = {value.lower() for value in _VALUE.findall(message) if not value.isalpha() or len(value) > 3}
    best_score, description = _MIN_MATCH_SCORE - 1, ""
    for location, name, value in _iter_settings(case, workload):
        value_score = 2 if value and value.lower() in values else 0
        score = value_score + len(_tokenise(name) & words)
        if score > best_score and (value_score or len(_tokenise(name)) <= score + 1):
            label = f"{name}={value}" if value and is_harmless(name, value) else name
            best_score, description = score, f"{citing.redact_and_truncate(label)[:_MAX_SETTING_LENGTH]} in {location}"
    return description


def _tokenise(text: str) -> set[str]:
    return {word.lower() for word in _WORD.findall(text)} - _STOP_WORDS


def _iter_settings(case: Case, workload: Workload) -> Iterator[tuple[str, str, str]]:
    """Yield the location, name and value of each environment variable, argument and ConfigMap entry."""
    spec = fields.mapping(workload.object, "spec", "template", "spec") or fields.mapping(workload.object, "spec")
    for container in fields.items(spec, "containers"):
        name = fields.text(container, "name")
        for variable in fields.items(container, "env"):
            yield f"env of container {name}", fields.text(variable, "name"), fields.text(variable, "value")
        for argument in (*fields.get_strings(container, "command"), *fields.get_strings(container, "args")):
            flag, _, value = argument.partition("=")
            yield f"the arguments of container {name}", flag, value
    for source in iter_config_maps(case, workload):
        for key, text in fields.strings(source, "data").items():
            yield f"ConfigMap {fields.name(source)}", key, text if "\n" not in text else ""
            for line in text.split("\n")[:_MAX_FILE_LINES] if "\n" in text else ():
                if (match := _SETTING_LINE.match(line)) is not None:
                    yield f"{key} of ConfigMap {fields.name(source)}", match["name"], match["value"]


_SETTING_LINE = re.compile(
    r"""\s*(?:set )?["']?(?P<name>[A-Za-z][\w.-]{2,80})["']?\s*[:=\s]\s*["']?(?P<value>[^"'#;]{0,200}?)["']?[;,]?\s*$"""
)

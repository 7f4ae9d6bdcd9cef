"""The setting that a complaint speaks of, found in the configuration of who complains."""

from __future__ import annotations

import re
from collections.abc import Iterator

from incident_agents.diagnosis.case import Case
from incident_agents.diagnosis.topology.configuration import files
from incident_agents.diagnosis.workload import Workload
from incident_commander.evidence import citing, fields
from incident_commander.evidence.redaction.settings import is_harmless

_WORD = re.compile(r"[A-Za-z][a-z]+|[A-Z]{2,}|\d{2,}")
_VALUE = re.compile(r"""(?<=['"`(= ])[\w./:-]{3,}(?=['"`), ]|$)""")
_SEARCHED, _LONGEST = 400, 160
_ENOUGH = 3
"""A value that is quoted, with a word of its name; or three words of a name."""
_COMMON = frozenset(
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


def setting(case: Case, workload: Workload, said: str) -> str:
    """Where it stands and what it says; empty where nothing is clearly meant."""
    words = _words(said)
    values = {value.lower() for value in _VALUE.findall(said) if not value.isalpha() or len(value) > 3}
    best, found = _ENOUGH - 1, ""
    for place, name, value in _settings(case, workload):
        same = 2 if value and value.lower() in values else 0
        weight = same + len(_words(name) & words)
        if weight > best and (same or len(_words(name)) <= weight + 1):
            shown = f"{name}={value}" if value and is_harmless(name, value) else name
            best, found = weight, f"{citing.spoken(shown)[:_LONGEST]} in {place}"
    return found


def _words(text: str) -> set[str]:
    return {word.lower() for word in _WORD.findall(text)} - _COMMON


def _settings(case: Case, workload: Workload) -> Iterator[tuple[str, str, str]]:
    """Where it stands, its name, its value."""
    spec = fields.mapping(workload.object, "spec", "template", "spec") or fields.mapping(workload.object, "spec")
    for container in fields.items(spec, "containers"):
        name = fields.text(container, "name")
        for variable in fields.items(container, "env"):
            yield f"env of container {name}", fields.text(variable, "name"), fields.text(variable, "value")
        for argument in (*fields.words(container, "command"), *fields.words(container, "args")):
            flag, _, value = argument.partition("=")
            yield f"the arguments of container {name}", flag, value
    for source in files(case, workload):
        for key, text in fields.strings(source, "data").items():
            yield f"ConfigMap {fields.name(source)}", key, text if "\n" not in text else ""
            for line in text.split("\n")[:_SEARCHED] if "\n" in text else ():
                if (found := _LINE.match(line)) is not None:
                    yield f"{key} of ConfigMap {fields.name(source)}", found["name"], found["value"]


_LINE = re.compile(
    r"""\s*(?:set )?["']?(?P<name>[A-Za-z][\w.-]{2,80})["']?\s*[:=\s]\s*["']?(?P<value>[^"'#;]{0,200}?)["']?[;,]?\s*$"""
)

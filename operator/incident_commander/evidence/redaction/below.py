"""Secrets on the lines below their names, as YAML and JSON over many lines have them."""

from __future__ import annotations

import re

from incident_commander.evidence.redaction.named import NO_VALUE
from incident_commander.evidence.redaction.names import holds_secret, looks_random

_NAME = re.compile(
    r"(?P<before> {0,200}+(?:- {1,8}+){0,3}+)[\"']?(?:name[\"']?: {0,3}[\"']?(?P<variable>[\w.-]{1,128}+)[\"']?,?"
    r"|<name>(?P<property>[\w.-]{1,128}+)</name>"
    r"|--(?P<flag>[\w-]{1,64}+)[\"']?,?"
    r"|(?P<name>[\w./-]{1,128}+)[\"']?\s?: {0,3}(?P<kind>[|>\[]?)[-+]?)$"
)
"""``name: DB_PASSWORD``, ``- --password``, or a name with nothing behind it but ``|``, ``>`` or ``[``."""
_VALUE = re.compile(r" *[\"']?value[\"']?: {0,3}[\"']?(?P<secret>.+?)[\"']?,?$")
_XML_VALUE = re.compile(r"\s*<value>(?P<secret>.+)</value>")
_FIELD = re.compile(r" *(?:- +)*+[\"']?[\w./-]{1,128}+[\"']?\s?:(?:\s|$)")
_ITEM = re.compile(rf" *+(?:- +)*+[\"']?+(?P<secret>{NO_VALUE}[^\s\[\]{{}}#\"'].*?)[\"']?,?$")
_LINE = re.compile(r" *(?P<secret>\S.*)$")
_REFERENCES = re.compile(r"secret|\w*(?:secrets|credentials)", re.IGNORECASE)
"""Below these are mostly names of Secrets."""


class Below:
    """What was named last, while the lines of a text are read."""

    def __init__(self) -> None:
        self._named: re.Match[str] | None = None

    def secret(self, line: str) -> tuple[int, int] | None:
        """From where to where a line is the secret that a line above it names."""
        line = line.rstrip()
        if not line:
            return None
        found = self._found(self._named, line) if self._named else None
        if not self._named:
            named = _NAME.match(line)
            if named and holds_secret(
                named["variable"] or named["property"] or named["flag"] or named["name"], "unknown"
            ):
                self._named = named
        return found.span("secret") if found else None

    def _found(self, named: re.Match[str], line: str) -> re.Match[str] | None:
        """The secret, if the line is one. Forgets the name where what belongs to it has ended."""
        if name := named["variable"] or named["property"]:
            self._named = None
            value = (_VALUE if named["variable"] else _XML_VALUE).match(line)
            return value if value and holds_secret(name, value["secret"]) else None
        if named["flag"]:
            self._named = None
            item = _ITEM.match(line)
            return None if item is None or item["secret"].startswith("-") else item
        deeper = len(line) - len(line.lstrip(" ")) - len(named["before"])
        if deeper < 0 or (deeper == 0 and not (named["kind"] == "" and line.lstrip().startswith("- "))):
            self._named = None
            return None
        if named["kind"] in ("|", ">"):
            return _LINE.match(line)
        if _FIELD.match(line):
            self._named = None
            return None
        item = _ITEM.match(line)
        return item if item and (looks_random(item["secret"]) or not _REFERENCES.fullmatch(named["name"])) else None

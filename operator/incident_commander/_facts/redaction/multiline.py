"""Detect secrets in multi-line YAML, JSON and XML, where the value is on a later line than its name."""

import re

from incident_commander._facts.redaction.named import NO_VALUE
from incident_commander._facts.redaction.names import holds_secret, looks_random
from incident_commander._lazy_regex import compile_lazily

_NAME = compile_lazily(
    r"(?P<before> {0,200}+(?>(?:- {1,8}+){0,3}))[\"']?(?:name[\"']?: {0,3}[\"']?(?P<variable>[\w.-]{1,128}+)[\"']?,?"
    r"|<name>(?P<property>[\w.-]{1,128}+)</name>"
    r"|--(?P<flag>[\w-]{1,64}+)[\"']?,?"
    r"|(?P<name>[\w./-]{1,128}+)[\"']?\s?: {0,3}(?P<kind>[|>\[]?)[-+]?)$"
)
"""``name: DB_PASSWORD``, ``- --password``, or a key followed only by ``|``, ``>`` or ``[``."""
_VALUE = re.compile(r" *[\"']?value[\"']?: {0,3}[\"']?(?P<secret>.+?)[\"']?,?$")
_XML_VALUE = re.compile(r"\s*<value>(?P<secret>.+)</value>")
_FIELD = compile_lazily(r" *(?>(?:- +)*)[\"']?[\w./-]{1,128}+[\"']?\s?:(?:\s|$)")
_ITEM = compile_lazily(rf" *+(?>(?:- +)*)[\"']?+(?P<secret>{NO_VALUE}[^\s\[\]{{}}#\"'].*?)[\"']?,?$")
_LINE = compile_lazily(r" *(?P<secret>\S.*)$")
_REFERENCES = compile_lazily(r"secret|\w*(?:secrets|credentials)", re.IGNORECASE)
"""Keys that usually list Secret names rather than secret values."""


class MultilineSecretScanner:
    """A line scanner that tracks the most recent sensitive key."""

    def __init__(self) -> None:
        self._pending_key: re.Match[str] | None = None

    def secret(self, line: str) -> tuple[int, int] | None:
        """Return the span of the secret in this line if an earlier line named it, otherwise None."""
        line = line.rstrip()
        if not line:
            return None
        match = self._match_value(self._pending_key, line) if self._pending_key else None
        if not self._pending_key:
            key = _NAME.match(line)
            if key and holds_secret(key["variable"] or key["property"] or key["flag"] or key["name"], "unknown"):
                self._pending_key = key
        return match.span("secret") if match else None

    def _match_value(self, key: re.Match[str], line: str) -> re.Match[str] | None:
        """Match the pending key's value in a line, clearing the key when its block ends."""
        if name := key["variable"] or key["property"]:
            self._pending_key = None
            value = (_VALUE if key["variable"] else _XML_VALUE).match(line)
            return value if value and holds_secret(name, value["secret"]) else None
        if key["flag"]:
            self._pending_key = None
            item = _ITEM.match(line)
            return None if item is None or item["secret"].startswith("-") else item
        extra_indent = len(line) - len(line.lstrip(" ")) - len(key["before"])
        if extra_indent < 0 or (extra_indent == 0 and not (key["kind"] == "" and line.lstrip().startswith("- "))):
            self._pending_key = None
            return None
        if key["kind"] in ("|", ">"):
            return _LINE.match(line)
        if _FIELD.match(line):
            self._pending_key = None
            return None
        item = _ITEM.match(line)
        return item if item and (looks_random(item["secret"]) or not _REFERENCES.fullmatch(key["name"])) else None

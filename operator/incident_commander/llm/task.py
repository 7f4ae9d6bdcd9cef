"""A task for a language model: one prompt with its version, and the shape of what is answered."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Generic, TypeVar

from pydantic import BaseModel, ConfigDict

from incident_commander.evidence.redaction.outbound import redact
from incident_commander.ports import Question


class Shape(BaseModel):
    """Base of answers. Fields have no defaults and no bounds: some products refuse schemas with them."""

    model_config = ConfigDict(extra="forbid", frozen=True)


Answer = TypeVar("Answer", bound=Shape)
_JSON_STRING = re.compile(r'"(?:[^"\\]|\\["\\/bfnrt]|\\u[0-9a-fA-F]{4})*+"')
_ESCAPED = "\\u003c"
"""``<`` in a string of JSON: so nothing in the evidence can look like its end."""


@dataclass(frozen=True, slots=True)
class Task(Generic[Answer]):
    """``version`` changes with every word of the prompt or its shape, so that records tell what was asked."""

    name: str
    version: int
    system: str
    answer: type[Answer]
    max_tokens: int
    seconds: float
    embeds: bool = False
    """Whether it is for models that compare texts and write none."""

    @property
    def prompt(self) -> str:
        """Name and version, as they are recorded."""
        return f"{self.name}/{self.version}"

    def question(self, evidence: str) -> Question:
        """About this evidence: JSON, without secrets."""
        evidence = _JSON_STRING.sub(_redact_json_string, evidence)
        return Question(
            task=self.name,
            system=self.system,
            evidence=f"<evidence>\n{evidence.replace('<', _ESCAPED)}\n</evidence>",
            schema=schema(self.answer),
            max_tokens=self.max_tokens,
            seconds=self.seconds,
        )

    def read(self, text: str) -> Answer:
        """The answer in what a model says. Raises pydantic's ``ValidationError``.

        Products that do not enforce a schema put the JSON object into a fenced block.
        """
        return self.answer.model_validate_json(text[max(0, text.find("{")) : text.rfind("}") + 1])


def _redact_json_string(match: re.Match[str]) -> str:
    """Redact one string at a time, so that the surrounding JSON stays valid."""
    text = json.loads(match[0], strict=False)
    redacted = redact(text)
    return match[0] if redacted == text else json.dumps(redacted, ensure_ascii=False)


def schema(shape: type[Shape]) -> dict[str, Any]:
    """The shape as JSON Schema without references and titles."""
    found = shape.model_json_schema()
    plain: dict[str, Any] = _plain(found, found.get("$defs", {}))
    return plain


def _plain(node: Any, known: Mapping[str, Any]) -> Any:
    if isinstance(node, list):
        return [_plain(one, known) for one in node]
    if not isinstance(node, dict):
        return node
    if "$ref" in node:
        return _plain(known[node["$ref"].rpartition("/")[2]], known)
    kept = {key: value for key, value in node.items() if key not in ("$defs", "title", "description")}
    if "properties" in kept:  # whose names are no keywords
        properties = {name: _plain(one, known) for name, one in kept.pop("properties").items()}
        return {**_plain(kept, known), "properties": properties}
    return {key: _plain(value, known) for key, value in kept.items()}

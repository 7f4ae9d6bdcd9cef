"""Language model tasks: a versioned prompt and a response schema."""

import json
import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from pydantic import BaseModel, ConfigDict

from incident_commander._core.ports import LanguageModel, Question
from incident_commander._core.ports.language_model import KnowledgeModel, ToolCallingModel
from incident_commander._facts.redaction.outbound import redact


class Shape(BaseModel):
    """The base of response schemas. Fields have no defaults or bounds, which some providers reject."""

    model_config = ConfigDict(extra="forbid", frozen=True)


_JSON_STRING = re.compile(r'"(?>(?:[^"\\]|\\["\\/bfnrt]|\\u[0-9a-fA-F]{4})*)"')
_ESCAPED = "\\u003c"
"""The JSON escape for ``<``, which prevents evidence from closing the evidence tag."""


@dataclass(frozen=True, slots=True)
class Task[Answer: Shape]:
    """A prompt and response schema. Increase ``version`` on any change, so that records identify the prompt."""

    name: str
    version: int
    system: str
    response_type: type[Answer]
    max_tokens: int
    seconds: float
    embeds: bool = False
    """Whether the task needs an embedding model."""
    knowledge: str = ""
    """The kind of sources that the model needs, if any (``KnowledgeModel``)."""
    uses_tools: bool = False

    @property
    def prompt(self) -> str:
        """Name and version, as they are recorded."""
        return f"{self.name}/{self.version}"

    def is_supported_by(self, model: LanguageModel) -> bool:
        """Return True if the model has the capabilities that the task needs."""
        if self.uses_tools:
            return isinstance(model, ToolCallingModel) and model.calls_tools
        knowledge = model.knowledge if isinstance(model, KnowledgeModel) else ""
        return model.embeds == self.embeds and self.knowledge in ("", knowledge)

    def question(self, evidence: str) -> Question:
        """Build a request from JSON evidence, redacting secrets."""
        evidence = _JSON_STRING.sub(_redact_json_string, evidence)
        return Question(
            task=self.name,
            system=self.system,
            evidence=f"<evidence>\n{evidence.replace('<', _ESCAPED)}\n</evidence>",
            schema=build_schema(self.response_type),
            max_tokens=self.max_tokens,
            seconds=self.seconds,
        )

    def read(self, text: str) -> Answer:
        """Parse the JSON object in a response. Raises pydantic's ``ValidationError``.

        Surrounding text is ignored, because providers without schema enforcement add code fences.
        """
        return self.response_type.model_validate_json(text[max(0, text.find("{")) : text.rfind("}") + 1])


def _redact_json_string(match: re.Match[str]) -> str:
    """Redact one string at a time, so that the surrounding JSON stays valid."""
    text = json.loads(match[0], strict=False)
    redacted = redact(text)
    return match[0] if redacted == text else json.dumps(redacted, ensure_ascii=False)


def build_schema(shape: type[Shape]) -> dict[str, Any]:
    """Return the shape as JSON Schema without references and titles."""
    raw = shape.model_json_schema()
    plain: dict[str, Any] = _simplify_schema(raw, raw.get("$defs", {}))
    return plain


def _simplify_schema(node: Any, definitions: Mapping[str, Any]) -> Any:
    if isinstance(node, list):
        return [_simplify_schema(child, definitions) for child in node]
    if not isinstance(node, dict):
        return node
    if "$ref" in node:
        return _simplify_schema(definitions[node["$ref"].rpartition("/")[2]], definitions)
    keywords = {key: value for key, value in node.items() if key not in ("$defs", "title", "description")}
    if "properties" in keywords:  # property names are not schema keywords
        properties = {name: _simplify_schema(child, definitions) for name, child in keywords.pop("properties").items()}
        return {**_simplify_schema(keywords, definitions), "properties": properties}
    return {key: _simplify_schema(value, definitions) for key, value in keywords.items()}

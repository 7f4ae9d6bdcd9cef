"""Loading of DiagnosisRules and the built-in TOML signatures into one form."""

import re
import tomllib
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from pydantic import ValidationError

from incident_commander._facts.kube import fields
from incident_commander._facts.kube.manifests.loader import TYPED_FILE, DocumentError, load_documents
from incident_commander._facts.rules.toml_cache import load_packaged_toml
from incident_commander._facts.text.decoding import decode_text
from incident_commander.api.diagnosis_rule import DiagnosisRule, RuleSource
from incident_commander.api.kinds import DIAGNOSIS_RULE
from incident_commander.api.names import DNS_LABEL, DNS_SUBDOMAIN
from incident_commander.errors import IncidentCommanderError

MAX_FILE_BYTES = 1024 * 1024


class InvalidRule(IncidentCommanderError):
    """A rule or rule file that cannot be used."""


@dataclass(frozen=True, slots=True)
class Rule:
    """A rule from any origin. Without a namespace, which only files can omit, it applies everywhere."""

    name: str
    patterns: Sequence[str]
    meaning: str
    remedy: str
    link: str
    examples: Sequence[str]
    counterexamples: Sequence[str]
    source: RuleSource = RuleSource.LOG
    namespace: str | None = None
    labels: Mapping[str, str] = field(default_factory=dict)
    ignore: bool = False
    hints: Mapping[str, Any] = field(default_factory=dict)
    """A built-in signature's input to the engine, such as its cause. A DiagnosisRule cannot set any."""

    def check_examples(self, search: Callable[[str], object]) -> None:
        """Raise ``InvalidRule`` unless ``search`` matches every example and no counterexample."""
        for key, texts, expected in (("match", self.examples, True), ("noMatch", self.counterexamples, False)):
            for index, text in enumerate(texts):
                if bool(search(text)) is not expected:
                    problem = "does not match" if expected else "matches"
                    raise InvalidRule(f"spec.examples.{key}[{index}]: the pattern {problem} it; correct either one")


def load_file(path: Path) -> Iterator[Rule | InvalidRule]:
    """Yield each rule in a signature catalogue or manifest file, or its error. Other kinds of object are skipped."""
    try:
        with path.open("rb") as file:
            content = file.read(MAX_FILE_BYTES + 1)
        if len(content) > MAX_FILE_BYTES:
            raise ValueError(f"larger than {MAX_FILE_BYTES:,} bytes; split it")
        text = decode_text(content)
        if path.suffix.lower() == ".toml":
            yield from (_parse_signature(name, entry) for name, entry in tomllib.loads(text).items())
            return
        for document in load_documents(text, TYPED_FILE):
            for body in fields.items(document, "items") or [document]:
                if _resembles_rule(body):
                    try:
                        _check_manifest(body)
                        yield parse_resource(body)
                    except InvalidRule as error:
                        yield InvalidRule(f"{fields.name(body)}: {error}")
    except DocumentError as error:
        yield InvalidRule(f"invalid YAML: {error}")
    except (OSError, ValueError, RecursionError) as error:
        yield InvalidRule(" ".join(str(error).split()))


def load_packaged_signatures(path: Path) -> list[Rule]:
    """Return the rules of a built-in signature catalogue. Raises ``InvalidRule``."""
    try:
        return [_parse_signature(name, entry) for name, entry in load_packaged_toml(path).items()]
    except ValueError as error:
        raise InvalidRule(f"{path}: {error}") from error


def _resembles_rule(body: Any) -> bool:
    """Return True for a DiagnosisRule, including one whose kind is mistyped."""
    is_ours = fields.text(body, "apiVersion").partition("/")[0] == DIAGNOSIS_RULE.group
    return fields.text(body, "kind").lower() == DIAGNOSIS_RULE.kind.lower() or (
        is_ours and "pattern" in fields.mapping(body, "spec")
    )


def _check_manifest(body: Mapping[str, Any]) -> None:
    """Raise ``InvalidRule`` for a type or name that the API server would reject."""
    for key, expected in (("apiVersion", DIAGNOSIS_RULE.api_version), ("kind", DIAGNOSIS_RULE.kind)):
        if body.get(key) != expected:
            raise InvalidRule(f"{key}: must be {expected}")
    for key, pattern in (("name", DNS_SUBDOMAIN), ("namespace", DNS_LABEL)):
        if (value := fields.text(body, "metadata", key)) and not re.fullmatch(pattern, value):
            raise InvalidRule(f"metadata.{key}: not a valid Kubernetes {key}; use lowercase letters, digits and '-'")


def parse_resource(body: Mapping[str, Any]) -> Rule:
    """Convert a DiagnosisRule object. Raises ``InvalidRule``."""
    try:
        resource = DiagnosisRule.model_validate({**body, "status": {}})
    except ValidationError as error:
        raise InvalidRule(
            "; ".join(f"{'.'.join(map(str, e['loc']))}: {e['msg']}" for e in error.errors()[:3])
        ) from error
    spec, name = resource.spec, resource.metadata.name
    _reject_unknown_fields("spec", body["spec"], spec.to_json())
    if not 0 < len(name) <= 253:
        raise InvalidRule("metadata.name: must have 1 to 253 characters")
    return Rule(
        name=name,
        patterns=[spec.pattern],
        meaning=spec.meaning,
        remedy=spec.remedy,
        link=spec.link,
        examples=spec.examples.match,
        counterexamples=spec.examples.no_match,
        source=spec.source,
        namespace=resource.metadata.namespace,
        labels=spec.selector.match_labels,
        ignore=spec.ignore,
    )


def _reject_unknown_fields(path: str, given: Mapping[str, Any], parsed: Mapping[str, Any]) -> None:
    """Raise ``InvalidRule`` for a misspelled field, since a dropped selector would widen the rule."""
    for key, value in given.items():
        if key not in parsed:
            raise InvalidRule(f"{path}.{key}: unknown field; expected one of {', '.join(parsed)}")
        if isinstance(value, dict):
            _reject_unknown_fields(f"{path}.{key}", value, parsed[key])


def _parse_signature(name: str, entry: dict[str, Any]) -> Rule:
    """Convert a built-in known-error TOML entry to a Rule, consuming ``entry``. Leftover keys become ``hints``."""
    return Rule(
        name=name,
        patterns=entry.pop("phrases", ()),
        meaning=entry.pop("explanation", ""),
        remedy=entry.pop("remedy"),
        link=entry.pop("source", ""),
        examples=[entry.pop("example")],
        counterexamples=[entry.pop("unlike")],
        hints=entry,
    )

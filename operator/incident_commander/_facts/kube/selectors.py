"""Label and field selectors in kubectl's syntax."""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from incident_commander import errors
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander.api.kinds import Kind

_SPLIT = re.compile(r",(?![^(]*\))")
_SET = re.compile(r"(?P<key>\S+)\s+(?P<op>in|notin)\s*\((?P<values>[^)]*)\)")
_EQUAL = re.compile(r"(?P<key>[^!=\s]+)\s*(?P<op>==|=|!=)\s*(?P<value>\S*)")

_FIELDS: Mapping[str, frozenset[str]] = {
    "pods": frozenset(
        {"spec.nodeName", "spec.restartPolicy", "spec.serviceAccountName", "status.phase", "status.podIP"}
    ),
    "events": frozenset(
        {
            "involvedObject.kind",
            "involvedObject.namespace",
            "involvedObject.name",
            "involvedObject.uid",
            "involvedObject.apiVersion",
            "involvedObject.fieldPath",
            "reason",
            "type",
            "source",
        }
    ),
    "nodes": frozenset({"spec.unschedulable"}),
    "secrets": frozenset({"type"}),
    "replicasets.apps": frozenset({"status.replicas"}),
    "jobs.batch": frozenset({"status.successful"}),
    "namespaces": frozenset({"status.phase"}),
}


@dataclass(frozen=True, slots=True)
class Requirement:
    """``key`` must (or must not, when ``negated``) have one of ``values``; None tests only existence."""

    key: str
    values: frozenset[str] | None
    negated: bool

    def matches(self, labels: Mapping[str, str]) -> bool:
        """Return True if the labels satisfy the requirement. An absent key satisfies every negation."""
        present = self.key in labels
        matched = present and (self.values is None or labels[self.key] in self.values)
        return matched != self.negated


def parse_labels(text: str) -> list[Requirement]:
    """Parse a label selector. Raises ``Invalid`` on a syntax error."""
    return [_parse_requirement(part.strip(), text) for part in _SPLIT.split(text) if part.strip()]


def matches_labels(obj: Object, requirements: list[Requirement]) -> bool:
    """Return True if an object's labels satisfy all requirements."""
    labels = fields.strings(obj, "metadata", "labels")
    return all(requirement.matches(labels) for requirement in requirements)


def matches_selector(labels: Mapping[str, str], selector: Mapping[str, Any] | None) -> bool:
    """Evaluate a ``metav1.LabelSelector``. None matches nothing; an empty selector matches everything."""
    if selector is None or any(labels.get(key) != v for key, v in fields.strings(selector, "matchLabels").items()):
        return False
    return all(matches_expression(expression, labels) for expression in fields.items(selector, "matchExpressions"))


def matches_expression(expression: Mapping[str, Any], labels: Mapping[str, str]) -> bool:
    """Evaluate one ``matchExpressions`` entry. An unknown operator never matches."""
    key, operator, values = (
        fields.text(expression, "key"),
        fields.text(expression, "operator"),
        fields.get_strings(expression, "values"),
    )
    actual = labels.get(key)
    if operator in ("In", "NotIn"):
        return (actual in values) == (operator == "In")
    if operator in ("Exists", "DoesNotExist"):
        return (key in labels) == (operator == "Exists")
    if operator in ("Gt", "Lt") and actual is not None and values:
        try:
            return int(actual) > int(values[0]) if operator == "Gt" else int(actual) < int(values[0])
        except ValueError:
            return False
    return False


def parse_fields(kind: Kind, text: str) -> list[tuple[str, str, bool]]:
    """Parse a field selector into (path, value, must be equal). Raises ``Invalid`` for an unsupported field."""
    supported = _FIELDS.get(kind.resource, frozenset()) | {"metadata.name"}
    if kind.namespaced:
        supported |= {"metadata.namespace"}
    terms = []
    for part in text.split(","):
        match = _EQUAL.fullmatch(part.strip())
        if match is None:
            raise errors.Invalid(f"invalid field selector: {part!r}", status=400, reason="BadRequest")
        if match["key"] not in supported:
            raise errors.Invalid(_unknown_field(kind, match["key"]), status=400, reason="BadRequest")
        terms.append((match["key"], match["value"], match["op"] != "!="))
    return terms


def matches_fields(obj: Object, wanted: list[tuple[str, str, bool]]) -> bool:
    """Return True if an object matches a parsed field selector. An absent field equals the empty string."""
    return all((_text(fields.value(obj, *path.split("."))) == value) == equal for path, value, equal in wanted)


def _unknown_field(kind: Kind, key: str) -> str:
    """Return the API server's error message for an unsupported field selector."""
    if kind.resource in _FIELDS:
        return f"field label not supported: {key}"
    return f'"{key}" is not a known field selector: only "metadata.name", "metadata.namespace"'


def _text(value: Any) -> str:
    """Convert a field value to the string that a field selector compares."""
    if value is None:
        return ""
    return str(value).lower() if isinstance(value, bool) else str(value)


def _parse_requirement(part: str, selector: str) -> Requirement:
    match = _SET.fullmatch(part)
    if match is not None:
        values = frozenset(value.strip() for value in match["values"].split(","))
        return Requirement(match["key"], values, match["op"] == "notin")
    match = _EQUAL.fullmatch(part)
    if match is not None:
        return Requirement(match["key"], frozenset({match["value"]}), match["op"] == "!=")
    name = part.removeprefix("!").strip()
    if not re.fullmatch(r"[\w./-]+", name):
        raise errors.Invalid(f"unable to parse requirement {part!r} of {selector!r}", status=400, reason="BadRequest")
    return Requirement(name, None, part.startswith("!"))

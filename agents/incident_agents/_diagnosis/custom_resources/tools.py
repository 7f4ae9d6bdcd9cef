"""Tool-specific advice for failing custom resources, loaded from ``tools.toml``."""

import re
import tomllib
from collections.abc import Iterable, Mapping
from functools import cache
from pathlib import Path
from typing import Any

from incident_agents._diagnosis.finding import MAX_FACT_LENGTH
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.known_errors import advise_on_message
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields

_FILE = Path(__file__).with_name("tools.toml")
_ANY_KIND = "*"


@cache
def load_tool_entries() -> Mapping[str, dict[str, Any]]:
    """Return the entries of ``tools.toml``, keyed by kind."""
    return tomllib.loads(_FILE.read_text(encoding="utf-8"))


def get_type_meta(kind: str) -> Object:
    """Return ``apiVersion`` and ``kind`` for a kind in ``tools.toml``. The version is a placeholder."""
    entry_name = next(name for name in load_tool_entries() if name.partition(".")[0] == kind)
    return {
        "apiVersion": f"{load_tool_entries()[entry_name].get('group') or entry_name.partition('.')[2]}/v1",
        "kind": kind,
    }


def build_remedy_facts(obj: Object, message: str, *, final: bool, full_message: str = "") -> dict[str, str]:
    """Return the ``remedy`` and ``avoid`` facts for a resource's error message, or {} if there is no advice.

    ``message`` is the unwrapped message and ``full_message`` the full one. ``final`` means the controller has stopped
    retrying.
    """
    entry = _find_entry(obj)
    if facts := _match_advice(entry, obj, message, full_message):
        return facts
    if "again" in entry:
        instruction = (
            "Fix the reported error, then retry" if not final else "The controller has stopped retrying. Retry manually"
        )
        return {"remedy": _fill_placeholders(f"{instruction}: `{entry['again']}`", obj)}
    return {"remedy": _fill_placeholders(f"Check the details: `{entry['look']}`", obj)} if "look" in entry else {}


def build_advice_facts(entry: str, obj: Object, message: str) -> dict[str, str]:
    """Return advice facts for the error message of a built-in object, from the named ``tools.toml`` entry."""
    return _match_advice(load_tool_entries().get(entry, {}), obj, message)


def advise_on_cloud_error(obj: Object, message: str) -> dict[str, str]:
    """Return advice facts if the message is a known cloud provider API error, otherwise {}."""
    return _match_first_rule(load_tool_entries()["Cloud"]["when"], obj, message)


def _match_advice(entry: Mapping[str, Any], obj: Object, message: str, full_message: str = "") -> dict[str, str]:
    return (
        _match_first_rule(entry.get("when", ()), obj, message)
        or _match_known_error(entry, obj, f"{message} {full_message}")
        or _match_first_rule(load_tool_entries()[_ANY_KIND]["when"], obj, message)
    )


_RATE_LIMITED = re.compile(r"rate.?limit|retry after|too many|quota", re.IGNORECASE)
"""Errors that an immediate retry makes worse."""


def _match_known_error(entry: Mapping[str, Any], obj: Object, message: str) -> dict[str, str]:
    """Return the advice for a known error, followed by the tool's retry command if that is safe and fits."""
    facts = {fact: _insert_name(text, obj) for fact, text in advise_on_message(message).items()}
    retry_command = (
        _fill_placeholders(entry["again"], obj)
        if facts and "again" in entry and not _RATE_LIMITED.search(message)
        else ""
    )
    with_retry = f"{facts['remedy'].rstrip('.')}. Then: `{retry_command}`" if retry_command else ""
    return (
        {**facts, "remedy": Remedy.of(facts["remedy"]).with_text(with_retry)}
        if 0 < len(with_retry) <= MAX_FACT_LENGTH
        else facts
    )


def _insert_name(advice: str, obj: Object) -> str:
    """Replace the NAME placeholder in a command with the object's name and namespace, if the result fits."""
    kind = fields.text(obj, "kind").lower()
    named = f" {kind} {fields.name(obj)} -n {fields.namespace(obj)}"
    filled = advice.replace(f" {kind} <NAME>", named).replace(f" {kind} NAME", named)
    return filled if len(filled) <= MAX_FACT_LENGTH else advice


def _match_first_rule(entries: Iterable[Mapping[str, Any]], obj: Object, message: str) -> dict[str, str]:
    for rule in entries:
        if (match := re.search(rule["says"], message, re.IGNORECASE)) is not None:
            remedy_fields = {key: rule[key] for key in Remedy.__slots__ if key in rule}
            facts = {"remedy": Remedy(rule["do"], **remedy_fields), "avoid": rule.get("avoid", "")}
            return {fact: _fill_placeholders(text, obj, match.groupdict()) for fact, text in facts.items() if text}
    return {}


def get_look_command(obj: Object) -> str:
    """Return the tool's command for showing the resource, or "" if it has none."""
    return _fill_placeholders(_find_entry(obj).get("look", ""), obj)


def get_resume_command(obj: Object) -> str:
    """Return the tool's command for resuming the paused resource, or "" if it has none."""
    return _fill_placeholders(_find_entry(obj).get("resume", ""), obj)


def _find_entry(obj: Object) -> dict[str, Any]:
    kind, group = fields.text(obj, "kind"), fields.text(obj, "apiVersion").partition("/")[0]
    entry = load_tool_entries().get(f"{kind}.{group}") or load_tool_entries().get(kind, {})
    return entry if group.endswith(entry.get("group", "")) else {}


def _get_target_namespace(obj: Object) -> str:
    """Return the namespace that an Argo CD or Flux resource deploys to, defaulting to the resource's own."""
    keys = (("destination", "namespace"), ("targetNamespace",))
    return next((namespace for key in keys if (namespace := fields.text(obj, "spec", *key))), fields.namespace(obj))


def _fill_placeholders(text: str, obj: Object, overrides: Mapping[str, str | None] | None = None) -> str:
    values = {"name": fields.name(obj), "namespace": fields.namespace(obj), "kind": fields.text(obj, "kind")}
    values["place"] = _get_target_namespace(obj)
    return text.format_map(values | {key: value or values.get(key, "") for key, value in (overrides or {}).items()})

"""`python -m generators.chart_schema`: write integrations and removed values into values.schema.json."""

import copy
import json
from collections.abc import Mapping
from typing import Any

import yaml

from charts.helm import CHART
from incident_commander._adapters import destinations, event_sinks, llm, logs, memory
from incident_commander._core.ports import Driver

FILE = CHART / "values.schema.json"
REMOVED: dict[str, str] = yaml.safe_load((CHART / "files" / "removed-values.yaml").read_text())


def with_products(schema: dict[str, Any]) -> dict[str, Any]:
    """Return the schema with definitions for all destination, sink, model, guardrail and memory store types."""
    definitions = {
        "destination": _build_drivers_schema(destinations.DRIVERS),
        "eventSink": _build_drivers_schema(event_sinks.DRIVERS),
        "languageModel": _build_drivers_schema(llm.DRIVERS),
        "guardrail": _build_drivers_schema(llm.GUARDRAILS),
        "logStore": _build_drivers_schema(logs.DRIVERS),
        "memoryStore": _build_drivers_schema(memory.DRIVERS),
    }
    return {**schema, "$defs": {**schema["$defs"], **definitions}}


def with_removed_values(schema: dict[str, Any]) -> dict[str, Any]:
    """Return the schema with any content allowed in the removed values, so that the chart can refuse them itself."""
    result = copy.deepcopy(schema)
    for path in REMOVED:
        parent, key = path.split(".")
        result["properties"][parent]["properties"][key] = {"deprecated": True}
    return result


def _build_drivers_schema(drivers: Mapping[str, Driver[Any]]) -> dict[str, Any]:
    options = [
        {"if": {"properties": {"type": {"const": name}}}, "then": _build_options_schema(driver)}
        for name, driver in drivers.items()
    ]
    secret = {
        "type": ["string", "object"],
        "additionalProperties": False,
        "required": ["name", "key"],
        "properties": {"name": {"type": "string", "minLength": 1}, "key": {"type": "string", "minLength": 1}},
    }
    price = {"type": ["string", "number"], "minimum": 0, "pattern": "^[0-9]*[.]?[0-9]*$"}
    return {
        "type": "object",
        "required": ["type"],
        "properties": {"type": {"enum": list(drivers)}},
        "patternProperties": {"File$": secret, "Price$": price},
        "additionalProperties": {"type": ["string", "number", "boolean"]},
        "allOf": options,
    }


def _build_options_schema(driver: Driver[Any]) -> dict[str, Any]:
    """Return the schema for a driver's allowed and required options."""
    required = [option for option in driver.needs if "|" not in option]
    schema = {"propertyNames": {"enum": ["type", *driver.settings]}, "required": ["type", *required]}
    either = [
        {"anyOf": [{"required": [name]} for name in option.split("|")]} for option in driver.needs if "|" in option
    ]
    return {**schema, "allOf": either} if either else schema


if __name__ == "__main__":
    FILE.write_text(json.dumps(with_removed_values(with_products(json.loads(FILE.read_text()))), indent=2) + "\n")

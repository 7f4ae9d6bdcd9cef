"""The JSON Schema of `diagnose -o json`, and a page of its fields."""

import json
from typing import Any

from generators.json_schema import inlined
from generators.reference.resources import table
from incident_agents._diagnosis.report.document import API_VERSION, KIND, DiagnosisReport

SCHEMA = "diagnosisreport.schema.json"
_HEAD = f"""# {KIND}

<!-- Made by `make generate` from agents/incident_agents/_diagnosis/report/document.py; change that. -->

This page describes the output of [`incident-commander diagnose -o json`](../diagnose.md), for use in scripts. The
output is one ASCII JSON object. Read `verdict` first, then `hypotheses[0]` for the most likely cause.

A *hypothesis* is a possible [cause](causes.md) with its evidence. An *analyser* looks for one kind of failure, and
the [checks](diagnosis.md#checks) try to disprove its result. A [bundle](../diagnose.md) is a snapshot of cluster
data. In field paths, `[]` marks the items of a list.

`apiVersion` is `{API_VERSION}` and `kind` is `{KIND}`; a [JSON Schema]({SCHEMA}) is available. Within a
version fields may be added; none is renamed, removed or given another meaning. Optional fields are
omitted when empty. External text (messages, log lines, names) is reduced to one printable line
with secrets redacted, but should still be treated as untrusted.
"""


def schema() -> dict[str, Any]:
    """Return the report's JSON Schema. It allows unknown properties, because fields may be added."""
    model_schema = DiagnosisReport.model_json_schema(by_alias=True, mode="serialization")
    for part in (model_schema, *model_schema["$defs"].values()):
        part.pop("additionalProperties", None)
    return {"$schema": "https://json-schema.org/draft/2020-12/schema", **model_schema}


def page() -> str:
    """Render the page."""
    whole = schema()
    return "\n".join([_HEAD, *table("", inlined(whole, whole["$defs"]))]) + "\n"


def text() -> str:
    """Render the schema as JSON text."""
    return json.dumps(schema(), indent=2) + "\n"

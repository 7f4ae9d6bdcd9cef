"""The causes reference: each cause with its object and the facts available to Runbooks."""

from collections.abc import Mapping

from incident_commander.api.causes import Cause
from incident_commander.api.causes.facts import COMMON, SHARED_FACTS

_HEAD = """\
# Causes and their facts

<!-- Made by `make generate` from operator/incident_commander/api/causes; change that. -->

A *cause* is a category of failure. Use this page to look up the cause that a diagnosis reports, or to write a
[Runbook](../runbooks.md) that matches it.

- The *object* is the resource at fault, which a fix acts on. A *top controller* is the workload at the top of a pod's
  owner references, such as a Deployment. The *target* is the object that the Incident is about. A *caller* is a
  workload that sends requests to a dependency.
- *Facts* are named values that the diagnosis observed, [defined below](#fact-values). A Runbook reads one as
  `${facts.NAME}`. A fact that could not be observed is absent. Sizes use Kubernetes notation, such as `512Mi`.

## Causes

| cause | meaning | object | facts |
|---|---|---|---|
"""


def page() -> str:
    """Render the page."""
    rows = [
        f"| {cause} | {record.meaning} | {record.object} | "
        f"{' '.join(f'`{fact}`' for fact in record.facts.split()) or 'common facts only'} |\n"
        for cause, record in ((cause, cause.record) for cause in Cause)
    ]
    values = [
        f"| `{fact}` of {cause} | {meaning} |\n" for cause in Cause for fact, meaning in cause.record.values.items()
    ]
    return "".join(
        [
            _HEAD,
            *rows,
            "\n## Common workload facts\n\nAny diagnosis of a workload or its pods may also have these facts.\n\n",
            _format_table(COMMON),
            "\n## Fact values\n\nThe facts from the table of causes. Cause-specific meanings come last. "
            "A `suggested…` value is still subject to the limits of the [RemediationPolicy](../policies.md).\n\n",
            _format_table(SHARED_FACTS),
            *values,
        ]
    )


def _format_table(facts: Mapping[str, str]) -> str:
    return "| fact | meaning |\n|---|---|\n" + "".join(f"| `{fact}` | {meaning} |\n" for fact, meaning in facts.items())

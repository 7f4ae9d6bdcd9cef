"""Reads an Incident's post-mortem report and asserts on its claims."""

from e2e.harness.api import Json
from e2e.harness.stage import Stage
from e2e.harness.waiting import NotYet, wait_for


async def wait_for_impact(stage: Stage, name: str, seconds: float = 60) -> Json:
    """Wait for the coordinator to calculate an Incident's impact, and return it."""

    async def read_impact() -> Json:
        impact: Json | None = (await stage.read(name))["status"].get("impact")
        if impact is None:
            raise NotYet("status.impact is not set")
        return impact

    return await wait_for(f"the impact of {name}", read_impact, seconds=seconds, say=stage.say)


async def read_report(stage: Stage, name: str) -> str:
    """Return an Incident's Markdown report without escape characters."""
    return (await stage.cli("report", name, "--output", "markdown")).out.replace("\\", "")


def check_absent(stage: Stage, report: str, *claims: str) -> None:
    """Assert that the report contains none of the claims."""
    for claim in claims:
        stage.check(claim not in report, f"the report does not contain {claim!r}", report)

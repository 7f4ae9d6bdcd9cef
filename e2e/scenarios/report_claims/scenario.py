"""Reports claim no failed requests, avoided time or unattended recovery that was not measured."""

from __future__ import annotations

from e2e.harness.stage import Stage
from e2e.harness.waiting import NotYet, wait_for

LETTER = "P"


async def play(stage: Stage) -> None:
    await stage.deploy("web")
    await stage.cli("trigger", "deployment/web", "--reason", "routine check")
    manual = await stage.incident()
    await stage.ended(manual, "Closed", "SelfHealed")
    report = await _read_report(stage, manual)
    stage.check("person opened it" in report, "a manual trigger counts as human involvement", report)
    _check_absent(stage, report, "manual actions needed", "first alert")

    # The old pods keep serving, and the workload exports no request metrics.
    await stage.roll_out("web", image=stage.variables["MISSING_IMAGE"])
    harmless = await stage.incident()
    await stage.ended(harmless, "Resolved", "Remediated")
    _check_absent(stage, await _read_report(stage, harmless), "Avoided", "Failed requests", "of requests failed")


async def _read_report(stage: Stage, name: str) -> str:
    async def require_impact() -> None:
        if "impact" not in (await stage.read(name))["status"]:
            raise NotYet("status.impact is not set")

    await wait_for(f"the impact of {name}", require_impact, seconds=60, say=stage.say)
    return (await stage.cli("report", name, "--output", "markdown")).out.replace("\\", "")


def _check_absent(stage: Stage, report: str, *claims: str) -> None:
    for claim in claims:
        stage.check(claim not in report, f"the report does not say {claim!r}", report)

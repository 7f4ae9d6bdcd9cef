"""Reports claim no failed requests, avoided time or unattended recovery that was not measured."""

from e2e.harness.incident_report import check_absent, read_report, wait_for_impact
from e2e.harness.stage import Stage

LETTER = "P"


async def play(stage: Stage) -> None:
    await stage.deploy("web")
    await stage.cli("trigger", "deployment/web", "--reason", "routine check")
    manual = await stage.incident()
    await stage.ended(manual, "Closed", "SelfHealed")
    await wait_for_impact(stage, manual)
    report = await read_report(stage, manual)
    stage.check("person opened it" in report, "a manual trigger counts as human involvement", report)
    check_absent(stage, report, "manual actions needed", "first alert")

    # The old pods keep serving, and the workload exports no request metrics.
    await stage.roll_out("web", image=stage.variables["MISSING_IMAGE"])
    harmless = await stage.incident()
    await stage.ended(harmless, "Resolved", "Remediated")
    await wait_for_impact(stage, harmless)
    check_absent(stage, await read_report(stage, harmless), "Avoided", "Failed requests", "of requests failed")

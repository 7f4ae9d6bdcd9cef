"""A scrape gap resolves the alert of a workload that is down: the report claims no recovery or failure rate."""

from e2e.harness.incident_report import check_absent, read_report, wait_for_impact
from e2e.harness.stage import Stage
from e2e.harness.waiting import NotYet, wait_for

LETTER = "P"
LOCAL = True
"""Only the local cluster's Prometheus scrapes pods."""
_FAILURE_RATE_CLAIMS = ("Failed requests", "of requests failed")


async def play(stage: Stage) -> None:
    await stage.deploy()
    await stage.kubectl("wait", "--for=create", "pod/web-0")
    await stage.ready(f"/api/v1/namespaces/{stage.namespace}/pods/web-0")
    await stage.aged("web")
    await stage.execute("pod/web-0", "cd /tmp/www && rm ready && echo application_healthy 0 > metrics.txt")
    name = await stage.incident()
    await stage.ended(name, "Escalated", "Escalated")

    async def require_resolved_alerts() -> None:
        if not all(alert.get("endsAt") for alert in (await stage.read(name))["spec"]["alerts"]):
            raise NotYet("an alert is firing")

    await stage.execute("pod/web-0", "rm /tmp/www/metrics.txt")
    await wait_for("the scrape gap to resolve the alert", require_resolved_alerts, seconds=90, say=stage.say)
    report = await read_report(stage, name)
    stage.check("recovery was not confirmed" in report, "the report states that recovery is unconfirmed", report)
    check_absent(stage, report, "until recovery", "verified healthy", *_FAILURE_RATE_CLAIMS)

    # The impact is calculated only after the real recovery.
    await stage.execute("pod/web-0", "cd /tmp/www && touch ready && echo application_healthy 1 > metrics.txt")
    impact = await wait_for_impact(stage, name, seconds=240)
    stage.check(float(impact["minutes"]["value"]) > 0, "the downtime is measured", str(impact))
    report = await read_report(stage, name)
    stage.check("resolved during a scrape gap" in report, "the report names the scrape gap", report)
    check_absent(stage, report, "until recovery", *_FAILURE_RATE_CLAIMS)

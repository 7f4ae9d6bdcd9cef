"""An alert has no workload label: the escalation names the workload and quotes the series."""

from e2e.harness.stage import Stage

LETTER = "o"


async def play(stage: Stage) -> None:
    await stage.deploy("web")
    await stage.create("backlog.yaml")
    incident = await stage.phase(await stage.incident(), ["Escalated"])
    stage.attempted(incident)
    top = incident["status"]["hypotheses"][0]
    stage.check(f"Deployment/{stage.namespace}/backlog" in top["summary"], "the workload is named", str(top))
    stage.check(incident["spec"]["targetRef"]["name"] == "backlog", "it is the target", str(incident["spec"]))
    stage.check("the alert's value is 1" in top["summary"], "the value is quoted", str(top))
    stage.check(f'namespace="{stage.namespace}"}})' in top["evidence"][0]["ref"], "the series is cited", str(top))
    stage.check("Node/" not in str(top), "no node warning is quoted", str(top))

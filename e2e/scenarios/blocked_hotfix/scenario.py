"""A crashing pod blocks a StatefulSet's hotfix, which crashes too: its deletion is offered, then a rollback."""

import json

from e2e.harness.stage import Stage

LETTER = "h"


async def play(stage: Stage) -> None:
    await stage.deploy()
    await stage.kubectl("wait", "--for=create", "pod/web-1")
    pod = f"/api/v1/namespaces/{stage.namespace}/pods/web-1"
    await stage.ready(pod)
    await stage.aged("web")
    await _release_crash(stage, "nil map")
    await stage.kubectl("wait", "--for=jsonpath={.status.updatedReplicas}=1", "statefulset/web", "--timeout=55s")
    await _release_crash(stage, "index out of range")

    name = await stage.incident()
    await stage.approve(name)
    await stage.phase(name, ["Verifying"])
    # A rollback would have been offered before the deletion, so the policy allows it only now.
    actions = json.dumps({"spec": {"actions": ["DeletePod", "RollbackRollout"]}})
    await stage.kubectl("patch", "remediationpolicy", stage.namespace, "--type=merge", "--patch", actions)

    incident = await stage.phase(name, ["AwaitingApproval"])
    stage.attempted(incident, "DeletePod")
    summary = incident["status"]["plan"]["summary"]
    stage.check("index out of range" in summary, "the plan quotes the hotfix's error", summary)

    await stage.cli("approve", name, "--yes", person=stage.people.approver)
    await stage.verified_offline(await stage.ended(name, "Resolved", "Remediated"))
    await stage.ready(pod)


async def _release_crash(stage: Stage, error: str) -> None:
    container = {"name": "web", "command": ["sh", "-c", f"echo 'panic: {error}'; exit 2"]}
    path = f"/apis/apps/v1/namespaces/{stage.namespace}/statefulsets/web"
    await stage.change(path, {"spec": {"template": {"spec": {"containers": [container]}}}})

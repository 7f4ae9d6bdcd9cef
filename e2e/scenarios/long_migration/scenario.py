"""A release runs a long migration that is making progress: nothing is changed, and the progress is reported."""

from e2e.harness.api import deployment
from e2e.harness.stage import Stage

LETTER = "k"
_MIGRATION_SCRIPT = 'n=0; while sleep 1; do n=$((n + 1)); echo "migrating: $n of 900 tables copied"; done'


async def play(stage: Stage) -> None:
    await stage.deploy("web")
    path = deployment(stage.namespace, "web")
    # Shorten the default progress deadline of ten minutes.
    await stage.settle(path, {"spec": {"progressDeadlineSeconds": 15}})
    migrate = {"name": "migrate", "image": stage.variables["IMAGE"], "command": ["sh", "-c", _MIGRATION_SCRIPT]}
    await stage.change(path, {"spec": {"template": {"spec": {"initContainers": [migrate]}}}})
    before = await stage.snapshot("web")
    incident = await stage.ended(await stage.incident(), "Escalated", "Escalated")
    stage.diagnosed(incident, "WorkInProgress")
    stage.attempted(incident)
    await stage.untouched("web", before)

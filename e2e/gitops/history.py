"""Every version of the Deployments and ConfigMaps, from watches: polling could miss a short return of the fault."""

import json
from collections import defaultdict
from contextlib import AsyncExitStack
from dataclasses import dataclass
from pathlib import Path

from e2e.harness.manifests import OUT
from e2e.harness.processes import Program
from incident_commander._facts.kube import fields

Versions = dict[str, list[object]]
"""The successive pod specs or data of each object, by kind and name. None stands for a deletion."""


@dataclass(frozen=True)
class History:
    watches: list[Program]

    @classmethod
    async def record(cls, stack: AsyncExitStack, kubeconfig: Path) -> History:
        watches = []
        for group, name in (("apis/apps/v1", "deployments"), ("api/v1", "configmaps")):
            command = ["kubectl", "get", f"--raw=/{group}/{name}?watch=true&timeoutSeconds=7200"]
            watch = Program(f"the watch of {name}", command, {"KUBECONFIG": str(kubeconfig)}, OUT / f"{name}.jsonl")
            stack.push_async_callback(watch.end)
            await watch.start()
            watches.append(watch)
        return cls(watches)

    def read(self, namespace: str) -> Versions:
        """Return the versions so far. Raises ``Failure`` if a watch has stopped."""
        versions: Versions = defaultdict(list)
        for watch in self.watches:
            watch.check()
            lines = watch.log.read_text().split("\n")[:-1]  # The last line can be incomplete.
            for event in (json.loads(line) for line in lines if namespace in line):
                obj = event["object"]
                content = fields.value(obj, "spec", "template", "spec") or obj.get("data")
                if event["type"] == "DELETED":
                    content = None
                key = f"{obj['kind']}/{fields.name(obj)}"
                if fields.namespace(obj) == namespace and versions[key][-1:] != [content]:
                    versions[key].append(content)
        return versions


def find_relapses(at_fault: Versions, now: Versions) -> list[str]:
    """Return the objects that left their state at the time of the fault and later returned to it."""
    return [name for name, versions in at_fault.items() if versions[-1] in now[name][len(versions) :]]

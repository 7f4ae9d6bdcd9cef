"""A team with a repository and a namespace: its actions, and assertions about git and the cluster."""

import asyncio
import re
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from pathlib import Path
from string import Template
from typing import Any

import yaml

from e2e.gitops.history import History, Versions, find_relapses
from e2e.gitops.layout import Layout
from e2e.gitops.proxy import ForgeProxy
from e2e.harness.api import Json, path_of
from e2e.harness.commands import run
from e2e.harness.manifests import OUT, ROOT
from e2e.harness.processes import Program
from e2e.harness.stage import Stage
from e2e.harness.waiting import NotYet, wait_for
from incident_commander._facts.kube import fields
from tests.gitea import GiteaRepository

TIMEOUT_SECONDS = 780
"""A request is withdrawn only after the workload has been healthy for ten minutes."""
_PAUSE_ANNOTATIONS = {"kustomize.toolkit.fluxcd.io/reconcile", "incidentcommander.io/paused-by"}
_RESTARTING = asyncio.Lock()


@dataclass
class Team:
    stage: Stage
    repository: GiteaRepository
    tool: Layout
    proxy: ForgeProxy
    executor: Program
    history: History
    checkout: Path
    workload: str = ""
    original: dict[str, str] = field(default_factory=dict)
    """The files before the fault."""
    at_fault: Versions = field(default_factory=dict)
    culprit: str = ""
    incident: str = ""
    kills: list[str] = field(default_factory=list)

    async def wait(self, what: str, read: Callable[[], Awaitable[Any]], every: float = 2) -> Any:
        """Wait for a true value and return it."""

        async def poll() -> Any:
            if value := await read():
                return value
            raise NotYet("not yet")

        return await wait_for(what, poll, seconds=TIMEOUT_SECONDS, say=self.stage.say, every=every)

    async def deploy(self, workload: str, extra: str = "") -> None:
        text = (ROOT / f"e2e/workloads/{workload}.yaml").read_text() + extra
        # On a busy machine, short probe timeouts make healthy pods unready.
        text = re.sub(
            r"( +)periodSeconds: 2(\s+timeoutSeconds: \d+)?", r"\1periodSeconds: 5\n\1timeoutSeconds: 20", text
        )
        self.workload = workload
        self.original = self.tool.build_files(Template(text).substitute(self.stage.variables))
        await self.stage.permit()
        await self.repository.push(self.original, "Add the application")
        await self.stage.api.apply(self.tool.objects)
        await self.wait_for_sync()
        await self.stage.available(workload)
        await self.stage.aged(workload)
        await self.stage.calm()

    async def release(self, old: str, new: str) -> None:
        """Push a fault and then an unrelated commit, so that the synced revision is not the culprit."""
        before = self.history.read(self.stage.namespace)

        async def is_deployed() -> bool:
            return self.history.read(self.stage.namespace) != before

        files = {path: text.replace(old, new) for path, text in self.original.items() if old in text}
        self.culprit = await self.repository.push(files, "Release")
        await self.repository.push({"README.md": "Unrelated\n"}, "Add a README")
        await self.tool.notify()
        await self.wait("the release", is_deployed)
        self.stage.broken(f"released {new}")

    async def wait_for_incident(self) -> None:
        self.incident = await self.stage.incident(TIMEOUT_SECONDS)
        self.at_fault = self.history.read(self.stage.namespace)

    async def wait_for_sync(self) -> None:
        head = (await self.repository.call("GET", "git/refs/heads/main"))[0]["object"]["sha"]
        await self.wait(f"commit {head[:7]} to be synced", lambda: self.tool.is_synced(head))

    async def wait_for_attempt(self, *keys: str, value: str = "") -> Any:
        """Wait until a field of the last attempt is set, or has the value."""

        async def read() -> Any:
            attempts = fields.items(await self.stage.read(self.incident), "status", "execution", "attempts")
            actual = fields.value(attempts[-1], *keys) if attempts else None
            return actual == value if value else actual

        return await self.wait(f"{'.'.join(keys)} {value}", read)

    async def is_paused(self, expected: bool = True) -> bool:
        reconciler = await self.stage.api.get(path_of(self.tool.reconciler))
        return ("incidentcommander.io/pauses" in reconciler["metadata"].get("annotations", {})) == expected

    async def count_rollouts(self) -> int:
        path = f"/apis/apps/v1/namespaces/{self.stage.namespace}/deployments/{self.workload}"
        return int((await self.stage.api.get(path))["metadata"]["annotations"]["deployment.kubernetes.io/revision"])

    async def read_config(self) -> list[Any]:
        """Return the ConfigMaps' data, because a change to it causes no rollout."""
        items = await self.stage.api.items(f"/api/v1/namespaces/{self.stage.namespace}/configmaps")
        return [item["data"] for item in items]

    async def kill_executor(self, after: str) -> None:
        async with _RESTARTING:
            await self.executor.kill()
            await self.executor.start()
        self.kills.append(after)
        self.stage.say(f"killed the executor after {after}")

    async def save_requests(self) -> None:
        """Write each pull request's title, body and diff to the reports."""
        (folder := OUT / "pull-requests").mkdir(exist_ok=True)
        for request in await self.repository.call("GET", "pulls?state=all"):
            await self._check_out(f"refs/pull/{request['number']}/head")
            diff = await self._run_git("show")
            text = f"# {request['title']}\n\n{request['body']}\n\n```diff\n{diff}```\n"
            (folder / f"{self.repository.name}-{request['number']}.md").write_text(text)

    async def _check_out(self, ref: str) -> None:
        await run("git", "init", str(self.checkout))
        await self._run_git("fetch", self.repository.url, ref)
        await self._run_git("checkout", "FETCH_HEAD")

    async def _run_git(self, *arguments: str) -> str:
        return (await run("git", "-C", str(self.checkout), *arguments)).out

    def check_no_relapse(self) -> None:
        versions = self.history.read(self.stage.namespace)
        self.stage.check(versions != self.at_fault, "the watch recorded the fix", "nothing changed")
        relapses = find_relapses(self.at_fault, versions)
        self.stage.check(not relapses, "the fault was never deployed again", ", ".join(relapses))

    async def check_requests(self, *states: str) -> list[Json]:
        requests: list[Json] = await self.repository.call("GET", "pulls?state=all")
        actual = tuple("merged" if request["merged"] else request["state"] for request in requests)
        self.stage.check(actual == states, f"pull requests: {', '.join(states) or 'none'}", str(actual))
        return requests

    async def check_agreement(self) -> None:
        """Assert that reconciliation is on, and that the cluster has every value that git declares."""
        await self.wait_for_sync()
        await self.stage.available(self.workload)
        await self._check_out("main")
        for declared in yaml.safe_load_all(await self.tool.render(self.checkout)):
            live = await self.stage.api.get(path_of(declared))
            self.stage.check(_includes(live, declared), f"the {live['kind']} matches git", str(live))
            marks = _PAUSE_ANNOTATIONS & set(live["metadata"].get("annotations", {}))
            self.stage.check(not marks, f"the {live['kind']} is reconciled", str(marks))
        spec = (await self.stage.api.get(path_of(self.tool.reconciler)))["spec"]
        is_resumed = all(spec.get(key) == self.tool.reconciler["spec"].get(key) for key in ("syncPolicy", "suspend"))
        self.stage.check(is_resumed and not await self.is_paused(), "no pause remains", str(spec))


def _includes(live: Any, declared: Any) -> bool:
    if isinstance(declared, dict):
        return isinstance(live, dict) and all(_includes(live.get(key), value) for key, value in declared.items())
    if isinstance(declared, list):
        return (
            isinstance(live, list) and len(live) == len(declared) and all(map(_includes, live, declared, strict=False))
        )
    return bool(live == declared)

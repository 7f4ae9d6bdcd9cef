"""Each scenario is a ``spec.gitOps`` mode, a layout, a fault, and what happens once the fault has an Incident."""

import asyncio
import difflib
import re
from collections.abc import Awaitable, Callable
from typing import NamedTuple

from e2e.gitops.argocd import Application, Environments, Generator
from e2e.gitops.flux import FailedHelmRelease, FluxGenerator, HelmRelease, Kustomization
from e2e.gitops.layout import MANIFEST, Layout
from e2e.gitops.team import TIMEOUT_SECONDS, Team
from e2e.harness.api import path_of
from incident_commander._facts.kube import fields

_TWO_POLLS_SECONDS = 35
_SETTINGS = """---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: "${NAMESPACE}"}
data:
  WORKERS: "4"  # one per core
"""


async def release_bad_image(team: Team) -> None:
    await team.deploy("web")
    await team.release(team.stage.variables["IMAGE"], team.stage.variables["MISSING_IMAGE"])


async def break_config_map(team: Team) -> None:
    await team.deploy("api", _SETTINGS)
    await team.release('WORKERS: "4"', 'WORKERS: "4x"')
    await team.stage.kubectl("delete", "pods", "--selector=app=api", "--wait=false")


async def break_generator(team: Team) -> None:
    await team.deploy("api", _SETTINGS)
    # No old pod survives, so the revision must be recorded as healthy, which takes two minutes.
    await asyncio.sleep(110)
    await team.release("WORKERS=4", "WORKERS=4x")


async def exceed_memory_limit(team: Team) -> None:
    await team.deploy("cache")
    await team.stage.execute("catalogue", "echo 30 > /tmp/www/megabytes")


async def hang_pods(team: Team) -> None:
    await team.deploy("shop")
    for pod in await team.stage.pods("shop"):
        await team.stage.execute(f"pod/{fields.name(pod)}", "touch /tmp/wedged")


async def merge_request(team: Team, method: str = "merge") -> None:
    """The merge of the pull request remediates the Incident."""
    rollouts = await team.count_rollouts()
    await team.stage.phase(team.incident, ["AwaitingMerge"], TIMEOUT_SECONDS)
    await _check_rollouts(team, rollouts, "nothing is rolled out before the merge")
    await team.repository.merge(1, method)
    await _check_remediated(team)
    await _check_merged_fix(team)
    await _check_rollouts(team, rollouts + 1, "only the fix was rolled out")


async def revert_shared_commit(team: Team) -> None:
    """A commit to shared values is reverted where it was made, and the request names the other environment."""
    await merge_request(team)
    (request,) = await team.check_requests("merged")
    team.stage.check("staging" in request["body"], "the request names staging", request["body"])


async def squash_after_outage(team: Team) -> None:
    """The forge is down for a while, and the request is squash-merged after an unrelated commit."""
    await team.stage.phase(team.incident, ["AwaitingMerge"], TIMEOUT_SECONDS)
    await team.repository.push({"NOTES.md": "Unrelated\n"}, "Add notes")
    await _interrupt_forge(team)
    await merge_request(team, "squash")


async def close_request(team: Team) -> None:
    """Closing the pull request rejects the fix."""
    before = await team.stage.snapshot(team.workload)
    await team.stage.phase(team.incident, ["AwaitingMerge"], TIMEOUT_SECONDS)
    await team.repository.call("PATCH", "pulls/1", {"state": "closed"})
    await team.stage.ended(team.incident, "Closed", "Rejected")
    await team.stage.untouched(team.workload, before)
    await team.check_requests("closed")


async def lose_forge(team: Team) -> None:
    """The fix is only proposed while the forge is down, and its request opens when the forge returns."""
    team.proxy.down.add(team.repository.name)
    await team.stage.ended(team.incident, "Closed", "Recommended", TIMEOUT_SECONDS)
    team.stage.check(not await team.is_paused(), "reconciliation is not paused", "it is")
    await team.check_requests()
    team.proxy.down.remove(team.repository.name)
    await team.wait_for_attempt("pullRequest")
    await team.repository.merge(1)
    await _check_remediated(team)
    await _check_merged_fix(team)


async def mitigate_without_forge(team: Team) -> None:
    """The cluster is patched while the forge is down, and the team's own revert ends the pause."""
    team.proxy.down.add(team.repository.name)
    await team.wait("the pause", team.is_paused)
    await team.stage.available(team.workload)
    team.proxy.down.remove(team.repository.name)
    await team.repository.push(team.original, "Revert the release")
    await team.wait_for_attempt("pause", "endedAt")
    incident = await team.stage.ended(team.incident, "Resolved", "Remediated")
    named = fields.text(incident, "status", "execution", "source", "commit", "sha")
    team.stage.check(named in ("", team.culprit), "the late lookup does not name the revert as the cause", named)
    await team.check_agreement()
    await team.check_requests()
    team.check_no_relapse()


async def recover_despite_kills(team: Team) -> None:
    """The executor is killed at each write to the forge, and withdraws its only request after the team's own fix."""
    team.proxy.after_write[team.repository.name] = team.kill_executor
    await team.stage.phase(team.incident, ["AwaitingMerge"], TIMEOUT_SECONDS)
    await team.repository.push(team.original, "Revert the release")
    await team.tool.notify()
    await team.wait_for_attempt("pullRequest", "state", value="Withdrawn")
    await team.check_requests("closed")
    await team.check_agreement()
    _check_kills(team, "POST contents", "POST pulls", "PATCH pulls", "DELETE branches")


async def mitigate(team: Team) -> None:
    """The fix is applied during a pause, which outlasts an unrelated commit and ends with the merge."""
    rollouts = await team.count_rollouts()
    await _check_remediated(team)
    config = await team.read_config()
    await team.wait_for_attempt("pullRequest")
    await team.repository.push({"NOTES.md": "Unrelated\n"}, "Add notes")
    await team.tool.notify()
    await asyncio.sleep(_TWO_POLLS_SECONDS)
    is_held = await team.is_paused() and await team.read_config() == config
    team.stage.check(is_held, "an unrelated commit does not end the pause", "the pause ended")
    await team.repository.merge(1)
    await team.wait_for_attempt("pause", "endedAt")
    await _check_merged_fix(team)
    await _check_rollouts(team, rollouts + 1, "only the fix was rolled out")


async def merge_behind_blocked_parent(team: Team) -> None:
    """The pause outlasts the merge while an unrelated manifest keeps the parent from applying the fix."""
    await _check_remediated(team)
    await team.wait_for_attempt("pullRequest")
    other = f"apiVersion: v1\nkind: ServiceAccount\nmetadata: {{name: NAME, namespace: {team.stage.namespace}}}\n"
    await team.repository.push({"deploy/other.yaml": other}, "Add an account with an invalid name")
    await team.repository.merge(1)
    (request,) = await team.check_requests("merged")

    async def is_attempted() -> bool:
        parent = await team.stage.api.get(path_of(team.tool.objects[-1]))
        return fields.text(parent, "status", "lastAttemptedRevision").endswith(request["merge_commit_sha"])

    await team.wait("the parent to attempt the merge commit", is_attempted)
    await asyncio.sleep(_TWO_POLLS_SECONDS)
    team.stage.check(await team.is_paused(), "the pause lasts while the parent is blocked", "the pause ended")
    await team.repository.push({"deploy/other.yaml": other.replace("NAME", "other")}, "Correct the account's name")
    await team.tool.notify()
    await team.wait_for_attempt("pause", "endedAt")
    await _check_merged_fix(team)
    await _check_remediated(team)


async def mitigate_despite_kills(team: Team) -> None:
    """The executor is killed after each write to the forge, the pause, the patch and the resumption."""
    rollouts = await team.count_rollouts()

    async def is_patched() -> bool:
        return await team.count_rollouts() > rollouts

    async def kill_at_cluster_writes() -> None:
        for write, is_done in (("pause", team.is_paused), ("patch", is_patched)):
            await team.wait(f"the {write}", is_done, every=0.1)
            await team.kill_executor(write)
        await team.wait_for_attempt("pullRequest")
        await team.wait("the resumption", lambda: team.is_paused(expected=False), every=0.1)
        await team.kill_executor("resume")

    team.proxy.after_write[team.repository.name] = team.kill_executor
    await asyncio.gather(kill_at_cluster_writes(), mitigate(team))
    _check_kills(team, "POST contents", "POST pulls", "pause", "patch", "resume")


async def fix_forward(team: Team) -> None:
    """A commit that only scales the workload pages and keeps the pause. The team's own fix ends it."""
    await _check_remediated(team)
    await team.wait_for_attempt("pullRequest")
    rollouts = await team.count_rollouts()
    scaled = re.sub(r"replicas: \d+", "replicas: 1", await team.repository.read(MANIFEST))
    await team.repository.push({MANIFEST: scaled}, "Scale down")
    await team.wait_for_attempt("pause", "problem")
    team.stage.check(await team.is_paused(), "scaling does not end the pause", "the pause ended")
    fixed = team.original[MANIFEST].replace("echo hello", "echo fixed")
    await team.repository.push({MANIFEST: fixed}, "Fix the release")
    await team.wait_for_attempt("pullRequest", "state", value="Withdrawn")
    await team.check_agreement()
    await team.check_requests("closed")
    await _check_rollouts(team, rollouts + 1, "only the fix was rolled out")


async def replace_pods(team: Team) -> None:
    """After approval, hung pods are replaced directly, and the GitOps tool sees no drift."""
    rollouts = await team.count_rollouts()
    await team.stage.approve(team.incident, TIMEOUT_SECONDS)
    await _check_remediated(team)
    await team.check_agreement()
    await team.check_requests()
    await _check_rollouts(team, rollouts + 1, "the restart was not reverted")


async def _interrupt_forge(team: Team) -> None:
    name = team.repository.name

    async def was_retried() -> bool:
        return team.proxy.refused[name] >= 2

    team.proxy.refused[name] = 0
    team.proxy.down.add(name)
    await team.wait("the executor to retry", was_retried)
    team.proxy.down.remove(name)


async def _check_remediated(team: Team) -> None:
    incident = await team.stage.ended(team.incident, "Resolved", "Remediated", TIMEOUT_SECONDS)
    if team.culprit:
        commit = fields.mapping(incident, "status", "execution", "source", "commit")
        is_named = (commit.get("sha"), commit.get("author")) == (team.culprit, "Dana")
        team.stage.check(is_named, "the Incident names the bad commit and its author", str(commit))


async def _check_merged_fix(team: Team) -> None:
    await team.check_agreement()
    (request,) = await team.check_requests("merged")
    team.stage.check(team.incident in request["body"], "the request names the Incident", request["body"])
    team.check_no_relapse()
    merged = {path: (team.checkout / path).read_text() for path in team.original}
    changed = [path for path, text in merged.items() if text != team.original[path]]
    if team.culprit:
        team.stage.check(not changed, "the files are restored byte for byte", str(changed))
        return
    path = team.tool.resources_file
    team.stage.check(changed == [path], f"only {path} changed", str(changed))
    diff = difflib.ndiff(team.original[path].splitlines(), merged[path].splitlines())
    values = [line for line in diff if line[0] in "+-" and not line.endswith(":")]
    is_minimal = sum(line[0] == "+" for line in values) == 2 and all("memory" in line for line in values)
    team.stage.check(is_minimal, "only the memory request and limit changed", str(values))


async def _check_rollouts(team: Team, expected: int, claim: str) -> None:
    actual = await team.count_rollouts()
    team.stage.check(actual == expected, claim, f"the Deployment is at revision {actual}, not {expected}")


def _check_kills(team: Team, *writes: str) -> None:
    team.stage.check(tuple(team.kills) == writes, f"each write happened once: {', '.join(writes)}", str(team.kills))


class Case(NamedTuple):
    mode: str
    layout: type[Layout]
    inject: Callable[[Team], Awaitable[None]]
    respond: Callable[[Team], Awaitable[None]]


# The longest scenarios start first.
SCENARIOS = {
    "request-killed": Case("PullRequest", Application, release_bad_image, recover_despite_kills),
    "blocked-parent": Case("Mitigate", FailedHelmRelease, release_bad_image, merge_behind_blocked_parent),
    "mitigate-helmrelease": Case("Mitigate", HelmRelease, release_bad_image, mitigate),
    "mitigate-helmrelease-oom": Case("Mitigate", HelmRelease, exceed_memory_limit, mitigate),
    "mitigate-kustomization": Case("Mitigate", Kustomization, release_bad_image, mitigate),
    "mitigate-environments": Case("Mitigate", Environments, exceed_memory_limit, mitigate),
    # The previous ConfigMap is pruned, so only git can restore the service.
    "mitigate-generator": Case("Mitigate", Generator, break_generator, merge_request),
    "request-generator": Case("PullRequest", FluxGenerator, break_generator, merge_request),
    "request-helmrelease": Case("PullRequest", HelmRelease, release_bad_image, merge_request),
    "request-kustomization": Case("PullRequest", Kustomization, release_bad_image, merge_request),
    "request-environments": Case("PullRequest", Environments, exceed_memory_limit, merge_request),
    "request-shared": Case("PullRequest", Environments, release_bad_image, revert_shared_commit),
    "mitigate-killed": Case("Mitigate", Application, release_bad_image, mitigate_despite_kills),
    "mitigate-config": Case("Mitigate", Application, break_config_map, mitigate),
    "mitigate-oom": Case("Mitigate", Application, exceed_memory_limit, mitigate),
    "fix-forward": Case("Mitigate", Application, release_bad_image, fix_forward),
    "request-image": Case("PullRequest", Application, release_bad_image, squash_after_outage),
    "request-config": Case("PullRequest", Application, break_config_map, merge_request),
    "request-oom": Case("PullRequest", Application, exceed_memory_limit, merge_request),
    "forge-down": Case("Mitigate", Application, release_bad_image, mitigate_without_forge),
    "request-forge-down": Case("PullRequest", Application, release_bad_image, lose_forge),
    "hung-pods": Case("Propose", Application, hang_pods, replace_pods),
    "request-closed": Case("PullRequest", Application, release_bad_image, close_request),
}

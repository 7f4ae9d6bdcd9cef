"""Scenarios for defragment-etcd."""

import re

from e2e.custom_fixes.team import Team, list_runs
from e2e.harness.api import Json

_MEMBERS = ["etcd-0", "etcd-1", "etcd-2"]
_KEY = "YmxvYg=="


async def defragment(team: Team) -> None:
    """All members shrink, one at a time and the leader last."""
    await team.offer_fix(auto=True)
    # The first listed member becomes the leader, so that list order cannot pass for "leader last".
    members = (await _call(team, "etcd-0", "cluster/member/list"))["members"]
    leader_id = (await _call(team, "etcd-0", "maintenance/status"))["leader"]
    (leader,) = (member["name"] for member in members if member["ID"] == leader_id)
    await _call(team, leader, "maintenance/transfer-leadership", targetID=members[0]["ID"])
    await _fragment(team)
    team.expect("members over 1 MB", await _list_large_members(team, _MEMBERS), _MEMBERS)
    await team.wait_for_incident("Remediated")
    team.expect("members over 1 MB", await _list_large_members(team, _MEMBERS), [])
    events = []
    for member in _MEMBERS:
        log = await team.kubectl("logs", member, "--timestamps")
        events += [(*match, member) for match in re.findall(r'(?m)^(\S+) .*"(starting|finished) defragment"', log)]
    team.expect("etcd's log", [event for _, event, _ in sorted(events)], ["starting", "finished"] * 3)
    team.expect("last member", max(events)[2], members[0]["name"])
    team.expect("client error", await team.app.probe(), "")


async def member_down(team: Team) -> None:
    """With a member down, the check Job fails and nothing is defragmented."""
    await team.offer_fix(auto=True)
    await _fragment(team)
    await team.kubectl("scale", "statefulset/etcd", "--replicas=2")
    incident = await team.wait_for_incident("Escalated")
    runs = [(run["stage"], "etcd-2" in run["log"]) for run in list_runs(incident)]
    team.expect("Jobs, and whether their log names the member", runs, [("Check", True)])
    team.expect("members over 1 MB", await _list_large_members(team, _MEMBERS[:2]), _MEMBERS[:2])


async def _fragment(team: Team) -> None:
    """Fill half of the 4 MiB quota, then delete and compact the data."""
    for _ in range(20):
        await _call(team, "etcd-0", "kv/put", key=_KEY, value="eHh4" * 30_000)
    deleted = await _call(team, "etcd-0", "kv/deleterange", key=_KEY)
    await _call(team, "etcd-0", "kv/compaction", revision=deleted["header"]["revision"], physical=True)


async def _list_large_members(team: Team, members: list[str]) -> list[str]:
    return [name for name in members if int((await _call(team, name, "maintenance/status"))["dbSize"]) > 1_000_000]


async def _call(team: Team, member: str, path: str, **body: object) -> Json:
    pod = await team.app.stack.api.get(f"/api/v1/namespaces/{team.app.namespace}/pods/{member}")
    url = f"http://{pod['status']['podIP']}:2379/v3/{path}"
    async with team.app.stack.session.post(url, json=body, raise_for_status=True) as response:
        return dict(await response.json())

"""Scenarios for disable-feature-flag."""

from e2e.custom_fixes.team import Team
from e2e.harness.api import Json
from e2e.reference.cases import Endpoint

_TOKEN = "*:*.test-admin"


async def disable(team: Team) -> None:
    """A flag that causes errors is switched off and stays off."""
    await _enable_flag(team)
    await team.wait_for_incident("Remediated")
    team.expect("Unleash's event log", await _list_toggles(team), ["enabled", "disabled"])
    team.expect("client error", await team.app.probe(), "")


async def undo(team: Team) -> None:
    """The errors have another cause, so the undo Job switches the flag back on."""
    await team.kubectl("exec", "deployment/checkout", "--", "touch", "/tmp/broken")
    await _enable_flag(team)
    await team.wait_for_incident("RolledBack")
    team.expect("Unleash's event log", await _list_toggles(team), ["enabled", "disabled", "enabled"])


async def _enable_flag(team: Team) -> None:
    await team.kubectl("create", "secret", "generic", team.example, f"--from-literal=token={_TOKEN}")
    await team.offer_fix(auto=True)
    await _call(team, "projects/default/features", {"name": "new-pricing"})
    await _call(team, "projects/default/features/new-pricing/environments/production/on", {})


async def _list_toggles(team: Team) -> list[str]:
    events = sorted((await _call(team, "events/new-pricing"))["events"], key=lambda event: event["id"])
    return [event["type"].rpartition("-")[2] for event in events if event["type"].startswith("feature-environment-")]


async def _call(team: Team, path: str, body: Json | None = None) -> Json:
    url = f"{team.app.get_url(Endpoint(service='unleash', port=4242))}/api/admin/{path}"
    async with team.app.stack.session.request(
        "GET" if body is None else "POST", url, json=body, headers={"Authorization": _TOKEN}, raise_for_status=True
    ) as response:
        return await response.json(content_type=None) or {}

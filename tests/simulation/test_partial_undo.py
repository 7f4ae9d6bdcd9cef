"""``kubectl incident undo --partial`` after a colleague's edit, with all operator processes."""

import json
from unittest.mock import AsyncMock

import pytest

from incident_commander._cli.options import ConnectionOptions
from incident_commander._cli.work import undo
from incident_commander._cli.work.failure import CommandError
from incident_commander._cli.work.session import CommandContext, Connection, Session
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FixPhase
from incident_commander.api.incident import Outcome, StepOutcome
from incident_rehearsal._simulator.faults import Crash, Fault
from incident_rehearsal._simulator.identities import service_account
from tests.simulation.test_fix_proposals import Shop


class EditedShop(Shop):
    @property
    def env(self) -> dict[str, str]:
        pod = self.world.api.get(kinds.DEPLOYMENT, "shop", "web")["spec"]["template"]["spec"]
        return {variable["name"]: variable["value"] for variable in pod["containers"][0]["env"]}

    async def start_fix(self, **env: str) -> EditedShop:
        await self.wait(300)
        pod = {"containers": [{"name": "web", "env": [{"name": name, "value": value} for name, value in env.items()]}]}
        patch = json.dumps({"spec": {"template": {"spec": pod}}})
        await self.propose({"target": {"kind": "Deployment", "name": "web"}, "patch": patch})
        self.decide("Approve")
        await self.until(lambda: self.status().phase is FixPhase.VERIFYING)
        return self

    def edit(self, args: str = "", **env: str) -> None:
        spec = self.world.api.get(kinds.DEPLOYMENT, "shop", "web")["spec"]
        container = spec["template"]["spec"]["containers"][0]
        container.update({"args": [args]} if args else {})
        for variable in container["env"]:
            variable["value"] = env.get(variable["name"], variable["value"])
        self.world.edit(kinds.DEPLOYMENT, "shop", "web", spec=spec)

    async def request_undo(self, *, partly: bool = True) -> None:
        connection = Connection(self.world.cluster("alice"), "shop", AsyncMock())
        ctx = CommandContext(Session(now=self.world.clock.now), connection, ConnectionOptions())
        ctx.username = AsyncMock(return_value="alice")
        name = self.incident.metadata.name
        await undo.undo(ctx, name, "incident-commander", digest=None, reason="", yes=True, partly=partly)


async def edit_after_fix(**edit: str) -> EditedShop:
    shop = await EditedShop().start_fix(MODE="slow", WORKERS="2")
    await shop.finish()
    shop.edit(**edit)
    await shop.wait(120)
    return shop


async def test_only_a_partial_undo_restores_the_fields_beside_an_edit(capsys):
    shop = await edit_after_fix(WORKERS="3")
    with pytest.raises(CommandError, match="the undo would be refused"):
        await shop.request_undo(partly=False)
    capsys.readouterr()
    await shop.request_undo()
    returns, stays = capsys.readouterr().out.split("Returns")[1].split("Stays")
    assert ("MODE" in returns, "WORKERS" in returns, stays.count("WORKERS")) == (True, False, 1)
    # Earlier releases act only on a request whose planDigest is that of an attempt.
    assert shop.incident.spec.undo.plan_digest != shop.incident.status.execution.attempts[-1].plan_digest
    await shop.wait(120)
    assert shop.env == {"MODE": "fast", "WORKERS": "3"}
    assert shop.incident.status.outcome is Outcome.ROLLED_BACK
    assert "partly undone at the request of alice" in shop.incident.status.message


async def test_a_key_of_a_config_map_returns_beside_an_edited_one():
    shop, data = EditedShop(), {"GREETING": "good morning to you", "FAREWELL": "see you again soon"}
    shop.world.set_config("shop", "settings", data)
    await shop.wait(300)
    patch = json.dumps({"data": dict.fromkeys(data, "changed by the fix")})
    await shop.apply({"target": {"kind": "ConfigMap", "name": "settings"}, "patch": patch})
    shop.world.set_config("shop", "settings", {"GREETING": "changed by the fix", "FAREWELL": "mine"})
    await shop.wait(30)
    await shop.request_undo()
    await shop.wait(120)
    assert shop.world.api.get(kinds.CONFIG_MAP, "shop", "settings")["data"] == data | {"FAREWELL": "mine"}
    assert shop.incident.status.outcome is Outcome.ROLLED_BACK


async def test_an_edit_after_the_preview_refuses_the_request_and_a_new_one_works():
    shop = await edit_after_fix(WORKERS="3")
    await shop.request_undo()
    shop.edit(WORKERS="4")
    await shop.wait(120)
    attempt = shop.incident.status.execution.attempts[-1]
    assert (attempt.outcome, shop.env["MODE"]) == (StepOutcome.UNDO_FAILED, "slow")
    assert shop.incident.status.phase.terminal
    with pytest.raises(CommandError, match="the undo failed after a later edit"):
        await shop.request_undo(partly=False)
    await shop.request_undo()
    await shop.wait(120)
    assert shop.env == {"MODE": "fast", "WORKERS": "4"}


async def test_the_rest_of_a_harmful_fix_is_undone_only_on_request():
    shop = await EditedShop().start_fix(MODE="broken", WORKERS="2")
    await shop.wait(5)
    shop.edit(WORKERS="3")
    await shop.finish()
    await shop.wait(120)
    assert shop.env == {"MODE": "broken", "WORKERS": "3"}
    await shop.request_undo()
    await shop.wait(120)
    assert shop.env == {"MODE": "fast", "WORKERS": "3"}


@pytest.mark.parametrize(
    ("edit", "message"),
    [
        ({"args": "--verbose", "WORKERS": "3"}, "would return without .*args"),
        ({"MODE": "other", "WORKERS": "3"}, "every field that the fix wrote"),
        ({}, "can be undone whole"),
    ],
)
async def test_a_refused_preview_requests_nothing(edit, message):
    shop = await edit_after_fix(**edit)
    with pytest.raises(CommandError, match=message):
        await shop.request_undo()
    assert shop.incident.spec.undo is None


async def test_the_executor_asks_the_gate_again(monkeypatch):
    shop = await edit_after_fix(WORKERS="3")
    await shop.request_undo()
    gate = AsyncMock(return_value="it would restore a failed state")
    monkeypatch.setattr("incident_commander._processes.executor.partial_undo.preview.explain_unsafe_undo", gate)
    await shop.wait(120)
    assert shop.env == {"MODE": "slow", "WORKERS": "3"}
    assert "it would restore a failed state" in shop.incident.status.message


async def test_the_gate_keeps_a_fix_that_ended_an_outage():
    shop = await EditedShop().escalate()
    await shop.start_fix(MODE="safe", WORKERS="2")
    await shop.finish()
    shop.edit(WORKERS="3")
    await shop.wait(120)
    with pytest.raises(CommandError, match="it would restore"):
        await shop.request_undo()


@pytest.mark.parametrize("after", [False, True])
@pytest.mark.parametrize("nth", [1, 2, 3])
async def test_a_crash_at_any_write_is_resumed(nth, after):
    shop = await edit_after_fix(WORKERS="3")

    def is_write(call) -> bool:
        is_relevant = call.namespace == "shop" and call.resource != "events"
        return call.user == service_account("executor") and call.writes and is_relevant

    shop.world.faults.add(Fault(is_write, Crash, nth=nth, after=after))
    await shop.request_undo()
    await shop.wait(180)
    assert shop.system.engine.crashes
    assert (shop.env, shop.incident.status.outcome) == ({"MODE": "fast", "WORKERS": "3"}, Outcome.ROLLED_BACK)

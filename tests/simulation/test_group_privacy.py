"""A model's tools and a bundle keep a dependency's logs and settings private, with or without a namespace group."""

from types import SimpleNamespace

import pytest

from incident_agents._investigation.scope import Sources, open_live_scope
from incident_agents._investigation.tools import TOOLS
from incident_commander._cli.work import bundle
from incident_commander._cli.work.gather import Addresses
from incident_commander._facts.bundles.writer import write_bundle
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander.api.incident import Phase
from incident_rehearsal._simulator.identities import service_account
from tests.simulation.test_namespace_groups import BANK_MARKER, SHOP_MARKER, Estate, edit_config

pytestmark = pytest.mark.slow

READER = service_account("investigator")
ARGUMENTS = {
    "get_objects": [{"kind": kind} for kind in ("Deployment", "ConfigMap", "Service", "Pod")],
    "read_logs": [{}, {"pod": "ledger"}],
    "query_metrics": [{"promql": "http_requests_total"}, {"promql": 'http_requests_total{namespace="bank"}'}],
}


async def call_every_tool(estate, clock):
    sources = Sources(estate.world.cluster(READER), estate.world.metrics(READER), shows_configuration=True)
    scope = await open_live_scope(sources, clock, "shop", estate.get("shop"))
    calls = [(tool, arguments) for name, tool in TOOLS.items() for arguments in ARGUMENTS.get(name, [{}])]
    return "\n".join([str(await tool.call(scope, "R1", arguments)) for tool, arguments in calls])


async def read_bundle(estate, clock, path):
    context, incident = SimpleNamespace(cluster=estate.world.cluster(READER), now=clock.now), estate.get("shop")
    record = await bundle._capture(context, ["shop"], incident.spec.target_ref, incident.to_json(), Addresses())
    write_bundle(path, record, Redactor(bytes(32)))
    return "\n".join(f"{file}\n{file.read_text()}" for file in path.rglob("*") if file.is_file())


@pytest.mark.parametrize("groups", [(), (("shop", "bank"),)], ids=["no-group", "group"])
async def test_a_dependencys_logs_and_settings_reach_neither_a_model_nor_a_bundle(groups, tmp_path, monkeypatch):
    estate = await Estate(groups).warm_up()
    edit_config(estate)
    await estate.run(480, lambda: estate.is_in("shop", Phase.ESCALATED))
    clock = SimpleNamespace(now=estate.world.clock.now, sleep=lambda seconds: estate.run(int(seconds)))
    monkeypatch.setattr(bundle, "SystemClock", lambda: clock)

    for shown in (await call_every_tool(estate, clock), await read_bundle(estate, clock, tmp_path / "bundle")):
        assert f"basket {SHOP_MARKER}" in shown
        assert [text for text in (BANK_MARKER, "overdrawn", "hunter2") if text in shown] == []
        assert groups or "bank/ledger" not in shown

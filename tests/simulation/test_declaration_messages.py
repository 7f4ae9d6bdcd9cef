"""The rollback declaration in pages, `show` and the scorecard."""

import io

import pytest
from rich.console import Console

from incident_commander._adapters.destinations.content import build_content
from incident_commander._cli.render.incident import render_incident_page
from incident_commander._cli.render.scorecard import print_scores
from incident_commander._reporting.history.record import record_of
from incident_commander._reporting.scorecard.gather import ScorecardData
from incident_commander._reporting.views.detail import build_detail
from incident_commander._reporting.views.scorecard import build_scorecard
from incident_commander.api import kinds
from incident_commander.api.impact import Impact
from incident_commander.api.names import ANNOTATION_ROLLBACK
from tests.simulation.app import crash
from tests.simulation.chart_shop import set_tag
from tests.simulation.preset_shop import PresetShop

ERRORS, CRASH = {"error_ratio": 1.0}, {"exit_after": 1.0, "exit": crash().exit}
COMMAND = f"kubectl annotate -n shop deployment/web {ANNOTATION_ROLLBACK}=safe"


def declare(obj, value):
    annotations = obj["metadata"]["annotations"] | {ANNOTATION_ROLLBACK: value}
    return obj | {
        "metadata": obj["metadata"] | {"annotations": {key: text for key, text in annotations.items() if text}}
    }


async def release(value, fault=ERRORS):
    shop = PresetShop(lambda container: fault if container.tag == "2" else {}, strategy="Recreate")
    shop.world.api.change(kinds.NAMESPACE, None, "shop", lambda old: declare(old, value))
    await shop.settle()
    shop.edit_template(set_tag)
    await shop.decide()
    return shop


def show(shop, *, wide=False):
    console = Console(file=io.StringIO(), width=400)
    console.print(render_incident_page(shop.incident, now=shop.world.clock.now(), wide=wide))
    return console.file.getvalue()


def read_page(shop):
    content = build_content(shop.pages[-1])
    return "\n".join((content.message, content.next_step, *(text for _, text in content.facts), *content.commands))


@pytest.mark.parametrize("decision", ["Approve", "Reject"])
async def test_a_request_that_lacks_only_the_declaration_gives_the_command_and_is_scored(decision):
    shop = await release(None)
    detail = build_detail(shop.incident)
    for text in (read_page(shop), show(shop), "\n".join(detail.overview.options)):
        (line,) = (line for line in text.splitlines() if COMMAND in line)
        assert "future deployments" in line
        assert "does not approve this plan" in line
    assert detail.autonomy.proof == "Undeclared"
    assert ["Proof", "Undeclared"] in [line.split() for line in show(shop, wide=True).splitlines()]

    shop.world.api.change(kinds.DEPLOYMENT, "shop", "web", lambda old: declare(old, "safe"))
    await shop.run(60)
    assert not shop.writes
    shop.approve(decision)
    assert await shop.run(1500, lambda: shop.status.phase.terminal)
    now = shop.world.clock.now()
    record = record_of(shop.incident, Impact(since=now, until=now), None, followed=None)
    console = Console(file=io.StringIO(), width=160)
    print_scores(console, build_scorecard(ScorecardData(90, [record], [])))
    assert bool(shop.writes) == (decision == "Approve")
    rejected = int(decision == "Reject")
    assert f"Deployment/web: 1 page in 1 rollback; {rejected} rejected and 0 undone" in console.file.getvalue()


@pytest.mark.parametrize("fault", [ERRORS, CRASH], ids=["errors", "crash"])
async def test_the_page_for_a_deployment_marked_never_advises_no_way_back(fault):
    shop = await release("never", fault)
    assert not shop.writes
    assert shop.status.message.startswith("do not roll back")
    for text in (read_page(shop), show(shop)):
        assert f"the deployment is marked {ANNOTATION_ROLLBACK}: never" in text
        assert "Fix it forward" in text
        assert "rollout undo" not in text
        assert "incident revert" not in text
    assert ANNOTATION_ROLLBACK in build_detail(shop.incident).hypotheses[0].caution

"""A message does not contradict the times, steps or blockers in its own Incident."""

import re
from datetime import timedelta

from incident_commander._reporting.formatting.headline import describe_fix
from incident_commander._reporting.summary import summarise
from incident_commander._reporting.views.blockers import describe_blocker
from incident_commander.api.incident import Phase
from incident_commander.api.statement import RejectedPlan
from tests.simulation.release_shop import CRASH, ReleaseShop, when_changed
from tests.simulation.test_last_working_state import Site, add_quota, extend_simulator  # noqa: F401


async def start_diagnosis():
    shop = await ReleaseShop(when_changed(web=CRASH)).settle()
    shop.release("web", tag="2")
    await shop.wait_for(Phase.VOTING)
    return shop.incident


def update(incident, **status):
    return incident.model_copy(update={"status": incident.status.model_copy(update=status)})


async def test_a_page_deadline_that_has_passed_is_not_announced():
    incident = await start_diagnosis()
    assert re.search(r"not fixed by \d\d:\d\d", str(summarise(incident)))
    passed = {"due_at": incident.status.timeline[-1].at - timedelta(minutes=2)}
    assert "not fixed by" not in str(
        summarise(update(incident, attention=incident.status.attention.model_copy(update=passed)))
    )


async def test_the_command_that_lifts_a_block_names_the_blocked_object():
    message = "sync undid the fix; remediation is blocked until re-enabled: kubectl incident allow service/db -n shop"
    rejected = [RejectedPlan(runbook="revert-harmful-change", reason="UndoneByPerson", message=message)]
    blocker = describe_blocker(update(await start_diagnosis(), rejected_plans=rejected))
    assert ("allow service/db" in blocker, "deployment/web" in blocker) == (True, False)


async def test_a_retry_is_not_called_a_revert():
    site = Site()
    await site.run(add_quota, lambda s: s.world.clock.after(900, s.lose_pods))
    await site.approve("RevertChange ResourceQuota/budget", "RevertChange Deployment/api")
    (fix,) = {describe_fix(incident) for incident in site.system.incidents() if incident.status.execution.attempts}
    assert ("edit to Deployment/api" in fix, "Deployment/api retry" in fix) == (False, True), fix

"""Verification polls reuse earlier samples, but its verdict does not."""

from incident_commander._processes.coordinator import reconciler
from incident_commander._processes.coordinator.decide import decide
from incident_commander._processes.coordinator.snapshot.series import MetricsSnapshot
from incident_commander.api.fix_proposal import FixVerdict
from incident_commander.api.incident import Phase
from tests.simulation.test_fix_proposals import ThrottledShop, set_mode


async def test_the_verdict_rests_on_a_full_read(monkeypatch):
    gather_view, polls = reconciler.gather_view, []

    async def record(context, *arguments, **options):
        view = await gather_view(context, *arguments, **options)
        if isinstance(context.metrics, MetricsSnapshot):
            polls.append((context.metrics.has_reused, decide(view).status.phase))
        return view

    monkeypatch.setattr(reconciler, "gather_view", record)
    shop = await ThrottledShop().escalate_with_traffic()
    assert (await shop.apply(set_mode("safe"))).verdict is FixVerdict.REMEDIATED
    assert (True, Phase.VERIFYING) in polls
    assert polls[-2:] == [(True, Phase.RESOLVED), (False, Phase.RESOLVED)]

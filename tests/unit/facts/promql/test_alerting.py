"""What the silence of an alert in Prometheus proves: nothing, unless it was evaluated here and is still measured."""

import re
from collections.abc import Mapping, Sequence
from datetime import UTC, datetime, timedelta
from urllib.parse import quote_plus

import pytest

from incident_commander._core.ports import Query, Series
from incident_commander._facts.promql.alert_history import (
    HISTORY,
    Presence,
    get_presence,
    list_active_instances,
    query_history,
)
from incident_commander._facts.promql.scraping import describe_lost_source
from incident_commander.api.incident import Alert, AlertStatus
from incident_commander.api.meta import TargetRef

NOW = datetime(2026, 1, 5, 12, tzinfo=UTC)
BEGAN = NOW - timedelta(minutes=20)
WEB = TargetRef(api_version="apps/v1", kind="Deployment", namespace="shop", name="web")
THROTTLED = 'increase(container_cpu_cfs_throttled_periods_total{container!=""}[5m]) > 0.25'


def alert(expression: str = "", age: timedelta = NOW - BEGAN, **labels: str) -> Alert:
    url = f"http://prometheus:9090/graph?g0.expr={quote_plus(expression)}&g0.tab=1" if expression else ""
    named = {"alertname": "CPUThrottlingHigh", "namespace": "shop", **labels}
    return Alert(fingerprint="f", status=AlertStatus.FIRING, labels=named, starts_at=NOW - age, generator_url=url)


def firing(*minutes_ago: float, state: str = "firing") -> Series:
    return Series({"alertstate": state}, tuple((NOW.timestamp() - 60 * ago, 1.0) for ago in minutes_ago))


class Prometheus:
    """Answers ranges in turn, and instants by the name of the query and whether it asks for now."""

    def __init__(self, *ranges: Sequence[Series], **instants: tuple[Sequence[Mapping[str, str]], ...]) -> None:
        self.ranges, self.instants = list(ranges), instants
        self.asked: list[str] = []

    async def query_range(self, query: Query, start: datetime, end: datetime, step_seconds: int) -> list[Series]:
        assert (end.timestamp() - start.timestamp()) % step_seconds == 0, "the last point is not now"
        return list(self.ranges.pop(0))

    async def query(self, query: Query, at: datetime) -> list[Series]:
        self.asked.append(query.promql)
        before, now = self.instants[query.name]
        return [Series(labels, ((at.timestamp(), 1.0),)) for labels in (now if at == NOW else before)]


class TestPresence:
    def test_a_condition_that_holds_is_there_whether_it_fires_yet_or_not(self) -> None:
        assert get_presence([firing(2, 1, 0)], NOW) is Presence.ACTIVE
        assert get_presence([firing(2, 1), firing(0, state="pending")], NOW) is Presence.ACTIVE
        assert len(list_active_instances([firing(2, 1), firing(0, state="pending")], NOW)) == 1

    def test_it_is_over_where_it_was_seen_before_and_unheard_where_it_never_was(self) -> None:
        assert get_presence([firing(3, 2, 1)], NOW) is Presence.ABSENT
        assert get_presence([], NOW) is Presence.UNHEARD

    async def test_one_answer_tells_of_before_and_now(self) -> None:
        """Of two replicas the one that never saw the alert may answer the second question."""
        prometheus = Prometheus([firing(3, 2, 1, 0)])
        assert get_presence(await query_history(prometheus, alert(), WEB, NOW), NOW) is Presence.ACTIVE
        assert (prometheus.ranges, prometheus.asked) == ([], [])

    async def test_an_alert_that_ended_long_ago_is_looked_for_since_it_began(self) -> None:
        old = alert(age=timedelta(hours=5))
        assert (
            get_presence(await query_history(Prometheus([], [firing(200, 100)]), old, WEB, NOW), NOW) is Presence.ABSENT
        )
        young = alert(age=HISTORY)
        assert get_presence(await query_history(Prometheus([]), young, WEB, NOW), NOW) is Presence.UNHEARD


KUBELET, STATE = {"job": "kubelet"}, {"job": "kube-state-metrics"}
ON_A, ON_B = {**KUBELET, "instance": "a:10250"}, {**KUBELET, "instance": "b:10250"}


class TestSources:
    async def lost(self, expression: str, prometheus: Prometheus, **labels: str) -> str:
        return await describe_lost_source(prometheus, alert(expression, **labels), WEB, NOW)

    @pytest.mark.parametrize("minutes", [5, 30, 360])
    async def test_unrelated_jobs_are_ignored_if_the_alert_fired_on_an_earlier_sample(self, minutes: int) -> None:
        class FixedBeforeFiring(Prometheus):
            async def query(self, query: Query, at: datetime) -> list[Series]:
                covered = timedelta(seconds=sum(map(int, re.findall(r"\[(\d+)s]", query.promql))))
                is_gone = query.name == "scraped_for" and at - covered > BEGAN - timedelta(minutes=minutes - 1)
                return [] if is_gone else await super().query(query, at)

        up = ([STATE, {"job": "other-team"}], [STATE])
        prometheus = FixedBeforeFiring(sources_up=up, scraped_for=([STATE], []), targets_down=([], []))
        assert await self.lost(f"max_over_time(waiting_reason[{minutes}m]) >= 1", prometheus) == ""

    async def test_silence_means_something_while_all_that_fed_the_alert_is_scraped(self) -> None:
        up = ([KUBELET, STATE], [KUBELET, STATE])
        prometheus = Prometheus(sources_up=up, scraped_for=([ON_A], []), targets_down=([], []))
        assert await self.lost(THROTTLED, prometheus) == ""

    async def test_a_job_that_is_not_scraped_any_more_is_named(self) -> None:
        prometheus = Prometheus(sources_up=([KUBELET, STATE], [STATE]), scraped_for=([ON_A], []))
        assert await self.lost(THROTTLED, prometheus) == "no target of scrape job kubelet is up any more"

    async def test_a_single_target_that_does_not_answer_is_named_if_it_fed_the_alert(self) -> None:
        up = ([KUBELET], [KUBELET])
        other_path = {**ON_A, "metrics_path": "/metrics/probes"}
        for down, told in ((ON_A, "scrape target a:10250 of job kubelet is down"), (ON_B, ""), (other_path, "")):
            prometheus = Prometheus(sources_up=up, scraped_for=([ON_A], []), targets_down=([], [down]))
            assert await self.lost(THROTTLED, prometheus) == told

    async def test_another_job_does_not_matter_where_the_expression_is_known(self) -> None:
        for expression, told in ((THROTTLED, ""), ("", "no target of scrape job kube-state-metrics is up any more")):
            up = ([KUBELET, STATE], [KUBELET])
            prometheus = Prometheus(sources_up=up, scraped_for=([ON_A], []), targets_down=([], []))
            assert await self.lost(expression, prometheus) == told

    async def test_what_a_rule_recorded_has_to_be_recorded_still(self) -> None:
        prometheus = Prometheus(sources_up=([KUBELET], [KUBELET]), scraped_for=([{}], []))
        assert (
            await self.lost("namespace:throttled:ratio > 1", prometheus)
            == "namespace:throttled:ratio is no longer recorded"
        )

    async def test_nothing_that_is_up_proves_nothing(self) -> None:
        assert "no scrape target" in await self.lost("", Prometheus(sources_up=([KUBELET], [])))

    async def test_only_series_about_the_alerts_object_are_asked_for(self) -> None:
        prometheus = Prometheus(sources_up=([KUBELET], [KUBELET]), scraped_for=([ON_A], []), targets_down=([], []))
        await self.lost(THROTTLED, prometheus, pod="web-7f9c8d5b44-abcde", container="web")
        (asked,) = [query for query in prometheus.asked if query.startswith("count")]
        assert asked == (
            "count by (job, instance, metrics_path) ("
            '{__name__="container_cpu_cfs_throttled_periods_total",container!="",'
            'namespace=~"shop|",pod=~"web-[a-z0-9]{1,10}-[a-z0-9]{5}|",container=~"web|"})'
        )

    @pytest.mark.parametrize("expression", ["sum(", "ALERTS{alertname='x'} > 0"])
    async def test_an_expression_that_tells_nothing_leaves_the_jobs(self, expression: str) -> None:
        assert await self.lost(expression, Prometheus(sources_up=([KUBELET], [KUBELET]))) == ""

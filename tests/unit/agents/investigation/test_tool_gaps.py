"""Data that a tool has, but that a model would not find or could not read."""

from dataclasses import replace

import pytest

from incident_agents._investigation.tools import TOOLS
from incident_commander._core.ports import Series
from incident_commander.api import kinds
from incident_rehearsal._simulator.prometheus.recorded import RecordedPrometheus
from tests.unit.agents.investigation.harness import NOW, Outage, open_scope
from tests.unit.agents.investigation.test_findings import list_rows
from tests.unit.agents.investigation.test_fix_evidence import Shop, ago

SQL = ["SELECT", "e.id,", "COUNT(*) AS total", "FROM events AS e", "WHERE e.kind = 'a' AND (", "e.open", ")", "LIMIT 9"]


async def test_list_metrics_finds_what_query_metrics_returns():
    names = (("pg_locks_count", "shop"), ("pg_locks_vault", "bank"), ("other", "shop"))
    series = [Series({"__name__": name, "namespace": ns}, [(NOW.timestamp() - 60, 7)]) for name, ns in names]
    scope = await open_scope()
    scope = replace(scope, sources=replace(scope.sources, metrics=RecordedPrometheus(series)))
    result = await TOOLS["list_metrics"].call(scope, "R1", {"contains": "PG_LOCKS"})
    assert ([row.series for row in result.rows], "vault" in result.note) == (["pg_locks_count{}"], False)
    assert not await list_rows("list_metrics", scope, contains='"} or {a="')


async def test_get_objects_searches_every_kind_without_one():
    shop = Shop().add(kinds.CONFIG_MAP, "web", data={"mode": "redis"})
    shop.add(kinds.JOB, "fill", spec={"template": {"spec": {"containers": [{"name": "a", "args": ["-h", "redis"]}]}}})
    shop.add(kinds.ROLE, "redis").add(kinds.SECRET, "redis").add(kinds.CONFIG_MAP, "redis", {"namespace": "bank"})
    rows = await list_rows("get_objects", await open_scope(shop), contains="redis")
    assert {row.object for row in rows} == {"ConfigMap/shop/web", "Job/shop/fill"}


@pytest.mark.parametrize("indent", ["", "\t"])
@pytest.mark.parametrize("opening", ["LOG:  duration: 3000.1 ms  statement: ", "ERROR slow query: WITH x AS ("])
async def test_a_multi_line_statement_is_one_template(opening, indent):
    class Database(Outage):
        async def logs(self, namespace, pod, container, **options):
            lines = [opening, *(indent + line for line in SQL), "could not write: connection refused"]
            return "\n".join(f"{ago(age)[:-1]}.123456789Z {line}" for age in (20, 10) for line in lines)

    rows = await list_rows("summarise_logs", await open_scope(Database()))
    assert sorted((row.count, "FROM events" in row.text) for row in rows) == [(2, False), (2, True)]

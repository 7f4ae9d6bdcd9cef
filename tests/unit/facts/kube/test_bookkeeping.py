"""All that the operator writes for itself is known as its own, and nothing else."""

import pytest

from incident_commander._facts.kube.bookkeeping import is_own, is_store
from incident_commander._fixes.guards.stops import BREAKER_CONFIG_MAP
from incident_commander._fixes.guards.stored.attempts import ATTEMPTS_CONFIG_MAP
from incident_commander._fixes.journal.watched import store_names
from incident_commander._reporting.history import imported, records
from incident_commander._reporting.llm import ledger
from incident_commander.api.kinds import CONFIG_MAP, EVENT, SECRET
from incident_commander.api.role import Role

STORES = [ATTEMPTS_CONFIG_MAP, BREAKER_CONFIG_MAP, ledger.NAME, *imported.NAMES, *records.NAMES]


@pytest.mark.parametrize("name", [*STORES, *store_names(Role.DETECTION)])
def test_a_store_of_the_operator_is_its_own(name: str) -> None:
    assert is_store(CONFIG_MAP, name)
    assert not is_store(SECRET, name)


@pytest.mark.parametrize("name", ["language-models", "incident-commander-dashboard-costs", "settings"])
def test_settings_of_people_are_not(name: str) -> None:
    assert not is_store(CONFIG_MAP, name)


@pytest.mark.parametrize("told", [{"reportingComponent": "incident-commander"}, {"source": {"component": "kubelet"}}])
def test_an_event_is_its_own_when_it_reports_it(told: dict[str, object]) -> None:
    assert is_own(EVENT, {"metadata": {"name": "a"}, **told}) == ("reportingComponent" in told)

"""The scenarios ask for a retry after set-up timeouts, and never after a failed assertion."""

from unittest.mock import AsyncMock

import pytest

from e2e.harness import workbench
from e2e.harness.result import EXIT_SETUP_TIMEOUT, Result, exit_code
from e2e.harness.scenario import find
from e2e.harness.waiting import SetupTimeout, Teller, WaitTimeout

(SCENARIO,) = find(["bad-image"])


async def test_a_timeout_is_a_setup_timeout_only_before_the_fault(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(workbench, "READY_SECONDS", 0)
    api = AsyncMock()
    api.get.return_value = {"metadata": {"generation": 1}, "spec": {"replicas": 1}}
    bench = workbench.Workbench(SCENARIO, api, {"NAMESPACE": "shop"}, Teller())
    with pytest.raises(SetupTimeout):
        await bench.available("web")
    await bench.roll_out("web", image="missing")
    with pytest.raises(WaitTimeout):
        await bench.available("web")


def test_any_other_failure_prevents_the_retry() -> None:
    passed, failed, slow = Result(SCENARIO), Result(SCENARIO, "wrong"), Result(SCENARIO, "slow", setup_timed_out=True)
    assert exit_code([passed], suite_failed=False) == 0
    assert exit_code([passed, slow], suite_failed=False) == EXIT_SETUP_TIMEOUT
    assert exit_code([failed, slow], suite_failed=False) == 1
    assert exit_code([slow], suite_failed=True) == 1

"""Every question of these tests goes to a fake on loopback."""

import pytest

from tests.unit.adapters.destinations.conftest import nothing_leaves_this_machine

__all__ = ["nothing_leaves_this_machine"]


@pytest.fixture(autouse=True)
def no_sdk_backoff(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("botocore.retries.standard.ExponentialBackoff.delay_amount", lambda *_: 0.001)

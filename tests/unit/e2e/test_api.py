"""The scenarios read as kubectl does: what the API server has yet to read itself is asked for again."""

from pathlib import Path

import pytest

from e2e.harness.api import Api, ApiError, Json


@pytest.fixture
def answers() -> list[ApiError | Json]:
    """What the API server says, the first first."""
    return []


@pytest.fixture
def api(answers: list[ApiError | Json], monkeypatch: pytest.MonkeyPatch) -> Api:
    async def request(*_: object, **__: object) -> Json:
        answer = answers.pop(0)
        if isinstance(answer, ApiError):
            raise answer
        return answer

    api = Api(Path())
    monkeypatch.setattr(api, "_request", request)
    return api


async def test_a_list_that_comes_too_early_is_asked_for_again(api: Api, answers: list[ApiError | Json]) -> None:
    answers += [ApiError(429, "storage is (re)initializing"), {"items": [{"kind": "Runbook"}]}]
    assert await api.items("/runbooks") == [{"kind": "Runbook"}]


async def test_another_refusal_is_final(api: Api, answers: list[ApiError | Json]) -> None:
    answers += [ApiError(403, "forbidden"), {}]
    with pytest.raises(ApiError, match="forbidden"):
        await api.get("/runbooks")

"""The GitOps suite detects a fault that returns, however briefly."""

import pytest

from e2e.gitops.history import find_relapses


@pytest.mark.parametrize(
    ("later", "expected"),
    [([], []), (["good"], []), ([None], []), (["good", "bad", "good"], ["web"]), ([None, "bad"], ["web"])],
)
def test_only_a_return_to_the_faulty_version_is_a_relapse(later: list[object], expected: list[str]) -> None:
    assert find_relapses({"web": ["good", "bad"]}, {"web": ["good", "bad", *later]}) == expected

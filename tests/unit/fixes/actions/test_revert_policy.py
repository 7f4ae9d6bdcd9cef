"""The admission policy that is generated from the fields that a revert may restore."""

from collections.abc import Iterator, Mapping

import pytest

from generators import patch_policy
from incident_commander._fixes.actions.patch.table import ALLOWED_FIELDS, Rule
from incident_commander._fixes.actions.restore.diff import is_within
from incident_commander._fixes.actions.restore.table import EXECUTOR_KINDS, RULES
from incident_commander.api import kinds


def iter_paths(rule: Rule, path: str = "") -> Iterator[str]:
    if isinstance(rule, Mapping):
        for key, nested in rule.items():
            yield from iter_paths(nested, f"{path}/{key}")
    else:
        yield path


def test_the_policy_is_up_to_date():
    assert patch_policy.REVERT_PATH.read_text() == patch_policy.render_revert_policy(), "run make generate"


@pytest.mark.parametrize("name", sorted(EXECUTOR_KINDS))
def test_the_policy_matches_every_kind_that_the_executor_reverts(name):
    assert f"resources: [{kinds.find_kind_by_name(name).plural}]" in patch_policy.render_revert_policy()


@pytest.mark.parametrize("kind", ALLOWED_FIELDS, ids=lambda kind: kind.kind)
def test_the_policy_allows_every_field_of_a_proposed_patch(kind):
    assert [path for path in iter_paths(ALLOWED_FIELDS[kind]) if not is_within(path, *RULES[kind.kind].paths)] == []

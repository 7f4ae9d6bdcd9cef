"""The table of what tools can do: each entry can be shown."""

import re

import pytest

from incident_agents._diagnosis.custom_resources.tools import build_remedy_facts, get_resume_command, load_tool_entries
from incident_agents._diagnosis.remedy import Remedy
from tests.unit.agents.diagnosis.custom_resources.builders import resource

SHOWN = 256


@pytest.mark.parametrize("kind", load_tool_entries())
def test_each_entry_names_its_source_and_fits_where_it_is_shown(kind: str) -> None:
    entry = load_tool_entries()[kind]
    assert entry["source"].startswith("https://")
    obj = resource(f"x.{entry.get('group', 'example')}/v1", kind, "checkout-frontend")
    assert len(get_resume_command(obj)) < SHOWN
    for final in (True, False):
        assert len(build_remedy_facts(obj, "", final=final).get("remedy", "")) < SHOWN
    for one in entry.get("when", ()):
        re.compile(one["says"])
        values = dict.fromkeys(re.compile(one["says"]).groupindex, "x" * 20)
        names = {"name": "checkout-frontend", "namespace": "shop-production", "kind": kind}
        assert len(Remedy(one["do"], explanation=one.get("explanation", "")).format_map(values | names)) < SHOWN


def test_another_group_with_a_kind_of_that_name_is_another_kind() -> None:
    said = "Not enough disk space"
    ours = build_remedy_facts(resource("postgresql.cnpg.io/v1", "Cluster", "db"), said, final=False)
    assert "storage.size" in ours["remedy"]
    assert build_remedy_facts(resource("cluster.x-k8s.io/v1beta1", "Cluster", "db"), said, final=False) == {}


def test_who_is_refused_for_too_many_is_told_until_when_to_wait() -> None:
    said = "429: too many certificates (5) already issued, retry after 2026-12-04 21:37:31 UTC: see the docs"
    found = build_remedy_facts(resource("cert-manager.io/v1", "Certificate", "web"), said, final=False)
    assert "2026-12-04 21:37:31 UTC" in found["remedy"]
    assert "retrying" in found["avoid"]

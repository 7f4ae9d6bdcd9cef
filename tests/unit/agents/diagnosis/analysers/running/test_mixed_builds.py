"""Pods of one revision that run different builds of the same tag."""

import pytest

from incident_agents._diagnosis.analysers.running.mixed_builds import _IMMUTABLE_REFERENCE, find_mixed_builds
from incident_agents._diagnosis.case import Case
from tests.unit.agents.diagnosis.builders import NOW, crash_looping, merged
from tests.unit.agents.diagnosis.shop import shop


def builds(tag: str, *digests: str) -> list[str]:
    made = shop()
    for n, digest in enumerate(digests):
        one = merged(made.pods["web"], {"metadata": {"name": f"web-6d4b75cb6d-{n}", "uid": f"u-{n}"}})
        one["spec"]["containers"][0]["image"] = f"registry.example.com/web:{tag}"
        one["status"]["containerStatuses"][0]["imageID"] = f"registry.example.com/web@sha256:{digest}"
        made.pods[f"web-{n}"] = one
    del made.pods["web"]
    return [found.facts["remedy"] for found in find_mixed_builds(Case(made.evidence(), None, NOW))]


def test_a_tag_that_was_moved_between_their_starts_is_told() -> None:
    assert "by its digest" in builds("edge", "aaa", "aaa", "bbb")[0]


def test_one_build_or_a_whole_version_is_no_matter() -> None:
    assert builds("edge", "aaa", "aaa") == []
    assert builds("v1.4.2", "aaa", "bbb") == []


def test_where_only_those_of_one_build_fail_it_is_the_cause() -> None:
    made = shop()
    for n, digest in enumerate(("aaa", "bbb")):
        one = merged(made.pods["web"], {"metadata": {"name": f"web-6d4b75cb6d-{n}", "uid": f"u-{n}"}})
        one["spec"]["containers"][0]["image"] = "registry.example.com/web:edge"
        if digest == "bbb":
            one["status"]["containerStatuses"] = [crash_looping("web")]
        one["status"]["containerStatuses"][0]["imageID"] = f"registry.example.com/web@sha256:{digest}"
        made.pods[f"web-{n}"] = one
    del made.pods["web"]
    assert "2 different builds" in made.diagnose().hypotheses[0].summary


@pytest.mark.parametrize("tag", ["18.0-20250819", "2026.01.31", "main-3f9a1c27"])
def test_a_date_or_a_commit_is_no_tag_that_moves(tag: str) -> None:
    assert _IMMUTABLE_REFERENCE.search(f"registry.example.com/web:{tag}")


def test_even_a_whole_version_was_built_twice_where_the_pods_of_one_build_fail_and_the_others_serve() -> None:
    made = shop()
    for n, digest in enumerate(("aaa", "bbb", "bbb")):
        one = merged(made.pods["web"], {"metadata": {"name": f"web-6d4b75cb6d-{n}", "uid": f"u-{n}"}})
        one["spec"]["containers"][0]["image"] = "registry.example.com/web:v1.4.2"
        if digest == "bbb":
            one["status"]["containerStatuses"] = [crash_looping("web")]
        one["status"]["containerStatuses"][0]["imageID"] = f"registry.example.com/web@sha256:{digest}"
        made.pods[f"web-{n}"] = one
    del made.pods["web"]
    assert "2 different builds" in made.diagnose().hypotheses[0].summary

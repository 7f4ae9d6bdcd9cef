"""Targets and durations, which several commands parse."""

import pytest

from incident_commander._cli.work.failure import CommandError
from incident_commander._cli.work.span import parse_duration_option
from incident_commander._cli.work.targets import parse_target


@pytest.mark.parametrize("kind", ["deployment.apps", "deployments.apps", "Deployment.v1.apps", "deploy.apps"])
def test_a_kind_can_have_its_group_and_version(kind):
    assert parse_target(f"{kind}/web.v2", "") == parse_target("deployment/web.v2", "")


@pytest.mark.parametrize("kind", ["deployment.batch", "service.serving.knative.dev", "pod.yaml"])
def test_a_kind_of_another_group_is_refused(kind):
    with pytest.raises(CommandError, match="not a supported"):
        parse_target(f"{kind}/web", "")


@pytest.mark.parametrize("target", ["web", "deplyment/web", "xyz/web"])
def test_advice_has_one_example(target):
    with pytest.raises(CommandError) as caught:
        parse_target(target, "")
    assert caught.value.advice.count("deployment/web") == 1


def test_an_invalid_duration_is_quoted_with_its_option():
    with pytest.raises(CommandError, match="--since: '2 weeks' is not a duration"):
        parse_duration_option("2 weeks", "--since", "")

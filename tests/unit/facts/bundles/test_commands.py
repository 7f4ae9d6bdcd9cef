"""Commands above what they printed."""

import pytest

from incident_commander._facts.bundles.pasted.commands import parse_command
from incident_commander._facts.bundles.pasted.paste import build_bundle
from tests.unit.facts.bundles.pastes import NOW


@pytest.mark.parametrize(
    "typed",
    [
        "➜  ~ kubectl get po -n shop",
        "➜  web git:(main) ✗ kubectl get po -n shop",
        "$ watch -n 2 kubectl get po -n shop",
        "me@host:~$ sudo microk8s.kubectl get po -n shop",
    ],
)
def test_prompts_and_what_stands_before_a_command_are_left_out(typed: str) -> None:
    command = parse_command(typed)
    assert command is not None
    assert (command.verb, command.kind, command.namespace) == ("get", "po", "shop")


@pytest.mark.parametrize(
    ("line", "asked"),
    [
        ("$ flux get sources git apps", ("get", "gitrepositories", "apps", "")),
        ("➜  fleet git:(main) flux get hr -n shop", ("get", "hr", "", "shop")),
        ("flux get hr -n shop", ("get", "hr", "", "shop")),
        ("me@host:~$ argocd app get shop", ("describe", "applications.argoproj.io", "shop", "")),
        ("$ helm history web -n shop", ("get", "releases.helm.sh", "web", "shop")),
    ],
)
def test_other_tools_are_asked_for_objects_too(line: str, asked: tuple[str, str, str, str]) -> None:
    command = parse_command(line)
    assert command is not None
    assert (command.verb, command.kind, command.name, command.namespace) == asked


def test_what_a_tool_was_refused_is_kept() -> None:
    text = '$ helm upgrade web .\nError: UPGRADE FAILED: "web" has no deployed releases\n'
    assert any("UPGRADE FAILED" in note for note in build_bundle([("x", text.encode())], NOW).notes().values())

"""kubectl's spellings of options."""

import shlex

import pytest
from typer.main import get_command

from incident_commander._cli.apps import full_app
from incident_commander._cli.flags import normalize_arguments


@pytest.fixture(scope="module")
def root():
    return get_command(full_app())


def iter_short_options(command, names=()):
    for name, child in getattr(command, "commands", {}).items():
        yield from iter_short_options(child, (*names, name))
    if not hasattr(command, "commands"):
        yield from ((names, o, p.is_flag) for p in command.params for o in p.opts if len(o) == 2 and o[0] == "-")


def test_every_short_option_takes_an_attached_value(root):
    options = list(iter_short_options(root))
    assert len(options) > 50
    for names, option, is_flag in options:
        for attached in ("=true",) if is_flag else ("=a=b", "a=b"):
            assert normalize_arguments(root, [*names, option + attached]) == [*names, option, *["a=b"] * (not is_flag)]


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        ("propose -yRn=shop -f -", "propose -y -R -n shop -f -"),
        ("propose --reason -n=x -p =a -- -n=x", "propose --reason -n=x -p =a -- -n=x"),
        ("propose --dry-run=server --wait=false --reason=", "propose --dry-run --no-wait --reason ''"),
        ("propose -y --yes=false --dry-run=none", "propose"),
        ("propose --yes=maybe", "propose --yes=maybe"),
        ("-n shop --context=prod list -A=false", "list -n shop --context prod"),
        ("--version", "--version"),
    ],
)
def test_arguments_are_rewritten(root, given, expected):
    assert normalize_arguments(root, shlex.split(given)) == shlex.split(expected)

"""The actions reference: targets, parameters, permissions and refusal reasons."""

import sys
from collections.abc import Iterable, Iterator

import yaml

from generators.reference import ROOT
from generators.reference.markdown import prose
from generators.reference.refusals import Refused, refusals
from incident_commander._fixes.actions import fields, steps, withheld, withholding
from incident_commander._fixes.actions.action import Action
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander.api.kinds import ALL

_PACKAGE = "incident_commander._fixes.actions"
_SHARED = frozenset({steps.__name__, fields.__name__, withheld.__name__, withholding.__name__})
"""Modules whose refusals apply to every action."""
_PERMISSIONS_FILE = ROOT / "charts" / "incident-commander" / "files" / "actions.yaml"
_HEAD = """\
# Actions

<!-- Made by `make generate` from operator/incident_commander/_fixes/actions; change that. -->

An action is one kind of change that the operator can make. Use this page to decide which actions to allow, or to
write a Runbook step. An action runs only if the chart value `actions` enables it, a
[RemediationPolicy](../policies.md) (the *policy*) lists it in `spec.actions`, and a [Runbook](../runbooks.md) uses it.

- Parameters in **bold** are required, as is at least one of those in *italics*.
- *Required permissions* are the RBAC permissions of the executor, the component that applies changes.
- An *undo* restores the previous values, unless stated otherwise.
- *Risk* is shown in the plan. It ranges from Low (local and reversible) to High (disruptive or irreversible).

The [glossary](glossary.md) defines plan, target and change journal.

| action | acts on | parameters |
|---|---|---|
"""
_REFUSED = """
## Common refusal reasons

An action is refused if it is unsafe or impossible for the target, and then changes nothing. The Incident shows the
reason and a message; below, … replaces names and numbers. These reasons come from checks that the actions share.

"""


def page() -> str:
    """Render the page."""
    actions, permissions = list(CATALOGUE.values()), yaml.safe_load(_PERMISSIONS_FILE.read_text())
    by_action = {action.name: refusals(_list_functions(action), _PACKAGE) for action in actions}
    shared = {
        refused.reason: refused for reasons in by_action.values() for refused in reasons if refused.module in _SHARED
    }
    parts = [
        _HEAD,
        *(f"| [{a.name}](#{a.name.lower()}) | {_format_kinds(a)} | {_format_parameters(a)} |\n" for a in actions),
    ]
    parts += [_REFUSED, *_format_refusals(shared.values())]
    for action in actions:
        parts.append(f"\n## {action.name}\n\n{_describe_action(action)}\n\n{prose(type(action).__doc__)}\n\n")
        needed = _format_permissions(permissions[action.name]) if action.kinds else "get and patch the listed resources"
        parts.append(f"Required permissions: {needed}.\n")
        specific = [refused for refused in by_action[action.name] if refused.module not in _SHARED]
        parts += ["\nRefusal reasons:\n\n", *_format_refusals(specific)] if specific else []
    return "".join(parts)


def _list_functions(action: Action) -> Iterator[object]:
    """Yield the action's ``step`` method and the other definitions in its module."""
    yield type(action).step
    file = type(action).__module__
    yield from (value for value in vars(sys.modules[file]).values() if getattr(value, "__module__", "") == file)


def _describe_action(action: Action) -> str:
    """Return the docstring of the action's module, without the action's name."""
    text = prose(sys.modules[type(action).__module__].__doc__).removeprefix(f"{action.name}: ")
    return text[0].upper() + text[1:]


def _format_kinds(action: Action) -> str:
    if not action.kinds:
        return "custom resources"
    return "any kind" if action.kinds == {kind.kind for kind in ALL} else ", ".join(sorted(action.kinds))


def _format_parameters(action: Action) -> str:
    takes = action.takes
    names = {
        name: " or ".join(f"`{each}`" for each in (name, takes.relative.get(name)) if each) for name in takes.known
    }
    required = [*(f"**{names[name]}**" for name in takes.needed), *(f"*{names[name]}*" for name in takes.at_least_one)]
    return ", ".join([*required, *(f"`{name}`" for name in takes.optional)]) or "no parameters"


def _format_permissions(rules: Iterable[dict[str, list[str]]]) -> str:
    return "; ".join(f"{' and '.join(r['verbs'])} {', '.join(r['resources'])}" for r in rules) or "none"


def _format_refusals(reasons: Iterable[Refused]) -> Iterator[str]:
    return (f"- `{refused.reason}`: {refused.message}\n" for refused in reasons)

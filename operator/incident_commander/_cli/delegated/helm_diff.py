"""Show what a Helm rollback writes."""

import sys
from collections.abc import Iterator, Sequence

from rich.text import Text

from incident_commander._cli.render.text import styled
from incident_commander._cli.revert.preview import render_diff
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.content import get_content
from incident_commander._facts.redaction.markers import redact_content
from incident_commander._fixes.helm.objects import Effect, ReleaseObject
from incident_commander._fixes.helm.refusals import HookRun
from incident_commander.api import kinds


def render_rollback(objects: Sequence[ReleaseObject], hooks: Sequence[HookRun]) -> Iterator[Text]:
    """Yield the difference of each object, and the hooks that run. A Secret shows only the names of its keys."""
    for obj in (obj for obj in objects if obj.effect is not Effect.NONE):
        yield styled("")
        yield styled(f"{obj.effect} {obj}", "bold")
        yield from _render_object(obj, obj.live, obj.result)
    yield styled("")
    if relabelled := [str(obj) for obj in objects if obj.effect is Effect.NONE and obj.changes]:
        yield styled(f"Only the chart's version labels change on {', '.join(relabelled)}.", "", sys.maxsize)
    for hook, obj in hooks:
        yield styled(f"Run the {' and '.join(hook.rollback_events)} hook {obj}.", "bold")
        yield from _render_object(obj, None, hook.manifest)
    if not hooks:
        yield styled("No hooks run, so nothing reverses the work of the upgrade's hooks.")


def _render_object(obj: ReleaseObject, before: Object | None, after: Object | None) -> Iterator[Text]:
    kind, sides = obj.address.kind, (before, after)
    if kind == kinds.SECRET:
        yield from (styled(f"  {line}") for line in _describe_keys(obj, before, after))
        for name in obj.changes if obj.effect is Effect.PATCH else ():
            yield from () if name.startswith("data") else [styled(f"  changes {name}")]
        return
    old, new = (side and redact_content(kind, get_content(kind, side)) for side in sides)
    yield from render_diff(old, new)
    shown = obj.compare(old, new)
    for name in obj.changes if obj.effect is Effect.PATCH else ():
        if name in obj.edited:
            yield styled(f"  resets {name}, which was edited after the upgrade", "yellow", sys.maxsize)
        elif name not in shown:
            yield styled(f"  changes {name}, whose value is not shown", "yellow", sys.maxsize)


def _describe_keys(obj: ReleaseObject, before: Object | None, after: Object | None) -> Iterator[str]:
    old, new = ({**fields.mapping(side, "data"), **fields.mapping(side, "stringData")} for side in (before, after))
    for key in sorted(key for key in old | new if old.get(key) != new.get(key)):
        if f"data.{key}" in obj.edited:
            yield f"resets key {key}, which was edited after the upgrade"
        else:
            yield f"{'adds' if key not in old else 'changes' if key in new else 'removes'} key {key}"

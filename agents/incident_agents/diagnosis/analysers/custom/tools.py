"""What the tool behind a custom resource can do about its troubles: ``tools.toml``."""

from __future__ import annotations

import re
import tomllib
from collections.abc import Iterable, Mapping
from functools import cache
from pathlib import Path
from typing import Any

from incident_agents.diagnosis.finding import LONGEST
from incident_agents.diagnosis.remedy import Remedy
from incident_agents.diagnosis.symptoms.known_errors import advice_about
from incident_commander.evidence import fields
from incident_commander.ports import Object

_FILE = Path(__file__).with_name("tools.toml")
_ANY = "*"


@cache
def known() -> Mapping[str, dict[str, Any]]:
    """The entries of the file, by kind."""
    return tomllib.loads(_FILE.read_text(encoding="utf-8"))


def typed(kind: str) -> Object:
    """A kind of the file with its group; versions are not compared."""
    written = next(name for name in known() if name.partition(".")[0] == kind)
    return {"apiVersion": f"{known()[written].get('group') or written.partition('.')[2]}/v1", "kind": kind}


def remedy(obj: Object, said: str, *, final: bool, whole: str = "") -> dict[str, str]:
    """What to do about what it says, as the facts ``remedy`` and ``avoid``; empty where its tool knows nothing.

    ``final``: the controller has given up, so that nothing comes of waiting. ``whole``: the same words with those that
    each layer has put before them.
    """
    own = _of(obj)
    if found := _told(own, obj, said, whole):
        return found
    if "again" in own:
        words = (
            "Mend what its message says, then have it tried again" if not final else "It does not try again by itself"
        )
        return {"remedy": _filled(f"{words}: {own['again']}", obj)}
    return {"remedy": _filled(f"See why: {own['look']}", obj)} if "look" in own else {}


def advice(entry: str, obj: Object, said: str) -> dict[str, str]:
    """The same of an object that is no custom resource, by the name of its entry."""
    return _told(known().get(entry, {}), obj, said)


def refused_by_cloud(obj: Object, said: str) -> dict[str, str]:
    """The same where a driver or a controller says that its cloud does not let it work; empty for all else."""
    return _first(known()["Cloud"]["when"], obj, said)


def _told(own: Mapping[str, Any], obj: Object, said: str, whole: str = "") -> dict[str, str]:
    return (
        _first(own.get("when", ()), obj, said)
        or _by_product(own, obj, f"{said} {whole}")
        or _first(known()[_ANY]["when"], obj, said)
    )


_LIMITED = re.compile(r"rate.?limit|retry after|too many|quota", re.IGNORECASE)
"""Who is told so and asks again at once makes it worse."""


def _by_product(own: Mapping[str, Any], obj: Object, said: str) -> dict[str, str]:
    """What helps against words that a product is known by, and how its controller is told to try again."""
    found = {fact: _named(text, obj) for fact, text in advice_about(said).items()}
    again = _filled(own["again"], obj) if found and "again" in own and not _LIMITED.search(said) else ""
    then = f"{found['remedy'].rstrip('.')}. Then: {again}" if again else ""
    return {**found, "remedy": Remedy.of(found["remedy"]).with_text(then)} if 0 < len(then) <= LONGEST else found


def _named(advice: str, obj: Object) -> str:
    """A command about one of its kind is about this one, where there is room for its name."""
    kind = fields.text(obj, "kind").lower()
    named = advice.replace(f" {kind} NAME", f" {kind} {fields.name(obj)} -n {fields.namespace(obj)}")
    return named if len(named) <= LONGEST else advice


def _first(entries: Iterable[Mapping[str, Any]], obj: Object, said: str) -> dict[str, str]:
    for one in entries:
        if (match := re.search(one["says"], said, re.IGNORECASE)) is not None:
            typed = {key: one[key] for key in Remedy.__slots__ if key in one}
            found = {"remedy": Remedy(one["do"], **typed), "avoid": one.get("avoid", "")}
            return {fact: _filled(text, obj, match.groupdict()) for fact, text in found.items() if text}
    return {}


def resumption(obj: Object) -> str:
    """The command that ends a pause, where its tool has one."""
    return _filled(_of(obj).get("resume", ""), obj)


def _of(obj: Object) -> dict[str, Any]:
    kind, group = fields.text(obj, "kind"), fields.text(obj, "apiVersion").partition("/")[0]
    found = known().get(f"{kind}.{group}") or known().get(kind, {})
    return found if group.endswith(found.get("group", "")) else {}


def _place(obj: Object) -> str:
    """The namespace in which it applies things: Argo CD's destination, Flux's target, else its own."""
    keys = (("destination", "namespace"), ("targetNamespace",))
    return next((place for key in keys if (place := fields.text(obj, "spec", *key))), fields.namespace(obj))


def _filled(text: str, obj: Object, more: Mapping[str, str | None] | None = None) -> str:
    values = {"name": fields.name(obj), "namespace": fields.namespace(obj), "kind": fields.text(obj, "kind")}
    values["place"] = _place(obj)
    return text.format_map(values | {key: value or values.get(key, "") for key, value in (more or {}).items()})

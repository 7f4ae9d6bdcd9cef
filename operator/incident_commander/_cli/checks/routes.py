"""Analyse how the gateway's route affects other receivers in Alertmanager's routing tree.

Once a child route matches, the parent's receiver no longer gets the alert, even with `continue`. Only later siblings
are evaluated (Alertmanager, dispatch/route.go).
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

_Route = Mapping[str, Any]
_META_ALERTS = ("Watchdog", "InfoInhibitor", "DeadMansSwitch")


@dataclass(frozen=True, slots=True)
class RoutePosition:
    """A route with its parent's receiver (empty at the root) and its later siblings."""

    route: _Route
    parent_receiver: str
    after: Sequence[_Route]
    before: Sequence[tuple[_Route, str]] = ()
    """The routes evaluated earlier at this level or above, each with its receiver."""


def find_routes_to(receivers: Collection[str], top: _Route) -> list[RoutePosition]:
    """Return the routes to any of the receivers, in evaluation order."""
    return [
        placed for placed in _walk_routes(RoutePosition(top, "", ()), "") if placed.route.get("receiver") in receivers
    ]


def find_bypassed_receiver(position: RoutePosition) -> str:
    """Return the parent's receiver if this route diverts alerts from it, or an empty string."""
    if not position.parent_receiver or any(
        _collect_matchers(route) <= _collect_matchers(position.route) for route in position.after
    ):
        return ""
    return position.parent_receiver


def find_intercepting_receiver(position: RoutePosition, receivers: Collection[str]) -> str:
    """Return the first receiver in ``receivers`` that intercepts alerts before this route, or an empty string.

    Routes for meta-alerts such as Watchdog are ignored.
    """
    for route, receiver in position.before:
        signals = any(
            signal in matcher and "!" not in matcher for matcher in _collect_matchers(route) for signal in _META_ALERTS
        )
        if receiver in receivers and not route.get("continue") and not signals:
            return receiver
    return ""


def _walk_routes(position: RoutePosition, parent_receiver: str) -> Iterator[RoutePosition]:
    yield position
    receiver = str(position.route.get("receiver") or parent_receiver)
    children = position.route.get("routes") or []
    for number, child in enumerate(children, 1):
        before = [
            *position.before,
            *((sibling, str(sibling.get("receiver") or receiver)) for sibling in children[: number - 1]),
        ]
        yield from _walk_routes(RoutePosition(child, receiver, children[number:], before), receiver)


def _collect_matchers(route: _Route) -> frozenset[str]:
    """Return a route's matchers, including the deprecated ``match`` and ``match_re``."""
    old = {
        f"{name}{sign}{value}"
        for key, sign in (("match", "="), ("match_re", "=~"))
        for name, value in _pairs(route, key)
    }
    return frozenset(old | {str(matcher) for matcher in route.get("matchers") or []})


def _pairs(route: _Route, key: str) -> Collection[tuple[str, Any]]:
    return (route.get(key) or {}).items()

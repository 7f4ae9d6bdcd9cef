"""Checks that real exporters expose every series and label that the chart's alerts use.

An alert on a nonexistent metric, label or label value never fires, and rule unit tests cannot detect that.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path

import aiohttp
import yaml

from e2e.harness.api import Json
from e2e.harness.manifests import ROOT

RULES = ROOT / "charts" / "incident-commander" / "rules" / "workloads.yaml"
REASONS = ROOT / "e2e" / "silent-selectors.yaml"
_TIMEOUT = aiohttp.ClientTimeout(total=30)
_LOOK_BACK = "1h"
"""Longer than any run, because failure series disappear after remediation."""


@dataclass(frozen=True, order=True)
class Selector:
    """A metric, its matchers, and the labels that the expression groups or joins it by."""

    metric: str
    matchers: tuple[str, ...]
    labels: tuple[str, ...]

    def __str__(self) -> str:
        return self.metric + (f"{{{','.join(self.matchers)}}}" if self.matchers else "")

    @property
    def promql(self) -> str:
        """The selector, additionally requiring a value for each label."""
        present = [f'{label}!=""' for label in self.labels]
        return f"{self.metric}{{{','.join([*self.matchers, *present])}}}"


@dataclass(frozen=True)
class Silent:
    """A selector that has no series, and the alerts that need it. ``why`` is empty where no reason is listed."""

    selector: Selector
    alerts: tuple[str, ...]
    found: str
    why: str

    def __str__(self) -> str:
        return f"{', '.join(self.alerts)}: {self.found} for {self.selector.promql}"


async def silent(prometheus: str) -> list[Silent]:
    """Return the chart's selectors for which Prometheus has no series, in order."""
    reasons = listed()
    async with aiohttp.ClientSession(timeout=_TIMEOUT) as session:
        needing: dict[Selector, list[str]] = {}
        for alert, expr in expressions().items():
            tree = await _ask(session, prometheus, "parse_query", query=expr)
            for selector in selectors(tree):
                needing.setdefault(selector, []).append(alert)
        found = []
        for selector, alerts in sorted(needing.items()):
            if said := await _missing(session, prometheus, selector):
                why = next((text for pattern, text in reasons.items() if fnmatchcase(str(selector), pattern)), "")
                found.append(Silent(selector, tuple(alerts), said, why))
        return found


def expressions(path: Path = RULES) -> dict[str, str]:
    """Return each alert's expression."""
    groups = yaml.safe_load(path.read_text())["groups"]
    return {rule["alert"]: rule["expr"] for group in groups for rule in group["rules"]}


def listed(path: Path = REASONS) -> Mapping[str, str]:
    """Load the exemptions as an ordered mapping from selector pattern to reason."""
    found = yaml.safe_load(path.read_text())
    return {pattern: entry["why"] for entry in found for pattern in entry["selectors"]}


def selectors(tree: Json, labels: frozenset[str] = frozenset()) -> Iterator[Selector]:
    """Yield the selectors under a PromQL syntax node. ``labels`` are the labels that its ancestors require."""
    kind = tree["type"]
    if kind in ("vectorSelector", "matrixSelector"):
        matchers = [m for m in tree["matchers"] if m["name"] != "__name__"]
        written = tuple(f'{m["name"]}{m["type"]}"{m["value"]}"' for m in matchers)
        yield Selector(tree["name"], written, tuple(sorted(labels - {m["name"] for m in matchers})))
    elif kind == "aggregation":
        grouping = frozenset() if tree["without"] else frozenset(tree["grouping"])
        # Only the grouping labels survive an aggregation.
        yield from selectors(tree["expr"], grouping)
    elif kind == "binaryExpr":
        matching = tree.get("matching") or {}
        joined = frozenset(matching["labels"]) if matching.get("on") else frozenset()
        yield from selectors(tree["lhs"], labels | joined)
        # `and` and `unless` return series from their left side.
        yield from selectors(tree["rhs"], joined if tree["op"] in ("and", "unless") else labels | joined)
    elif kind == "call":
        args = tree["args"]
        made: frozenset[str] = frozenset()
        if tree["func"]["name"] in ("label_replace", "label_join"):
            made = frozenset({args[1]["val"]})
        for arg in args:
            yield from selectors(arg, labels - made)
    elif kind in ("parenExpr", "unaryExpr", "subquery"):
        yield from selectors(tree["expr"], labels)
    elif kind not in ("numberLiteral", "stringLiteral"):
        raise ValueError(f"unsupported node type {kind} in an alert expression; add it to selectors()")


async def _missing(session: aiohttp.ClientSession, prometheus: str, selector: Selector) -> str:
    """Report whether the metric, series or labels are missing, or return an empty string."""
    asked = {
        "no such metric": selector.metric,
        "no such series": str(selector),
        "no such labels": selector.promql,
    }
    for said, promql in asked.items():
        if not await _ask(session, prometheus, "query", query=f"count(last_over_time({promql}[{_LOOK_BACK}]))"):
            return said
    return ""


async def _ask(session: aiohttp.ClientSession, prometheus: str, what: str, **form: str) -> Json:
    async with session.post(f"{prometheus}/api/v1/{what}", data=form) as answer:
        found: Json = await answer.json()
    if found.get("status") != "success":
        raise ValueError(f"{form}: {found.get('error')}")
    data: Json = found["data"]
    return data if what == "parse_query" else data["result"]


def report(found: Sequence[Silent], alerts: int) -> str:
    """Format a summary, the unexplained selectors, then the exempt ones."""
    wrong = [silent for silent in found if not silent.why]
    whole = alerts - len({alert for silent in found for alert in silent.alerts})
    seen = f"rules: every series of {whole} of {alerts} alerts was seen"
    lines = [f"{seen}; {len(wrong)} selectors have no series and no exemption"]
    lines += [f"  {silent}" for silent in wrong]
    lines += [f"  {silent}\n    {silent.why}" for silent in found if silent.why]
    return "\n".join(lines)

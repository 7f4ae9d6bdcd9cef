"""Static extraction of refusal reasons and messages from a function and its callees."""

import ast
import inspect
import re
import textwrap
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from datetime import timedelta
from types import FunctionType, ModuleType
from typing import Any

_REFUSAL_CALLS = frozenset({"Refusal", "deny"})


@dataclass(frozen=True, slots=True)
class Refused:
    """A refusal found in source code.

    ``message`` has ellipses for runtime values; ``passes`` marks it as temporary.
    """

    reason: str
    message: str
    module: str
    passes: bool


def refusals(functions: Iterable[object], package: str) -> list[Refused]:
    """Return each distinct refusal reason in source order, following calls only within ``package``."""
    seen: set[object] = set()
    collected = [refused for function in functions for refused in _find_refusals(function, package, seen)]
    return list({refused.reason: refused for refused in reversed(collected)}.values())[::-1]


def _find_refusals(function: object, package: str, seen: set[object]) -> Iterator[Refused]:
    if not isinstance(function, FunctionType) or not function.__module__.startswith(package) or function in seen:
        return
    seen.add(function)
    names = inspect.unwrap(function).__globals__
    for node in _walk_in_order(ast.parse(textwrap.dedent(inspect.getsource(function)))):
        if not isinstance(node, ast.Call):
            continue
        if isinstance(node.func, ast.Name) and node.func.id in _REFUSAL_CALLS:
            reason, message, *_ = node.args
            passes = any(keyword.arg == "retry_at" for keyword in node.keywords)
            # A reason forwarded from another package's exception is documented where it is raised.
            if not (isinstance(reason, ast.Attribute) and reason.attr == "reason"):
                yield Refused(
                    str(_resolve_value(reason, names)), _render_message(message, names), function.__module__, passes
                )
        else:
            yield from _find_refusals(_resolve_value(node.func, names), package, seen)


def _walk_in_order(node: ast.AST) -> Iterator[ast.AST]:
    yield node
    for child in ast.iter_child_nodes(node):
        yield from _walk_in_order(child)


def _resolve_value(node: ast.expr, names: Mapping[str, Any]) -> Any:
    """Resolve a constant, global name or module attribute. Return None for any other expression."""
    if isinstance(node, ast.Constant):
        return node.value
    if isinstance(node, ast.Name):
        return names.get(node.id)
    if isinstance(node, ast.Attribute):
        above = _resolve_value(node.value, names)
        return getattr(above, node.attr, None) if isinstance(above, (ModuleType, type)) else None
    return None


def _render_message(node: ast.expr, names: Mapping[str, Any]) -> str:
    if isinstance(node, ast.JoinedStr):
        return re.sub("…+", "…", "".join(_render_message(part, names) for part in node.values))
    if isinstance(node, ast.FormattedValue):
        node = node.value
    value = _resolve_value(node, names)
    return str(value) if isinstance(value, (str, int, timedelta)) and value != "" else "…"

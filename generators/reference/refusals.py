"""Which reasons a function may refuse with, and what it then says: read from its source and that of what it calls."""

from __future__ import annotations

import ast
import inspect
import re
import textwrap
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from datetime import timedelta
from types import FunctionType, ModuleType
from typing import Any

_SAYS_NO = frozenset({"Refusal", "deny"})


@dataclass(frozen=True, slots=True)
class Refused:
    """``message`` has an ellipsis for what is only known when it happens. ``passes``: time alone may take it away."""

    reason: str
    message: str
    module: str
    passes: bool


def refusals(functions: Iterable[object], package: str) -> list[Refused]:
    """Each reason once, in the order in which the code comes to it. Only functions of ``package`` are followed."""
    seen: set[object] = set()
    found = [refused for function in functions for refused in _follow(function, package, seen)]
    return list({refused.reason: refused for refused in reversed(found)}.values())[::-1]


def _follow(function: object, package: str, seen: set[object]) -> Iterator[Refused]:
    if not isinstance(function, FunctionType) or not function.__module__.startswith(package) or function in seen:
        return
    seen.add(function)
    names = function.__globals__
    for node in _in_order(ast.parse(textwrap.dedent(inspect.getsource(function)))):
        if not isinstance(node, ast.Call):
            continue
        if isinstance(node.func, ast.Name) and node.func.id in _SAYS_NO:
            reason, message, *_ = node.args
            passes = any(keyword.arg == "retry_at" for keyword in node.keywords)
            # A reason forwarded from another package's exception is documented where it is raised.
            if not (isinstance(reason, ast.Attribute) and reason.attr == "reason"):
                yield Refused(str(_value(reason, names)), _text(message, names), function.__module__, passes)
        else:
            yield from _follow(_value(node.func, names), package, seen)


def _in_order(node: ast.AST) -> Iterator[ast.AST]:
    yield node
    for child in ast.iter_child_nodes(node):
        yield from _in_order(child)


def _value(node: ast.expr, names: Mapping[str, Any]) -> Any:
    """What a constant, a global name or an attribute of a module stands for; None for anything else."""
    if isinstance(node, ast.Constant):
        return node.value
    if isinstance(node, ast.Name):
        return names.get(node.id)
    if isinstance(node, ast.Attribute):
        above = _value(node.value, names)
        return getattr(above, node.attr, None) if isinstance(above, (ModuleType, type)) else None
    return None


def _text(node: ast.expr, names: Mapping[str, Any]) -> str:
    if isinstance(node, ast.JoinedStr):
        return re.sub("…+", "…", "".join(_text(part, names) for part in node.values))
    if isinstance(node, ast.FormattedValue):
        node = node.value
    value = _value(node, names)
    return str(value) if isinstance(value, (str, int, timedelta)) and value != "" else "…"

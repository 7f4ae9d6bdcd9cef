"""A parser for the PromQL that rules commonly use. Unsupported syntax raises an error."""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from functools import lru_cache
from typing import NamedTuple

import re2

from incident_commander._facts.promql.tokens import tokenize
from incident_commander.api.duration import parse_duration


class PromQLError(ValueError):
    """The expression is invalid or uses a feature that is not supported."""


class Matcher(NamedTuple):
    """``label OPERATOR "value"``."""

    label: str
    operator: str
    value: str

    def matches(self, labels: Mapping[str, str]) -> bool:
        """Return True if the labels match. An absent label is treated as an empty string."""
        actual = labels.get(self.label, "")
        if self.operator in ("=", "!="):
            return (actual == self.value) == (self.operator == "=")
        return _matches_pattern(self.value, actual) == (self.operator == "=~")


@lru_cache(maxsize=4096)
def _matches_pattern(pattern: str, text: str) -> bool:
    """Match with RE2, as Prometheus does. A pattern can come from a user."""
    options = re2.Options()
    options.log_errors = False
    try:
        return re2.fullmatch(pattern, text, options) is not None
    except re2.error as error:
        raise PromQLError(f"{pattern!r} is not a regular expression") from error


@dataclass(frozen=True, slots=True)
class Number:
    """A numeric literal."""

    value: float


@dataclass(frozen=True, slots=True)
class Text:
    """A string literal."""

    value: str


@dataclass(frozen=True, slots=True)
class Selector:
    """An instant selector, or a range selector when ``range_seconds`` is set."""

    matchers: tuple[Matcher, ...]
    range_seconds: float | None = None
    offset_seconds: float = 0.0


@dataclass(frozen=True, slots=True)
class Subquery:
    """``expression[range:step]``."""

    expression: Node
    range_seconds: float
    step_seconds: float


@dataclass(frozen=True, slots=True)
class Call:
    """A function call."""

    function: str
    arguments: tuple[Node, ...]


@dataclass(frozen=True, slots=True)
class Aggregate:
    """``operator by|without (labels) (expression)``."""

    operator: str
    expression: Node
    labels: tuple[str, ...]
    without: bool
    parameter: Node | None = None


@dataclass(frozen=True, slots=True)
class Matching:
    """Vector matching: ``on|ignoring (labels) group_left|group_right (include)``. By default all labels must match."""

    labels: tuple[str, ...] = ()
    on: bool = False
    group: str = ""
    include: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Binary:
    """``left OPERATOR right``."""

    operator: str
    left: Node
    right: Node
    bool_: bool = False
    matching: Matching = Matching()


Node = Number | Text | Selector | Subquery | Call | Aggregate | Binary

AGGREGATES = frozenset({"sum", "min", "max", "avg", "count", "group", "quantile", "topk", "bottomk"})
_WITH_PARAMETER = frozenset({"quantile", "topk", "bottomk"})
_PRECEDENCE = {"or": 1, "and": 2, "unless": 2, "==": 3, "!=": 3, "<": 3, "<=": 3, ">": 3, ">=": 3}
_PRECEDENCE |= {"+": 4, "-": 4, "*": 5, "/": 5, "%": 5, "^": 6}
_QUOTES = ('"', "'", "`")
_ESCAPES = {"n": "\n", "r": "\r", "t": "\t", "\\": "\\", '"': '"', "'": "'"}


def parse(text: str) -> Node:
    """Parse an expression into a syntax tree. Raises ``PromQLError``."""
    parser = _Parser(_tokenize(text), text)
    tree = parser.expression(0)
    if parser.peek():
        raise PromQLError(f"unexpected {parser.peek()!r} in {text!r}")
    return tree


def _tokenize(text: str) -> list[str]:
    tokens = []
    for token in tokenize(text):
        if token.kind == "invalid" or token.text == "@":
            raise PromQLError(f"unexpected {text[token.start : token.start + 20]!r} at {token.start} in {text!r}")
        tokens.append(token.text)
    return tokens


class _Parser:
    def __init__(self, tokens: list[str], text: str) -> None:
        self._tokens = tokens
        self._text = text
        self._position = 0

    def peek(self, ahead: int = 0) -> str:
        position = self._position + ahead
        return self._tokens[position] if position < len(self._tokens) else ""

    def take(self, expected: str = "") -> str:
        """Consume and return the next token. Raises ``PromQLError`` if there is none or it is not ``expected``."""
        token = self.peek()
        if not token or (expected and token != expected):
            raise PromQLError(f"expected {expected or 'more'!r}, found {token or 'the end'!r} in {self._text!r}")
        self._position += 1
        return token

    def expression(self, lowest: int) -> Node:
        """Parse an expression, stopping at an operator with precedence below ``lowest``."""
        left = self._parse_unary()
        while True:
            operator = self.peek().lower()
            precedence = _PRECEDENCE.get(operator)
            if precedence is None or precedence < lowest:
                return left
            self.take()
            bool_ = self._accept("bool")
            matching = self._parse_matching()
            right = self.expression(precedence if operator == "^" else precedence + 1)
            left = Binary(operator, left, right, bool_, matching)

    def _accept(self, word: str) -> bool:
        """Consume the next token if it is the keyword, and return whether it was."""
        if self.peek().lower() == word:
            self.take()
            return True
        return False

    def _parse_matching(self) -> Matching:
        word = self.peek().lower()
        if word not in ("on", "ignoring"):
            return Matching()
        self.take()
        labels = self._parse_label_names()
        group = self.peek().lower()
        if group not in ("group_left", "group_right"):
            return Matching(labels, word == "on")
        self.take()
        include = self._parse_label_names() if self.peek() == "(" else ()
        return Matching(labels, word == "on", group, include)

    def _parse_label_names(self) -> tuple[str, ...]:
        self.take("(")
        names = []
        while self.peek() != ")":
            names.append(self._take_name())
            if self.peek() == ",":
                self.take()
        self.take(")")
        return tuple(names)

    def _take_name(self) -> str:
        """Consume a label name, which Prometheus 3 allows in quotes."""
        token = self.take()
        if not token.startswith(_QUOTES) and not token.isidentifier():
            raise PromQLError(f"expected a label name, found {token!r} in {self._text!r}")
        return _unquote(token) if token.startswith(_QUOTES) else token

    def _parse_unary(self) -> Node:
        """Parse an operand with an optional sign. ``^`` binds tighter than the sign, so ``-2^2`` is -4."""
        if self.peek() in ("-", "+"):
            sign = self.take()
            operand = self.expression(6)
            if sign == "+":
                return operand
            return Number(-operand.value) if isinstance(operand, Number) else Binary("*", Number(-1.0), operand)
        return self._parse_postfix(self._parse_primary())

    def _parse_postfix(self, node: Node) -> Node:
        while True:
            if self.peek() == "[":
                node = self._parse_range(node)
            elif self.peek().lower() == "offset" and isinstance(node, Selector):
                self.take()
                node = Selector(node.matchers, node.range_seconds, _parse_seconds(self.take()))
            else:
                return node

    def _parse_range(self, node: Node) -> Node:
        self.take("[")
        seconds = _parse_seconds(self.take())
        if self.peek() == ":":
            self.take()
            step = _parse_seconds(self.take()) if self.peek() != "]" else 15.0
            self.take("]")
            return Subquery(node, seconds, step)
        self.take("]")
        if not isinstance(node, Selector):
            raise PromQLError(f"a range needs a selector in {self._text!r}")
        return Selector(node.matchers, seconds, node.offset_seconds)

    def _parse_primary(self) -> Node:
        token = self.peek()
        if token == "(":
            self.take()
            inner = self.expression(0)
            self.take(")")
            return inner
        if token == "{":
            return Selector(self._parse_matchers())
        if token.startswith(_QUOTES):
            return Text(_unquote(self.take()))
        if re.fullmatch(r"\d+\.?\d*([eE][+-]?\d+)?|\.\d+", token):
            return Number(float(self.take()))
        if not re.fullmatch(r"[a-zA-Z_:][\w:]*", token):
            raise PromQLError(f"unexpected {token or 'end'!r} in {self._text!r}")
        return self._parse_identifier(self.take())

    def _parse_identifier(self, name: str) -> Node:
        if name.lower() in ("inf", "nan"):
            return Number(float(name))
        if name in AGGREGATES and self.peek().lower() in ("(", "by", "without"):
            return self._parse_aggregate(name)
        if self.peek() == "(":
            return Call(name, self._parse_arguments())
        matchers = self._parse_matchers() if self.peek() == "{" else ()
        return Selector((Matcher("__name__", "=", name), *matchers))

    def _parse_arguments(self) -> tuple[Node, ...]:
        self.take("(")
        arguments = []
        while self.peek() != ")":
            arguments.append(self.expression(0))
            if self.peek() == ",":
                self.take()
        self.take(")")
        return tuple(arguments)

    def _parse_aggregate(self, operator: str) -> Node:
        grouping = self._parse_grouping()
        arguments = self._parse_arguments()
        grouping = grouping or self._parse_grouping() or ((), False)
        arity = 2 if operator in _WITH_PARAMETER else 1
        if len(arguments) != arity:
            raise PromQLError(f"{operator} takes {arity} argument(s) in {self._text!r}")
        return Aggregate(operator, arguments[-1], *grouping, arguments[0] if arity == 2 else None)

    def _parse_grouping(self) -> tuple[tuple[str, ...], bool] | None:
        """Parse an optional ``by`` or ``without`` clause into its labels and whether it is ``without``."""
        word = self.peek().lower()
        if word not in ("by", "without"):
            return None
        self.take()
        return self._parse_label_names(), word == "without"

    def _parse_matchers(self) -> tuple[Matcher, ...]:
        self.take("{")
        matchers = []
        while self.peek() != "}":
            matchers.append(self._parse_matcher())
            if self.peek() == ",":
                self.take()
        self.take("}")
        return tuple(matchers)

    def _parse_matcher(self) -> Matcher:
        if self.peek().startswith(_QUOTES) and self.peek(1) in (",", "}"):
            return Matcher("__name__", "=", self._take_name())
        label, operator = self._take_name(), self.take()
        if operator not in ("=", "!=", "=~", "!~"):
            raise PromQLError(f"unexpected {operator!r} after label {label!r} in {self._text!r}")
        if not self.peek().startswith(_QUOTES):
            raise PromQLError(f"the value of label {label!r} needs quotes in {self._text!r}")
        return Matcher(label, operator, _unquote(self.take()))


def _parse_seconds(token: str) -> float:
    try:
        return parse_duration(token).total_seconds()
    except ValueError as error:
        raise PromQLError(str(error)) from None


def _unquote(token: str) -> str:
    if token[:1] == "`":
        return token[1:-1]
    return re.sub(r"\\(.)", lambda match: _ESCAPES.get(match[1], match[0]), token[1:-1])

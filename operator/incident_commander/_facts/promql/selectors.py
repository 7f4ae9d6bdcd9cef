"""Extract the selectors from a PromQL expression and inject label matchers into them.

As in Prometheus' grammar (``promql/parser``: ``lex.go``, ``generated_parser.y``), a name such as ``offset`` is a metric
in operand position and a keyword in operator position. Functions and types are not checked. MetricsQL's ``or`` in
selectors, ``default``, ``if``, ``ifnot``, ``limit`` and ``keep_metric_names`` are supported. Ambiguous input is
rejected, because a missed selector would escape the label restriction.
"""

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from incident_commander._facts.promql.queries import equals, escape
from incident_commander._facts.promql.tokens import Token, tokenize
from incident_commander.errors import QueryRefused

METRIC_NAME = "__name__"

_PLAIN_LABEL = re.compile(r"[a-zA-Z_][a-zA-Z0-9_]*")
_ESCAPE = re.compile(rb"\\(?:x([0-9a-fA-F]{2})|([0-7]{3})|u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8})|(.))", re.DOTALL)
_ESCAPED = dict(zip(b"abfnrtv\\\"'", b"\a\b\f\n\r\t\v\\\"'", strict=True))
_ERROR_CONTEXT_LENGTH, _MAX_QUOTED_LENGTH = 40, 400

_MATCHING = frozenset({"=", "!=", "=~", "!~"})
_INFIX = frozenset({"+", "-", "*", "/", "%", "^", "==", "!=", "<", ">", "<=", ">=", "@", ","}) | frozenset(
    {"and", "or", "unless", "atan2", "offset", "default", "if", "ifnot", "limit"}
)
"""Tokens that must be followed by an operand."""
_POSTFIX = frozenset({")", "smoothed", "anchored", "keep_metric_names"})
"""Tokens that close or modify the preceding operand."""
_GROUPING = frozenset({"by", "without"})
_JOINING = frozenset({"on", "ignoring", "group_left", "group_right", "fill", "fill_left", "fill_right"})
"""Vector matching modifiers, which take labels or a number in parentheses."""
_JOINING_ALONE = frozenset({"bool", "group_left", "group_right"})
_NUMBERS = frozenset({"inf", "nan"})


@dataclass(frozen=True, slots=True)
class Matcher:
    """A label matcher. ``operator`` is ``=``, ``!=``, ``=~`` or ``!~``."""

    label: str
    operator: str
    value: str


@dataclass(frozen=True, slots=True)
class Selector:
    """A series selector. The metric name is represented as a ``__name__`` matcher."""

    matchers: tuple[Matcher, ...]

    @property
    def metric(self) -> str | None:
        """The metric name, or None if it is absent or a pattern."""
        return next((m.value for m in self.matchers if m.label == METRIC_NAME and m.operator == "="), None)


def parse_selectors(promql: str) -> tuple[Selector, ...]:
    """Return the expression's selectors in order. Raises ``QueryRefused`` with the position of a parse error."""
    return tuple(site.selector for site in _Parser(promql).read())


def inject_label_matchers(
    promql: str, labels: Mapping[str, str], *, unless: Callable[[Selector], bool] = lambda _: False
) -> str:
    """Add equality matchers for ``labels`` to each selector not exempted by ``unless``. Raises ``QueryRefused``."""
    parts, offset = [], 0
    reader = _Parser(promql)
    sites = reader.read()
    if labels and reader.reads_info:
        raise QueryRefused(
            "info() also reads target_info of other clusters; write"
            f" `* on (job, instance) group_left (LABEL) target_info` instead: {promql[:_MAX_QUOTED_LENGTH]}"
        )
    for site in sites:
        existing = site.selector.matchers
        missing = [
            _format_matcher(name, value) for name, value in labels.items() if Matcher(name, "=", value) not in existing
        ]
        if missing and not unless(site.selector):
            parts += [promql[offset : site.end], site.before, ",".join(missing), site.after]
            offset = site.end
    return "".join([*parts, promql[offset:]])


def _format_matcher(label: str, value: str) -> str:
    return equals(label if _PLAIN_LABEL.fullmatch(label) else f'"{escape(label)}"', value)


@dataclass(frozen=True, slots=True)
class _SelectorSite:
    """A selector and the insertion point for more matchers: at ``end``, wrapped in ``before`` and ``after``."""

    selector: Selector
    end: int
    before: str
    after: str = ""


class _Parser:
    """A single-pass parser. Each parse method receives the token that was just consumed."""

    def __init__(self, promql: str) -> None:
        self._promql = promql
        self._tokens = [*self._tokenize(), Token("end", "", len(promql))]
        self._next = 0
        self._sites: list[_SelectorSite] = []
        self.reads_info = False
        """Whether the expression calls ``info()``, which implicitly reads ``target_info``."""

    def read(self) -> Sequence[_SelectorSite]:
        """Parse the whole PromQL expression and return its selectors with their positions."""
        expects_operand = True
        while (token := self._take()).kind != "end":
            expects_operand = self._parse_operand(token) if expects_operand else self._parse_operator(token)
        if expects_operand:
            raise self._syntax_error(token)
        return self._sites

    def _parse_operand(self, token: Token) -> bool:
        """Parse a token in operand position. Return True if an operand is still expected."""
        if token.kind == "name":
            return self._parse_name(token)
        if token.word in ("(", "+", "-"):
            return True
        if token.word == "{":
            self._parse_matchers(token, ())
        elif token.word != ")" and token.kind not in ("string", "number"):
            raise self._syntax_error(token)
        return False

    def _parse_name(self, token: Token) -> bool:
        """Parse an identifier as a function, keyword, number or metric. Return True if an operand is still expected."""
        following = self._peek()
        if following.word == "(":  # a function, aggregation or matching modifier
            if token.word in _JOINING:
                self._skip_labels()
            self.reads_info |= token.text == "info"
            return True
        if token.word in _JOINING_ALONE:
            return True
        if token.word in _NUMBERS:
            return False
        if following.word in _GROUPING and self._peek(1).word == "(":  # sum by (pod) (...)
            self._take()
            self._skip_labels()
            return True
        metric = Matcher(METRIC_NAME, "=", token.text)
        if following.word == "{":
            self._parse_matchers(self._take(), (metric,))
        else:
            self._sites.append(_SelectorSite(Selector((metric,)), token.end, "{", "}"))
        return False

    def _parse_operator(self, token: Token) -> bool:
        """Parse a token in operator position. Return True if an operand must follow."""
        if token.word == "[":
            self._skip("]")
        elif token.word in _GROUPING and self._peek().word == "(":
            self._skip_labels()
        elif token.word not in _POSTFIX:
            if token.word not in _INFIX:
                raise self._syntax_error(token)
            return True
        return False

    def _parse_matchers(self, opening: Token, metric: tuple[Matcher, ...]) -> None:
        """Parse label matchers. In MetricsQL, ``or`` starts another set for the same metric."""
        matchers, end = list(metric), opening.end
        before = ""
        while (token := self._take()).word != "}":
            if token.word == "or" and before and self._peek().word not in _MATCHING:
                self._sites.append(_SelectorSite(Selector(tuple(matchers)), end, before))
                matchers, token = list(metric), self._take()
            matchers.append(self._parse_matcher(token))
            end, before = self._tokens[self._next - 1].end, ","
            if self._peek().word == ",":
                self._take()
            elif self._peek().word not in ("}", "or"):
                raise self._syntax_error(self._peek())
        self._sites.append(_SelectorSite(Selector(tuple(matchers)), end, before))

    def _parse_matcher(self, token: Token) -> Matcher:
        if token.kind not in ("name", "string"):
            raise self._syntax_error(token)
        label = token.text if token.kind == "name" else self._unquote(token)
        if token.kind == "string" and self._peek().word not in _MATCHING:
            return Matcher(METRIC_NAME, "=", label)  # {"a name with any characters"}
        operator, value = self._take(), self._take()
        if operator.word not in _MATCHING or value.kind != "string":
            raise self._syntax_error(operator)
        return Matcher(label, operator.text, self._unquote(value))

    def _unquote(self, token: Token) -> str:
        inside = token.text[1:-1]
        if token.text[0] == "`":
            return inside
        try:
            return _ESCAPE.sub(_decode_escape, inside.encode()).decode()
        except KeyError, ValueError, OverflowError:
            raise self._syntax_error(token) from None

    def _take(self) -> Token:
        """Consume and return the next token."""
        token = self._tokens[self._next]
        self._next = min(self._next + 1, len(self._tokens) - 1)
        return token

    def _peek(self, offset: int = 0) -> Token:
        return self._tokens[min(self._next + offset, len(self._tokens) - 1)]

    def _skip(self, closing: str) -> None:
        """Consume tokens up to and including ``closing``."""
        while (token := self._take()).word != closing:
            if token.kind == "end":
                raise self._syntax_error(token)

    def _skip_labels(self) -> None:
        """Skip a parenthesised label list or ``fill`` value, rejecting anything that could be a selector."""
        self._take()
        while (token := self._take()).word != ")":
            if token.kind not in ("name", "string", "number") and token.word not in (",", "-", "+"):
                raise self._syntax_error(token)

    def _tokenize(self) -> Iterator[Token]:
        for token in tokenize(self._promql):
            if token.kind == "invalid":
                raise self._syntax_error(token)
            yield token

    def _syntax_error(self, token: Token) -> QueryRefused:
        rest = self._promql[token.start : token.start + _ERROR_CONTEXT_LENGTH]
        where = f"at {rest!r} (character {token.start + 1})" if rest else "at end of input"
        return QueryRefused(f"cannot parse PromQL {where}: {self._promql[:_MAX_QUOTED_LENGTH]}")


def _decode_escape(match: re.Match[bytes]) -> bytes:
    """Decode a Go string escape: hex and octal escapes are bytes, Unicode escapes are characters."""
    hexadecimal, octal, *characters, control = match.groups()
    if hexadecimal or octal:
        return bytes([int(hexadecimal, 16) if hexadecimal else int(octal, 8)])
    for character in filter(None, characters):
        return chr(int(character, 16)).encode()
    return bytes([_ESCAPED[control[0]]])

"""Split PromQL into tokens. Pure."""

import re
from collections.abc import Iterator
from dataclasses import dataclass

_TOKEN = re.compile(
    r"""(?P<blank>[ \t\r\n]+|\#[^\r\n]*)
    |(?P<string>"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|`[^`]*`)
    |(?P<number>0[xX][0-9a-fA-F_]+|(?:[0-9][0-9_]*(?:\.[0-9_]*)?|\.[0-9][0-9_]*)(?:[eE][+-]?[0-9][0-9_]*)?[a-zA-Z0-9_.]*)
    |(?P<name>[a-zA-Z_:][a-zA-Z0-9_:]*)
    |(?P<sign>[=!]~|[=!<>]=|[-+*/%^<>=@(){}\[\],])
    |(?P<invalid>.)""",
    re.VERBOSE,
)


@dataclass(frozen=True, slots=True)
class Token:
    """A ``string``, a ``number`` or duration, a ``name``, a ``sign`` or one ``invalid`` character."""

    kind: str
    text: str
    start: int

    @property
    def end(self) -> int:
        """The offset after the token."""
        return self.start + len(self.text)

    @property
    def word(self) -> str:
        """The lowercased operator or keyword; empty for strings and numbers."""
        return self.text.lower() if self.kind in ("sign", "name") else ""


def tokenize(promql: str) -> Iterator[Token]:
    """Yield the tokens without whitespace and comments. A colon belongs to a name, except inside a range."""
    offset, is_in_range = 0, False
    while match := _TOKEN.match(promql, offset):
        is_separator = is_in_range and promql[offset] == ":"
        token = Token("sign", ":", offset) if is_separator else Token(str(match.lastgroup), match[0], offset)
        offset, is_in_range = token.end, token.text == "[" or (is_in_range and token.text != "]")
        if token.kind != "blank":
            yield token

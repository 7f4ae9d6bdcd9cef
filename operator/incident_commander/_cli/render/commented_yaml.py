"""YAML with comments, for files that users keep and edit."""

import textwrap
from collections.abc import Mapping
from typing import Any

import yaml

_WIDTH = 110


class _Dumper(yaml.SafeDumper):
    """Quotes the strings that Helm, unlike PyYAML, reads as numbers or booleans, such as the tag ``1234e56``."""

    def represent_str(self, data: str) -> yaml.ScalarNode:
        is_plain = len(data) > 1 and data[0].isalpha()
        return self.represent_scalar("tag:yaml.org,2002:str", data, None if is_plain else '"')


_Dumper.add_representer(str, _Dumper.represent_str)


def format_yaml(document: Mapping[str, Any], comments: Mapping[str, str]) -> str:
    """Return the document in ASCII, with each comment above the key at its dotted path."""
    text = yaml.dump(document, Dumper=_Dumper, sort_keys=False)
    lines = text.splitlines(keepends=True)

    def add_comments(node: yaml.Node | None, prefix: str) -> None:
        for key, value in node.value if isinstance(node, yaml.MappingNode) else ():
            path, mark = f"{prefix}{key.value}", key.start_mark
            lines[mark.line] = format_comment(comments.get(path, ""), " " * mark.column) + lines[mark.line]
            add_comments(value, f"{path}.")

    add_comments(yaml.compose(text, yaml.SafeLoader), "")
    return "".join(lines)


def format_comment(text: str, indent: str = "") -> str:
    """Return the text as wrapped comment lines."""
    lines = textwrap.wrap(text, _WIDTH, break_on_hyphens=False, break_long_words=False)
    return "".join(f"{indent}# {line}\n" for line in lines)

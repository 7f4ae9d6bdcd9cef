"""Conversion of identifiers to the words that sentences use, and the comparison of names. Pure."""

import re
from itertools import takewhile


def split_camel_case(name: str) -> str:
    """Convert a CamelCase name to a phrase, such as ``Quorum reached``."""
    words = re.sub(r"(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z]{2})(?=[A-Z][a-z])", " ", name)
    return words[:1] + re.sub(r"\b[A-Z](?=[a-z])", lambda match: match[0].lower(), words[1:])


def strip_namespace(text: str, namespace: str) -> str:
    """Shorten each ``Kind/namespace/name`` of that namespace to ``Kind/name``, as kubectl writes it."""
    return re.sub(rf"\b([A-Z][a-z][A-Za-z]*)/{re.escape(namespace)}/", r"\1/", text)


def find_common_prefix(*texts: str) -> str:
    """Return the longest start that all texts share."""
    columns = zip(*texts, strict=False)
    return "".join(column[0] for column in takewhile(lambda column: len(set(column)) == 1, columns))

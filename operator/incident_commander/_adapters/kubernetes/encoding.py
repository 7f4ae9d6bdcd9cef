r"""JSON as the API server writes it.

A JSON Patch ``test`` compares strings by their encoded bytes (github.com/evanphx/json-patch, ``lazyNode.equal``), so
"a && b" equals itself only when it is escaped as Go's encoding/json does it: ``&``, ``<``, ``>``, U+2028 and U+2029 as
``\uXXXX``, all else beyond ASCII as it is.
"""

import json
from typing import Any

_ESCAPED = str.maketrans({character: f"\\u{ord(character):04x}" for character in "&<>\u2028\u2029"})


def encode(value: Any) -> bytes:
    """Encode a value as Go does. The escaped characters occur only in strings, so global replacement is safe."""
    return json.dumps(value, ensure_ascii=False, separators=(",", ":")).translate(_ESCAPED).encode()

"""The redaction patterns are compiled on first use, which a library caller must not notice."""

import re

from incident_commander._facts.redaction.patterns import PATTERNS


def test_patterns_work_with_the_functions_of_re():
    jwt = next(pattern for pattern in PATTERNS if pattern.kind == "jwt")
    assert re.sub(jwt.regex, "X", "a eyJabcdef.eyJabcdef.sig b") == "a X b"
    assert all(isinstance(pattern.outline or pattern.regex, re.Pattern) for pattern in PATTERNS)

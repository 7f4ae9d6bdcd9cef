"""Lint check that rejects non-standard terms in docs, comments and messages. Identifiers and patterns are exempt."""

import io
import re
import subprocess
import sys
import tokenize
from pathlib import Path

REPLACEMENTS = {
    "mend(?:s|ed|ing)?": "fix or remediate",
    "ill|sick|unwell": "unhealthy",
    "anew": "again or recreate",
    "rights": "permissions",
    "9[59] of 100": "p95 or p99",
}
PATHS = ["operator", "agents", "rehearsal", "docs", "charts", "crds", "runbooks", "generators", "README.md"]
VOCABULARIES = [":!*/llm/english.py", ":!*/usual_terms.*"]
THIRD_PARTY_TEXT = re.compile(r"(example|phrases|unlike|says|until) = ")


def iter_prose(path, text):
    if not path.endswith(".py"):
        yield from ((n, line) for n, line in enumerate(text.splitlines(), 1) if not THIRD_PARTY_TEXT.match(line))
        return
    for token in tokenize.generate_tokens(io.StringIO(text).readline):
        if token.type in (tokenize.COMMENT, tokenize.STRING) and " " in token.string and token.string[0] != "r":
            yield token.start[0], token.string


def find_violations(path, text):
    return [
        f'{path}:{line}: replace "{match[0]}" with {replacement}'
        for line, prose in iter_prose(path, text)
        for term, replacement in REPLACEMENTS.items()
        if (match := re.search(rf"(?<![\w`.{{|-])(?:{term})(?![\w`|-])", prose, re.IGNORECASE))
    ]


def main():
    terms = "|".join(REPLACEMENTS).replace("(?:", "(")
    search = subprocess.run(
        ["git", "grep", "-lIiwE", terms, "--", *PATHS, *VOCABULARIES], capture_output=True, text=True, check=False
    )
    if search.returncode > 1:
        sys.exit(search.stderr)
    violations = [v for path in search.stdout.splitlines() for v in find_violations(path, Path(path).read_text())]
    sys.exit("\n".join(violations) or 0)


if __name__ == "__main__":
    main()

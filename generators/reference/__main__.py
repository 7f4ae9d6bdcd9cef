"""`python -m generators.reference`: regenerate docs/reference/."""

from __future__ import annotations

from generators.reference import pages

if __name__ == "__main__":
    pages.write()

"""`python -m generators.reference`: regenerate docs/reference/."""

from generators.reference import pages

if __name__ == "__main__":
    pages.write()

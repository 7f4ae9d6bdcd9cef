"""The reference of the built-in thresholds and limits.

Every value is read from the constant that the product uses, even a private one, so a change to the code changes the
page. To add a topic, write a function that returns a ``Section``, and list it in its module's ``SECTIONS``.
"""

from generators.reference.thresholds import detection, diagnosis, fixes, models

_PAGE = """\
# Thresholds and limits

<!-- Made by `make generate` from the constants that generators/reference/thresholds/ names; change those. -->

These values are built in, and you cannot set them unless a row names an option. The page that each section links to
explains the rule. The [page table](page-table.md#when-the-deadline-falls) has the deadlines for paging.

{sections}"""
_SECTIONS = (*detection.SECTIONS, *diagnosis.SECTIONS, *fixes.SECTIONS, *models.SECTIONS)


def page() -> str:
    """Render the page."""
    return _PAGE.format(sections="\n".join(describe().render() for describe in _SECTIONS))

"""The port of a destination that keeps a page open until it is resolved."""

from typing import Protocol, runtime_checkable


@runtime_checkable
class SharesPages(Protocol):
    """A destination whose thread is the key of a page. Given another Incident's thread, it updates that page."""

    shares_pages: bool

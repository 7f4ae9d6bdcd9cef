"""Graph traversal for call graphs and cause chains. Pure."""

from collections.abc import Callable, Iterable


def find_reachable[T](start: T, get_neighbours: Callable[[T], Iterable[T]]) -> frozenset[T]:
    """Return all graph nodes reachable from ``start``, excluding ``start``."""
    visited, todo = {start}, [start]
    while todo:
        fresh = {*get_neighbours(todo.pop())} - visited
        visited |= fresh
        todo += fresh
    return frozenset(visited - {start})

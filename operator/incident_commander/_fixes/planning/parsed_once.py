"""A parse cache for policies and Runbooks, which are listed for every decision but rarely change."""

from collections import OrderedDict
from collections.abc import Callable, Mapping
from functools import wraps

from incident_commander._facts.kube import fields

_MAX_CACHE_ENTRIES = 1024
"""Maximum number of cached resources per parser."""


def parsed_once[V](parse: Callable[[Mapping[str, object]], V]) -> Callable[[Mapping[str, object]], V]:
    """Cache the latest result of ``parse`` for each resource name. Exceptions are not cached.

    The full content is compared, because resourceVersions can collide between clusters or rehearsals.
    """
    cache: OrderedDict[str, tuple[Mapping[str, object], V]] = OrderedDict()

    @wraps(parse)
    def parse_cached(stored: Mapping[str, object]) -> V:
        name = fields.name(stored)
        entry = cache.get(name)
        if entry is not None and entry[0] == stored:
            cache.move_to_end(name)
            return entry[1]
        parsed = parse(stored)
        cache[name] = (stored, parsed)
        cache.move_to_end(name)
        if len(cache) > _MAX_CACHE_ENTRIES:
            cache.popitem(last=False)
        return parsed

    return parse_cached

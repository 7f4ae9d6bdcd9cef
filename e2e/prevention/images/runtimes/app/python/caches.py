"""Request handlers that use Redis or memcached. Each function takes the version and returns a handler."""

import logging
import os
import random
import uuid
from collections.abc import Callable

import pymemcache
import redis

logger = logging.getLogger("cache")


def connect_redis() -> redis.Redis:
    return redis.Redis.from_url(os.environ["REDIS_URL"], socket_connect_timeout=0.3, socket_timeout=2)


def create_carts(version: str) -> Callable[[], object]:
    """Store carts in Redis for two minutes. Version 5.3.0 passes milliseconds where Redis expects seconds."""
    client = connect_redis()
    ttl = 120_000 if version == "5.3.0" else 120
    return lambda: client.set(f"cart:{uuid.uuid4()}", b"x" * random.randrange(40_000, 85_000), ex=ttl)


def create_quotes(version: str) -> Callable[[], object]:
    """Cache quotes in Redis without a TTL. Requests succeed while the cache is unavailable."""
    client = connect_redis()

    def handle() -> None:
        try:
            client.set(f"quote:{uuid.uuid4()}", b"x" * random.randrange(50_000, 100_000))
        except redis.RedisError as error:
            logger.warning("quote not cached: %s", error)

    return handle


def create_pages(version: str) -> Callable[[], object]:
    """Cache rendered pages in memcached. Requests succeed while the cache is unavailable."""
    client = pymemcache.Client(os.environ["MEMCACHED_ADDRESS"], connect_timeout=0.3, timeout=1, default_noreply=False)

    def handle() -> None:
        try:
            client.set(f"page:{uuid.uuid4()}", b"x" * random.randrange(80_000, 95_000))
        except (OSError, pymemcache.MemcacheError) as error:
            logger.warning("page not cached: %s", error)

    return handle

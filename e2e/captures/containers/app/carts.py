"""A worker that keeps carts in the cache REDIS_HOST: one of `--size` bytes, then `--pause`, and so on."""

import argparse
import logging
import os
import time

import redis

logging.basicConfig(level="INFO", format="%(asctime)s %(levelname)s %(name)s %(message)s")
log = logging.getLogger("carts")
parser = argparse.ArgumentParser()
parser.add_argument("--size", type=int, default=1000)
parser.add_argument("--pause", type=float, default=0.5)
options = parser.parse_args()
cache = redis.Redis(os.environ["REDIS_HOST"], socket_timeout=2)
cart = 0
while True:
    cart += 1
    try:
        cache.set(f"cart:{cart % 100}", os.urandom(options.size))
        if cart % 10 == 0:
            log.info("%d carts are kept", cart)
    except redis.RedisError as error:
        log.error("cart %d is lost: %s: %s", cart, type(error).__name__, error)
    time.sleep(options.pause)

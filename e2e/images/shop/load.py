"""Requests five prices a second from the URL in the first argument."""

import contextlib
import itertools
import sys
import time
import urllib.request
from http.client import HTTPException

INTERVAL_SECONDS = 0.2

if __name__ == "__main__":
    for product in itertools.cycle(("coffee", "tea", "cake", "bagel", "juice")):
        url = f"{sys.argv[1]}/{product}"
        with contextlib.suppress(OSError, HTTPException), urllib.request.urlopen(url, timeout=1) as response:
            response.read()
        time.sleep(INTERVAL_SECONDS - time.monotonic() % INTERVAL_SECONDS)

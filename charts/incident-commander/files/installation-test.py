"""Readiness checks for every component, run by `helm test`. Exits with an error that names the failed check."""

import json
import os
import socket
import ssl
import sys
import time
import urllib.error
import urllib.request

GATEWAY = os.environ["GATEWAY"]
COMPONENTS = int(os.environ["PODS_WITH_METRICS"])
UNVERIFIED_TLS = ssl.create_default_context()
UNVERIFIED_TLS.check_hostname, UNVERIFIED_TLS.verify_mode = False, ssl.CERT_NONE
DEADLINE = time.monotonic() + 120


def fetch(url, data=None):
    request = urllib.request.Request(url, data=data, headers={"Content-Type": "application/json"})
    try:
        with urllib.request.urlopen(request, timeout=10, context=UNVERIFIED_TLS) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except OSError as error:
        return 0, str(error)


def eventually(description, check):
    """Retry the check until it passes or the deadline expires, because new pods take time to become ready."""
    while problem := check():
        if time.monotonic() > DEADLINE:
            sys.exit(f"FAILED: {description}: {problem}")
        time.sleep(2)
    print(f"ok: {description}", flush=True)


def check_gateway_ready():
    status, body = fetch(f"{GATEWAY}/readyz")
    return "" if status == 200 else f"{GATEWAY}/readyz returned {status}: {body.strip()}"


def check_token_required():
    alert = {"version": "4", "groupKey": "test", "status": "firing", "receiver": "test", "alerts": []}
    status, body = fetch(f"{GATEWAY}/api/v1/alerts", json.dumps(alert).encode())
    return "" if status == 401 else f"an alert without a token returned {status}: {body.strip()[:200]}"


def check_components_ready():
    try:
        addresses = sorted({entry[4][0] for entry in socket.getaddrinfo("metrics", 8081, type=socket.SOCK_STREAM)})
    except OSError as error:
        return f"Service metrics has no endpoints: {error}"
    # The gateway does not listen on this port and is checked separately.
    responses = {
        address: fetch(f"http://{f'[{address}]' if ':' in address else address}:8081/readyz") for address in addresses
    }
    ready = [address for address, (status, _) in responses.items() if status == 200]
    unready = {address: body.strip() for address, (_, body) in responses.items() if address not in ready}
    return "" if len(ready) >= COMPONENTS else f"{len(ready)} of {COMPONENTS} pods are ready; not ready: {unready}"


eventually("the gateway is ready", check_gateway_ready)
eventually("the gateway refuses alerts without a token", check_token_required)
eventually(f"{COMPONENTS} other pods are ready", check_components_ready)

"""Quotes a price, optionally from another service's quote."""

import argparse
import json
import os
import time

import runtime
import web

log = runtime.start("backend")
parser = argparse.ArgumentParser()
parser.add_argument("--cache", choices=["memory", "none"], default="memory")
options = parser.parse_args()
TARIFF = {"base": 40, "currency": "EUR"}


def load_tariff() -> int:
    if options.cache == "none":
        time.sleep(2.2)
    return int(TARIFF["base"])


def quote(query: web.Query) -> object:
    if (issuer := os.environ.get("OIDC_ISSUER")) and "access_token" not in query:
        raise web.HttpError(401, f"no bearer token from {issuer}")
    amount = load_tariff()
    if upstream := os.environ.get("RATES_URL"):
        amount += json.loads(runtime.request("GET", upstream + "/v1/quote", 5))["amount"]
    return {"amount": amount}


web.serve(log, {"/v1/quote": quote})

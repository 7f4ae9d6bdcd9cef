"""Shows an offer from a backend, with an optional location."""

import json
import os

import runtime
import web

log = runtime.start("frontend")
TIMEOUT = float(os.environ["BACKEND_TIMEOUT_SECONDS"])


def show_offer(query: web.Query) -> object:
    try:
        quote = json.loads(runtime.request("GET", os.environ["BACKEND_URL"] + "/v1/quote", TIMEOUT))
    except TimeoutError as error:
        raise web.HttpError(504, f"quote request failed: {error}") from error
    except OSError as error:
        raise web.HttpError(502, f"quote request failed: {error}") from error
    if query.get("id", "").endswith("0"):
        try:
            runtime.request("GET", os.environ["GEO_URL"] + "/v1/quote", 0.5)
        except OSError as error:
            log.warning("location unavailable, using the default: %s", error)
    return {"total": quote["amount"] * 1.2}


web.serve(log, {"/offer": show_offer})

"""Serves prices at /PRODUCT, a readiness probe at /healthz and request counts at /metrics."""

import tomllib
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

CENTS = tomllib.loads(Path(__file__).with_name("prices.toml").read_text())["cents"]
REQUESTS = {200: 0, 404: 0, 500: 0}


def quote_price(product: str) -> tuple[int, str]:
    if product not in CENTS:
        return 404, "no such product"
    try:
        return 200, f"{CENTS[product] / 100:.2f}"
    except TypeError as error:
        print(f"ERROR cannot price {product}: TypeError: {error}")
        return 500, "internal error"


class Handler(BaseHTTPRequestHandler):
    timeout = 2

    def do_GET(self) -> None:
        status, body = 200, "ok"
        if self.path == "/metrics":
            body = "\n".join(f'http_requests_total{{code="{code}"}} {count}' for code, count in REQUESTS.items())
        elif self.path != "/healthz":
            status, body = quote_price(self.path.lstrip("/"))
            REQUESTS[status] += 1
        self.send_response_only(status)
        self.send_header("Content-Type", "text/plain; version=0.0.4")
        self.end_headers()
        self.wfile.write(f"{body}\n".encode())


if __name__ == "__main__":
    print("INFO listening on :8080")
    HTTPServer(("", 8080), Handler).serve_forever()

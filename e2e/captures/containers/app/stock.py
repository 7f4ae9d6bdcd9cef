"""A worker that books stock in the database at DATABASE_URL, again and again. `--hold`: in one transaction for ever.

`--report`: reads all of the stock instead, line by line, and has time.
"""

import argparse
import logging
import os
import threading
import time
from http.server import BaseHTTPRequestHandler, HTTPServer

import psycopg

logging.basicConfig(level="INFO", format="%(asctime)s %(levelname)s %(name)s %(message)s")
log = logging.getLogger("stock")
parser = argparse.ArgumentParser()
parser.add_argument("--hold", action="store_true")
parser.add_argument("--strict", action="store_true", help="end when the database does not answer")
parser.add_argument("--report", action="store_true")
parser.add_argument("--slow", action="store_true", help="ask something that takes long")
options = parser.parse_args()


class Health(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()

    def log_message(self, form: str, *values: object) -> None:
        """Nobody wants to read of probes."""


threading.Thread(target=HTTPServer(("", 8080), Health).serve_forever, daemon=True).start()


def book(connection: psycopg.Connection) -> None:
    if options.slow:
        connection.execute("SELECT sum(a.n * b.n) FROM stock a, stock b, stock c")
    connection.execute("UPDATE stock SET n = n + 1 WHERE id = 1")


def report(connection: psycopg.Connection) -> None:
    with connection.cursor(name="report") as lines:
        lines.itersize = 1
        for number, in_stock in lines.execute("SELECT id, n FROM stock"):
            log.info("%d: %d in stock", number, in_stock)
            time.sleep(1)


while True:
    try:
        with psycopg.connect(os.environ["DATABASE_URL"], connect_timeout=3) as connection:
            if os.environ.get("MIGRATE"):
                connection.execute("CREATE TABLE IF NOT EXISTS stock (id int PRIMARY KEY, n int)")
                connection.execute(
                    "INSERT INTO stock SELECT i, i FROM generate_series(1, 2000) i ON CONFLICT DO NOTHING"
                )
                connection.commit()
            if options.report:
                report(connection)
                continue
            book(connection)
            log.info("booked")
            if options.hold:
                log.info("recounting all of the stock")
                time.sleep(3600)
    except psycopg.Error as error:
        if options.strict:
            raise
        log.error("booking failed: %s: %s", type(error).__name__, str(error).strip())
    time.sleep(1)

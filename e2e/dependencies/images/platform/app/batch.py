"""Runs an SQL statement and then processes batches in the same transaction, or downloads a URL repeatedly."""

import argparse
import threading
import time

import psycopg2
import runtime

log = runtime.start("batch")
parser = argparse.ArgumentParser()
parser.add_argument("--sql")
parser.add_argument("--url")
parser.add_argument("--parallel", type=int, default=1)
parser.add_argument("--batches", type=int, default=900)
options = parser.parse_args()


def process() -> None:
    connection = psycopg2.connect()
    cursor = connection.cursor()
    cursor.execute(options.sql)
    for batch in range(options.batches):
        time.sleep(5)
        cursor.execute("SELECT count(*) FROM accounts")
        log.info("batch %d of %d done", batch + 1, options.batches)
    connection.commit()


def download() -> None:
    for page in range(options.batches):
        runtime.request("GET", options.url, 30)
        log.info("page %d of %d saved", page + 1, options.batches)


def retry() -> None:
    while True:
        try:
            return download() if options.url else process()
        except (OSError, psycopg2.OperationalError) as error:
            log.warning("retrying: %s", str(error).strip())
            time.sleep(0.1 if options.url else 8)


for _ in range(options.parallel):
    threading.Thread(target=retry).start()
for thread in threading.enumerate():
    if not thread.daemon and thread is not threading.current_thread():
        thread.join()

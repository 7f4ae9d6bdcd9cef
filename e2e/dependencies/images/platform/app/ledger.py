"""Keeps account balances in PostgreSQL."""

import os
import random
import threading
import time
from collections import deque
from contextlib import suppress

import psycopg2
import runtime
import web

log = runtime.start("ledger")
MAX_AGE = float(os.environ["DB_CONN_MAX_AGE"])
OPTIONS = f"-c statement_timeout={os.environ['DB_STATEMENT_TIMEOUT_MS']}"
threads = threading.Semaphore(int(os.environ["WEB_THREADS"]))
idle: deque[tuple[float, psycopg2.extensions.connection]] = deque()


def check_out() -> tuple[float, psycopg2.extensions.connection]:
    with suppress(IndexError):
        return idle.pop()
    connection = psycopg2.connect(connect_timeout=3, options=OPTIONS)
    connection.autocommit = True
    return time.monotonic(), connection


def execute(sql: str, seconds: float = 0) -> object:
    if not threads.acquire(timeout=0.5):
        raise web.HttpError(503, "all request threads are busy")
    try:
        opened_at, connection = check_out()
        try:
            cursor = connection.cursor()
            cursor.execute(sql, [random.randint(1, 200)])
            time.sleep(seconds)
            return cursor.fetchall()
        finally:
            if connection.closed or time.monotonic() - opened_at > MAX_AGE:
                connection.close()
            else:
                idle.append((opened_at, connection))
    finally:
        threads.release()


web.serve(
    log,
    {
        "/balance": lambda _: execute("SELECT balance FROM accounts WHERE id = %s"),
        "/payments": lambda _: execute("UPDATE accounts SET balance = balance + 1 WHERE id = %s RETURNING balance"),
        "/statements": lambda _: execute("SELECT id, balance FROM accounts WHERE id <= %s", seconds=6),
    },
)

"""The Celery application."""

import os
import time

import runtime
from celery import Celery, signals

log = runtime.start_logging("documents")
app = Celery("documents", broker=os.environ["CELERY_BROKER_URL"])
app.conf.update(
    task_default_queue=os.environ["TASK_QUEUE"],
    task_send_sent_event=True,
    worker_send_task_events=True,
    task_acks_late=True,
    task_ignore_result=True,
    worker_prefetch_multiplier=2,
    broker_connection_retry_on_startup=True,
)


@signals.worker_ready.connect
def start_noise(**_: object) -> None:
    runtime.start_noise(log)


def load_fonts() -> None:
    time.sleep(4)


@app.task(name="documents.render")
def render(callback: str) -> None:
    time.sleep(float(os.environ["RENDER_SETTLE_MS"]) / 1000)
    runtime.request("POST", callback)

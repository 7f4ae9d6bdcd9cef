"""Accepts documents and queues a Celery task for each."""

import os
import signal

import runtime
import tasks
import web


def submit(query: web.Query) -> object:
    return {"task": tasks.render.delay(query["callback"]).id}


signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
runtime.start_noise(tasks.log)
web.serve(tasks.log, {"/messages": submit})

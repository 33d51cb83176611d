"""Runs the jobs of the queue "emails" until it is stopped."""
import logging
import signal
import threading
from concurrent.futures import ThreadPoolExecutor, wait

import grpc
from connection import call, channel

protos, services = grpc.protos_and_services("fleetmq/v1/fleetmq.proto")
stub = services.MessageServiceStub(channel)


def handle(job):
    print(f"sent to {job.data.decode()}", flush=True)


def work(**fields):
    response = call(stub.Work, protos.WorkRequest(queue="emails", **fields), may_give_up=stopping.is_set)
    for warning in response.warnings:
        logging.warning(warning)
    return response


stopping = threading.Event()
for number in (signal.SIGINT, signal.SIGTERM):
    signal.signal(number, lambda *_: stopping.set())

executor = ThreadPoolExecutor(max_workers=1)
cursor, failed, released = "", [], []
while not stopping.is_set():
    response = work(cursor=cursor, failed=failed, released=released, max_jobs=10)  # Completes the unlisted jobs.
    cursor = response.cursor
    runs = {job.ref: executor.submit(handle, job) for job in response.jobs}
    while wait(runs.values(), timeout=response.lease.ToTimedelta().total_seconds() / 3).not_done:
        extended = work(cursor=cursor, extend=True)
        cursor = extended.cursor
        for job in extended.lost:
            runs[job.ref].cancel()  # The job is skipped, unless it has started.
    released = [ref for ref, run in runs.items() if run.cancelled()]
    errors = {ref: run.exception() for ref, run in runs.items() if not run.cancelled()}
    failed = [protos.FailedJob(ref=ref, error=repr(error)) for ref, error in errors.items() if error]
work(cursor=cursor, failed=failed, released=released, leave=True)

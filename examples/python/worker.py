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
    response = call(stub.Work, protos.WorkRequest(queue="emails", **fields))
    for warning in response.warnings:
        logging.warning(warning)
    return response


stopping = threading.Event()
for number in (signal.SIGINT, signal.SIGTERM):
    signal.signal(number, lambda *_: stopping.set())

executor = ThreadPoolExecutor(max_workers=1)
cursor, failed = "", []
while not stopping.is_set():
    response = work(cursor=cursor, failed=failed, max_jobs=10)  # Completes the previous jobs, except the failed ones.
    cursor = response.cursor
    runs = {job.ref: executor.submit(handle, job) for job in response.jobs}
    while wait(runs.values(), timeout=response.lease.ToTimedelta().total_seconds() / 3).not_done:
        cursor = work(cursor=cursor, extend=True).cursor
    failed = [protos.FailedJob(ref=ref, error=repr(run.exception())) for ref, run in runs.items() if run.exception()]
work(cursor=cursor, failed=failed, leave=True)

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
cursor, failed = work(extend=True).cursor, []  # With a cursor, a retry gets the job of a lost response.
while not stopping.is_set():
    # This completes the previous job, unless it has failed.
    response = work(cursor=cursor, failed=failed, max_jobs=1)  # With more, a crash would repeat healthy jobs.
    cursor, failed = response.cursor, []
    for job in response.jobs:
        run = executor.submit(handle, job)
        while wait([run], timeout=response.lease.ToTimedelta().total_seconds() / 3).not_done:
            cursor = work(cursor=cursor, extend=True).cursor
        if error := run.exception():
            failed.append(protos.FailedJob(ref=job.ref, error=repr(error)))
work(cursor=cursor, failed=failed, leave=True)

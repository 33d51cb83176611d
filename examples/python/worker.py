"""Runs the jobs of the queue "emails", one at a time, until it is stopped."""
import itertools
import logging
import signal
import threading
import uuid
from concurrent.futures import ThreadPoolExecutor, wait

import grpc
from connection import call, channel

protos, services = grpc.protos_and_services("client/queue.proto")
stub = services.QueueServiceStub(channel)
worker_id, request_ids = str(uuid.uuid4()), itertools.count(1)


def handle(job):
    print(f"sent to {job.record.value.decode()}", flush=True)


def poll(**fields):
    request = protos.PollJobsRequest(queue="emails", worker_id=worker_id, request_id=next(request_ids), **fields)
    response = call(stub.PollJobs, request)
    if response.refused_reports:
        logging.warning("this worker no longer holds the job's lease, so another may run it")
    return request.request_id, response


stopping = threading.Event()
for number in (signal.SIGINT, signal.SIGTERM):
    signal.signal(number, lambda *_: stopping.set())

executor = ThreadPoolExecutor()
while not stopping.is_set():
    request_id, leased = poll(max_jobs=1, max_wait={"seconds": 5})
    for job in leased.jobs:
        lease = dict(partition=job.partition, offset=job.offset, lease_request_id=request_id)
        running = executor.submit(handle, job)
        while wait([running], timeout=leased.lease.ToTimedelta().total_seconds() / 3).not_done:
            poll(reports=[dict(lease, outcome=protos.JOB_OUTCOME_RUNNING)])  # Extends the lease.
        if error := running.exception():
            poll(reports=[dict(lease, outcome=protos.JOB_OUTCOME_FAILED, error=repr(error))])
        else:
            poll(reports=[dict(lease, outcome=protos.JOB_OUTCOME_COMPLETED)])

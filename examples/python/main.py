"""Publishes its arguments to the topic "orders", and then consumes that topic in a group until it is stopped."""
import logging
import signal
import sys
import threading
import uuid

import grpc
from connection import call, channel

protos, services = grpc.protos_and_services("fleetmq/v1/fleetmq.proto")
stub = services.MessageServiceStub(channel)

for text in sys.argv[1:]:
    messages = [protos.Message(key="table-7", text=text)]
    call(stub.Publish, protos.PublishRequest(topic="orders", messages=messages, idempotency_key=str(uuid.uuid4())))

stopping = threading.Event()
for number in (signal.SIGINT, signal.SIGTERM):
    signal.signal(number, lambda *_: stopping.set())

request = protos.PullRequest(topic="orders", group="baristas", member_id=str(uuid.uuid4()))
while not request.leave:
    request.leave = stopping.is_set()  # The last call only commits and leaves the group.
    response = call(stub.Pull, request, may_give_up=stopping.is_set)
    for warning in response.warnings:
        logging.warning(warning)
    for message in response.messages:
        print(f"{message.key}: {message.data.decode(errors='replace')}", flush=True)
    request.cursor = response.cursor  # The next call commits these messages.

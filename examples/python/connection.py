"""Connects and logs in over TLS, and retries calls."""
import base64
import logging
import os
import time
from pathlib import Path

import grpc

RETRIABLE = ("UNAVAILABLE", "DEADLINE_EXCEEDED", "RESOURCE_EXHAUSTED", "UNKNOWN", "CANCELLED")
# A larger request gets RESOURCE_EXHAUSTED too, but can never succeed. This is the gateway's limits.message-bytes.
REQUEST_BYTES_MAX = 4 * 1024 * 1024
# Without pings, every retry would use the same connection after it has gone silent.
OPTIONS = [
    ("grpc.keepalive_time_ms", 10_000),
    ("grpc.keepalive_timeout_ms", 5_000),
    ("grpc.http2.ping_timeout_ms", 5_000),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.max_reconnect_backoff_ms", 5_000),
]

tls = grpc.ssl_channel_credentials(Path(os.environ["FLEETMQ_TLS_CA"]).read_bytes())
channel = grpc.secure_channel(os.environ["FLEETMQ_URL"].removeprefix("https://"), tls, OPTIONS)
login = base64.b64encode(f"{os.environ['FLEETMQ_USER']}:{os.environ['FLEETMQ_PASSWORD']}".encode()).decode()
has_worked = False


def is_retriable(error):
    """A status without details is a proxy's, such as Traefik's 404 during a restart. At first, it may mean a wrong URL."""
    has_details = any(key == "grpc-status-details-bin" for key, _ in error.trailing_metadata() or ())
    return error.code().name in RETRIABLE or (has_worked and not has_details)


def call(method, request, may_give_up=lambda: True):
    """Retries for 90 s, and then until may_give_up(). gRPC's own policy stops at 5 attempts, which a failover can outlast."""
    global has_worked
    deadline = time.monotonic() + 90
    while True:
        try:
            response = method(request, timeout=20, metadata=[("authorization", f"Basic {login}")])
            has_worked = True
            return response
        except grpc.RpcError as error:
            if not is_retriable(error) or request.ByteSize() > REQUEST_BYTES_MAX:
                raise
            if time.monotonic() > deadline and may_give_up():
                raise
            logging.warning("retrying: %s", error.details())
            time.sleep(1)

"""Follows a job's server-sent events with httpx-sse, and prints each chunk, failure and outcome on a line."""
import sys
import time

import httpx
from httpx_sse import connect_sse


def follow(url):
    last_id = ""
    while True:
        headers = {"Last-Event-ID": last_id} if last_id else {}
        try:
            with httpx.Client(timeout=None, trust_env=False) as client:
                with connect_sse(client, "GET", url, headers=headers) as source:
                    for event in source.iter_sse():
                        last_id = event.id
                        yield event
        except httpx.TransportError:
            pass
        time.sleep(0.5)


for event in follow(sys.argv[1]):
    update = event.json()
    for message in update.get("messages", []):
        print(message["text"], flush=True)
    if event.event == "failure":
        print("failure", flush=True)
    if update.get("outcome"):
        print("outcome", flush=True)
        break

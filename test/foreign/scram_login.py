"""Logs in with scramp over the Connect protocol, and prints the principal that the token belongs to.

Usage: PASSWORD=... scram_login.py URL CA_FILE USER
"""
import json
import os
import ssl
import sys
from base64 import b64decode, b64encode
from urllib.request import HTTPSHandler, ProxyHandler, Request, build_opener

from scramp import ScramClient

url, ca_file, user = sys.argv[1:]
opener = build_opener(ProxyHandler({}), HTTPSHandler(context=ssl.create_default_context(cafile=ca_file)))


def call(method, body, **headers):
    headers.update({"content-type": "application/json", "connect-protocol-version": "1"})
    request = Request(f"{url}/rustmq.client.AuthService/{method}", json.dumps(body).encode(), headers)
    with opener.open(request) as response:
        return json.load(response)


def authenticate(message, conversation_id=""):
    auth_data = b64encode(message.encode()).decode()
    return call("Authenticate", {"mechanism": "SCRAM-SHA-256", "authData": auth_data, "conversationId": conversation_id})


scram = ScramClient(["SCRAM-SHA-256"], user, os.environ["PASSWORD"])
first = authenticate(scram.get_client_first())
scram.set_server_first(b64decode(first["authData"]).decode())
final = authenticate(scram.get_client_final(), first["conversationId"])
scram.set_server_final(b64decode(final["authData"]).decode())
print(json.dumps(call("WhoAmI", {}, authorization=f"Bearer {final['sessionToken']}")["principal"]))

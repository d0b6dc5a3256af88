"""Sends a text and a binary message over AMQP 1.0, and stays connected until stdin ends."""
import json
import sys

from proton import Message
from proton.utils import BlockingConnection

given = json.loads(sys.stdin.readline())
connection = BlockingConnection(
    given["host"], user=given["username"], password=given["password"], virtual_host="vhost:" + given["vhost"],
    allowed_mechs="PLAIN", allow_insecure_mechs=True)
sender = connection.create_sender("/queues/" + given["queue"])
sender.send(Message(body="text", subject="paid", id=7, durable=True))
sender.send(Message(body=b"bytes", inferred=True, correlation_id=b"\x00\x01", durable=True))
sys.stdin.read()
connection.close()

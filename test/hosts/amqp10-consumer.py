"""Consumes over AMQP 1.0. It ignores the end of its link, and subscribes again only on a new connection."""
import json
import sys

from proton.handlers import MessagingHandler
from proton.reactor import Container

given = json.load(sys.stdin)


class Consumer(MessagingHandler):
    def on_start(self, event):
        connection = event.container.connect(
            given["hostname"], user=given["username"], password=given["password"], reconnect=False,
            allowed_mechs="PLAIN", allow_insecure_mechs=True)
        event.container.create_receiver(connection, "/queues/" + given["queue"])

    def on_link_error(self, event):
        pass


while True:
    Container(Consumer()).run()

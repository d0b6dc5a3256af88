"""Usage: send COUNT | work. Each task retries once, and then prints its number. BROKER and QUEUE come from the environment."""
import os
import sys

from celery import Celery
from kombu import Queue

name = os.environ["QUEUE"]
app = Celery("tasks", broker=os.environ["BROKER"])
app.conf.update(
    task_queues=[Queue(name, routing_key=name, no_declare=True)],
    task_default_queue=name,
    # Quorum queues refuse a global prefetch count, and 4.3 refuses the transient queues of remote control.
    worker_prefetch_multiplier=0,
    worker_enable_remote_control=False,
    broker_transport_options={"confirm_publish": True},
)


@app.task(bind=True, name="flaky")
def flaky(self, number):
    if self.request.retries == 0:
        raise self.retry(countdown=0)
    os.write(1, f"completed {number}\n".encode())


if sys.argv[1] == "send":
    for number in range(int(sys.argv[2])):
        flaky.delay(number)
else:
    app.worker_main(["worker", "--pool=solo", "--without-gossip", "--without-mingle", "--without-heartbeat"])

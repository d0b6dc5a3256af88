"""A Celery application with default settings, confirms and late acknowledgements."""
import ssl

from celery import Celery
from common import ADDRESSES, CA, PASSWORD, note

app = Celery('tasks', broker=[f'amqp://app:{PASSWORD}@{address}:5671/tasks' for address in ADDRESSES])
app.conf.update(broker_use_ssl=dict(ca_certs=CA, cert_reqs=ssl.CERT_REQUIRED), task_acks_late=True,
                broker_transport_options=dict(confirm_publish=True), broker_connection_max_retries=None)


@app.task
def work(key):
    note('celery.got', key)

"""An AMQP client that shares no code with rabbitctl: pika carries the frames, and this file writes and reads the bytes
of the properties, because pika forgets the types of numbers too.

usage: other-client.py URL samples QUEUE [stream] | URL inexact QUEUE | URL take QUEUE COUNT [stream]
Prints the messages that it sent or took as JSON. A header is its type tag and its bytes.
"""
import hashlib
import json
import struct
import sys

import pika

NAMES = '''content_type content_encoding headers delivery_mode priority correlation_id reply_to expiration message_id
timestamp type user_id app_id cluster_id'''.split()
WIDTHS = dict(t=1, b=1, B=1, s=2, u=2, I=4, i=4, l=8, T=8, f=4, d=8, D=5, V=0, delivery_mode=1, priority=1, timestamp=8)


def short(data): return bytes([len(data)]) + data
def long(data): return struct.pack('>I', len(data)) + data
def number(tag, layout, *values): return tag + struct.pack('>' + layout, *values)
def table(fields): return long(b''.join(short(name.encode()) + value for name, value in fields.items()))
def array(*values): return b'A' + long(b''.join(values))
def text(value): return b'S' + long(value.encode())


EVERY_TYPE = {
    'true': b't\1', 'false': b't\0', 'void': b'V', 'string': text('grüß \0 \ufffd 🐇'), 'empty': text(''),
    'int8': number(b'b', 'b', -128), 'uint8': number(b'B', 'B', 255), 'int16': number(b's', 'h', 1),
    'uint16': number(b'u', 'H', 65535), 'int32': number(b'I', 'i', 1), 'uint32': number(b'i', 'I', 2**32 - 1),
    'int64': number(b'l', 'q', 1), 'largest': number(b'l', 'q', 2**63 - 1), 'smallest': number(b'l', 'q', -2**63),
    'float': number(b'f', 'f', 0.1), 'double': number(b'd', 'd', 2.0), 'minus zero': number(b'd', 'd', -0.0),
    'timestamp': number(b'T', 'Q', 1798000000), 'bytes': b'x' + long(bytes(range(256))),
    'array': array(number(b's', 'h', 7), text('a'), array(), b'F' + table({'n': number(b'I', 'i', 3)})),
    'table': b'F' + table({'!': text('int8'), 'value': number(b'B', 'B', 1), '__proto__': b'F' + table({})}),
}
DECIMALS = {'decimal': number(b'D', 'Bi', 2, 1230), 'negative': number(b'D', 'Bi', 3, -5)}


class Raw(pika.BasicProperties):
    def __init__(self, **values):
        super().__init__()
        flags = sum(0x8000 >> NAMES.index(name) for name in values)
        self.raw = struct.pack('>H', flags) + b''.join(values[name] for name in NAMES if name in values)

    def encode(self):
        return [self.raw]

    def decode(self, encoded, offset=0):
        self.raw = encoded[offset:]
        return self


pika.spec.props[pika.BasicProperties.INDEX] = Raw


def samples(user, for_stream):
    texts = dict(content_type='text/x', content_encoding='é', correlation_id='c', reply_to='', expiration='86400000',
                 message_id='m', type='t', user_id=user, app_id='a')
    every = {name: short(value.encode()) for name, value in texts.items()}
    # A quorum queue of 4.3 gives the other messages priority 4, and would deliver a lower one after them.
    every.update(delivery_mode=b'\2', priority=b'\4', timestamp=struct.pack('>Q', 1798000000))
    # A stream turns bytes into a string, which amqplib can publish only if it is UTF-8.
    headers = {**EVERY_TYPE, 'bytes': b'x' + long(b'text')} if for_stream else EVERY_TYPE
    return [
        ('paid', Raw(headers=table(headers), **every), bytes(range(256))),
        ('', Raw(), b''),
        # The broker closes a connection that sends a decimal to a stream.
        ('päid.2', Raw(headers=table({} if for_stream else DECIMALS)), '\ufeff{"a":\r\n"\u2028🐇"}'.encode()),
        ('large', Raw(delivery_mode=b'\1'), hashlib.shake_128(b'').digest(300_000)),
        ('copy', Raw(headers=table({'CC': array(text('bystander'))})), b'\xff\xfe'),
    ]


def inexact(*_):
    odd = Raw(correlation_id=short(b'\xff\0'), headers=table({'trace': b'S' + long(b'\xc3')}))
    return [('plain', Raw(), b'first'), ('odd', odd, b'second')]


def read_value(data):
    tag = chr(data[0])
    start, size = (1, WIDTHS[tag]) if tag in WIDTHS else (5, struct.unpack_from('>I', data, 1)[0])
    content, rest = data[start:start + size], data[start + size:]
    if tag == 'F':
        fields = {}
        while content:
            name = content[1:1 + content[0]].decode()
            fields[name], content = read_value(content[1 + content[0]:])
        return fields, rest
    if tag == 'A':
        values = []
        while content:
            value, content = read_value(content)
            values.append(value)
        return values, rest
    return f'{tag}:{content.hex()}', rest


def describe(key, properties, body):
    found = {'routing_key': key, 'body': hashlib.sha256(body).hexdigest(), 'headers': {}}
    flags, data = struct.unpack_from('>H', properties.raw)[0], properties.raw[2:]
    for name in (name for index, name in enumerate(NAMES) if flags & 0x8000 >> index):
        if name == 'headers':
            found[name], data = read_value(b'F' + data)
        else:
            size = WIDTHS.get(name) or 1 + data[0]
            found[name], data = data[:size].hex(), data[size:]
    found['headers'].pop('x-stream-offset', None)
    return found


def send(channel, queue, messages):
    channel.confirm_delivery()
    channel.exchange_declare('samples', 'fanout')
    channel.queue_bind(queue, 'samples')
    for key, properties, body in messages:
        channel.basic_publish('samples', key, body, properties, mandatory=True)
    channel.exchange_delete('samples')
    return messages


def take(channel, queue, count, arguments):
    channel.basic_qos(prefetch_count=count)
    messages = []
    for method, properties, body in channel.consume(queue, arguments=arguments, inactivity_timeout=60):
        channel.basic_ack(method.delivery_tag)
        messages.append((method.routing_key, properties, body))
        if len(messages) == count:
            return messages


url, action, queue, *more = sys.argv[1:]
parameters = pika.URLParameters(url)
with pika.BlockingConnection(parameters) as connection:
    if action == 'take':
        handled = take(connection.channel(), queue, int(more[0]), {'x-stream-offset': 'first'} if more[1:] else {})
    else:
        make = {'samples': samples, 'inexact': inexact}[action]
        handled = send(connection.channel(), queue, make(parameters.credentials.username, bool(more)))
print(json.dumps([describe(*message) for message in handled]))

"""aio-pika with connect_robust, as a user with topic permissions and limits. Usage: track.py worker|sender"""
import aio_pika, asyncio, json, logging, os, sys, time, uuid
logging.basicConfig(format='%(asctime)s %(name)s %(message)s')

def note(flow, event, id):
    with open(os.environ['WORK'] + '/ledger', 'a') as out:
        out.write(json.dumps({'t': time.time(), 'flow': flow, 'event': event, 'id': id}) + '\n')

async def main(role):
    note(f'aiopika.{role}.process', 'start', '')
    link = await aio_pika.connect_robust(f'amqp://track:track@{os.environ["LB"]}:5672/track')
    ch = await link.channel()
    events = await ch.declare_exchange('events', 'topic', durable=True)
    if role == 'worker':
        await ch.set_qos(prefetch_count=10)
        for name in 'van', 'bike', 'ship':
            queue = await ch.declare_queue(name, durable=True)
            await queue.bind(events, f'gps.{name}.*')
            if name == 'van':
                async def got(message):
                    async with message.process(): note('aiopika.gps', 'got', message.body.decode())
                await queue.consume(got)
        await asyncio.Future()
    routed = set()
    while True:
        for flow, key in ('aiopika.gps', 'gps.van.7'), ('acm.federation', 'gps.audit.7'):
            await asyncio.sleep(1)
            try:
                id = uuid.uuid4().hex
                answer = await events.publish(aio_pika.Message(id.encode(), delivery_mode=2), key, timeout=10)
                # A returned message raises nothing. Until the worker has first bound its queue, that is no loss.
                if not hasattr(answer, 'delivery'): routed.add(flow)
                if flow in routed: note(flow, 'confirmed', id)
                else: note(flow, 'error', 'unroutable')
            except Exception as error: note(flow, 'error', repr(error))
asyncio.run(main(sys.argv[1]))

import { once } from 'node:events';
import { connect } from 'node:net';
import { until } from '../../lab/until.ts';
import type { Broker } from './broker.ts';

const text = (value: string) => [0, value.length, ...Buffer.from(value)];

/** Connects to the persistent session `id` over MQTT 5. It never acknowledges a message. All packets must be short. */
export async function mqttSession({ host, vhost }: Broker, id: string) {
  const socket = connect(1883, host.address).on('error', () => {});
  const packets: Buffer[] = [];
  let unread = Buffer.of();
  socket.on('data', (more: Buffer) => {
    unread = Buffer.concat([unread, more]);
    for (let size = 2 + (unread[1] ?? 0); unread.length >= size; size = 2 + (unread[1] ?? 0)) {
      packets.push(unread.subarray(0, size));
      unread = unread.subarray(size);
    }
  });
  const send = (type: number, body: readonly number[]) => socket.write(Buffer.of(type, body.length, ...body));
  const next = (type: number) =>
    until(`an MQTT packet of type ${type}`, () => packets.find(([first = 0]) => first >> 4 === type));
  const expiresInAnHour = [5, 17, 0, 0, 14, 16];
  const login = [...text(`${vhost}:${vhost}`), ...text('secret')];
  send(16, [...text('MQTT'), 5, 0xc0, 0, 0, ...expiresInAnHour, ...text(id), ...login]);
  await next(2);
  return {
    /** With QoS 1. */
    subscribe(filter: string, { noLocal = false } = {}) {
      send(130, [0, 1, 0, ...text(filter), noLocal ? 5 : 1]);
      return next(9);
    },
    unsubscribe(filter: string) {
      send(162, [0, 2, 0, ...text(filter)]);
      return next(11);
    },
    firstMessage: async () => (await next(3)).toString('latin1'),
    async end() {
      send(224, []);
      await once(socket.end(), 'close');
    },
  };
}

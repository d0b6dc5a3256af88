import { ApiUnavailable } from '../../../src/api/errors.ts';
import type { ManagementApi, RequestOptions } from '../../../src/api/management-api.ts';
import { explainRefusal } from '../../../src/api/status-errors.ts';
import { TimedOut } from '../../../src/errors.ts';
import { itemsByRequest } from '../../helpers/items-by-request.ts';
import { answerOf } from './answers.ts';
import type { Life } from './life.ts';
import { type SimulatedNode, serves, type World } from './world.ts';

/** The default request timeout in ms, as the rolling commands set it for the real client. */
const defaultTimeout = 30_000;

/** One node's listener, as one rabbitctl process reaches it. */
export function simulatedApi(world: World, node: SimulatedNode, life: Life): ManagementApi {
  const where = `${node.name.split('@')[1]}:15672`;
  // A kept-alive connection survives a drain.
  const kept = world.random.chance(0.3);
  const request: ManagementApi['request'] = async (method, path, options = {}) => {
    if (hangs(world, node)) return hang(life, where, options);
    if (method === 'POST' && path === 'definitions' && world.importMs > 0) {
      if (world.importMs > (options.deadline ?? defaultTimeout)) return hang(life, where, options);
      await life.wait(world.importMs);
    }
    const sent = options.chunks === undefined ? options.body : await readAll(options.chunks());
    const { status, body } = await life.ask(() => {
      const hears = serves(node) && (!node.drained || kept);
      if (!hears) throw new ApiUnavailable('refused', `nothing listens on ${where}`, { reached: false });
      if (node.api === 'refuses') return { status: 401, body: { error: 'not_authorised', reason: 'Login failed' } };
      if (node.api === 'fails') return { status: 500, body: { error: 'internal', reason: 'simulated' } };
      if (method === 'GET' && world.failsRead(node.name, `${path} ${JSON.stringify(options.query)}`))
        return { status: 503, body: { error: 'service_unavailable', reason: 'simulated' } };
      return world.sampled(path, options.query ?? {}) ?? answerOf(world, node, method, path, sent);
    });
    if (status < 300) return body;
    throw explainRefusal({
      ...{
        status,
        text: JSON.stringify(body),
        location: undefined,
        server: undefined,
        where,
        request: `${method} /api/${path}`,
        path,
      },
      ...{ username: 'ops', credentialsGiven: true },
    });
  };
  return {
    url: `http://${where}`,
    request,
    stream: async function* (method, path, options) {
      yield Buffer.from(JSON.stringify(await request(method, path, options)));
    },
    items: itemsByRequest(request),
    close: async () => {},
  };
}

async function readAll(chunks: AsyncIterable<Uint8Array>): Promise<unknown> {
  const all: Uint8Array[] = [];
  for await (const chunk of chunks) all.push(chunk);
  return JSON.parse(Buffer.concat(all).toString());
}

/** A machine without power does not answer; a running machine at least refuses the connection. */
const hangs = (world: World, node: SimulatedNode): boolean =>
  node.api === 'hangs' || (!node.on && world.random.chance(0.2));

async function hang(life: Life, where: string, { deadline, failoverTimeout: share }: RequestOptions): Promise<never> {
  // Rounded to whole seconds, because the time that FailoverApi leaves of a deadline depends on the real clock.
  const ms = Math.round(Math.min(deadline ?? defaultTimeout, share ?? defaultTimeout, defaultTimeout) / 1000) * 1000;
  await life.ask(() => undefined);
  await life.wait(ms);
  if (share !== undefined) throw new ApiUnavailable('timeout', `no answer from ${where}`, { reached: false });
  throw new TimedOut(`no answer from ${where} within ${ms / 1000} s`);
}

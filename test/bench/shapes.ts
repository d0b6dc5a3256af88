import { hash } from 'node:crypto';

const ranges = {
  vhosts: [10, 2000],
  queues: [500, 10_000],
  bindings: [500, 30_000],
  policies: [10, 2000],
  users: [10, 5000],
  /** Each has a channel and a consumer. */
  connections: [50, 5000],
} as const;

/** How many objects a cluster has, beside those of the virtual host `shop`, which is the same in every cluster. */
export type Shape = Readonly<Record<keyof typeof ranges, number>>;

const named: Readonly<Record<string, Shape>> = {
  small: { vhosts: 2, queues: 20, bindings: 40, policies: 2, users: 5, connections: 10 },
  large: { vhosts: 100, queues: 3000, bindings: 6000, policies: 100, users: 300, connections: 300 },
};

/** Reads `small`, `large` or a seed such as `7`, each optionally with changes: `large,queues=2000,users=10`. */
export function shapeOf(text: string): Shape {
  const [name = '', ...changes] = text.split(',');
  const shape = { ...(/^\d+$/.test(name) ? drawShape(name) : named[name]) };
  if (shape.vhosts === undefined) throw new Error(`${name} is neither small, large nor a number`);
  for (const change of changes) {
    const [, kind = '', count] = /^(\w+)=([1-9]\d*)$/.exec(change) ?? [];
    if (!Object.hasOwn(ranges, kind)) throw new Error(`${change} is not KIND=COUNT; kinds: ${Object.keys(ranges)}`);
    shape[kind as keyof Shape] = Number(count);
  }
  // Each virtual host has a queue for its consumers.
  return { ...shape, queues: Math.max(shape.queues ?? 0, shape.vhosts) } as Shape;
}

/** Within its range, each order of magnitude is equally likely. */
function drawShape(seed: string): Shape {
  const counts = Object.entries(ranges).map(([kind, [least, most]]) => {
    const share = hash('sha256', `${seed} ${kind}`, 'buffer').readUInt32BE() / 2 ** 32;
    return [kind, Math.round(least * (most / least) ** share)];
  });
  return Object.fromEntries(counts);
}

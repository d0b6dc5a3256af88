import { afterAll, beforeAll, expect, test } from 'vitest';
import type { QueueDescription } from '../../../src/describe/queue.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { openTraffic } from '../balance-traffic.ts';
import { Watched } from '../processes.ts';
import { adviceFollower, health } from './follow.ts';

interface Said {
  readonly check: string;
  readonly names: readonly string[];
}

withLab('trixie', 'queues that do not balance', (lab) => {
  const { run, start, addVhost, follow, awaitText, expectGone } = adviceFollower(lab, { members: 1 });
  const report = health('--api-only', '--vhosts', 'bad');
  let good: Awaited<ReturnType<typeof openTraffic>>;
  let bad: typeof good;
  const described = async (vhost: string, name: string): Promise<QueueDescription> =>
    JSON.parse(await run('describe-queue', name, '-p', vhost, '-o', 'json'));
  const messagesOf = ({ health }: QueueDescription) => health?.findings.map(({ message }) => message).join('\n');
  /** What `health` says about the queues of a virtual host, as `CHECK QUEUE`. */
  const saidAbout = async (vhost: string) => {
    const { stdout } = await new Watched(start(...health('--api-only', '--vhosts', vhost, '-o', 'json'))).ended;
    const { findings, notes } = JSON.parse(stdout);
    return [...findings, ...notes].flatMap(({ check, names = [] }: Said) =>
      names.filter((name) => name.endsWith(` in ${vhost}`)).map((name) => `${check} ${name.split(' ').at(-3)}`),
    );
  };

  beforeAll(async () => {
    const { hosts, username, password } = lab();
    const login = { hostname: hosts[0]?.address ?? '', username, password };
    for (const vhost of ['good', 'bad']) await addVhost(vhost);
    [good, bad] = [await openTraffic({ ...login, vhost: 'good' }), await openTraffic({ ...login, vhost: 'bad' })];
    await good.healthy();
    await bad.faulty();
  });
  afterAll(() => Promise.all([good.close(), bad.close()]));

  test('healthy traffic gets no word, also while consumers join an old backlog', async () => {
    const said = new Set<string>();
    const watchUntil = (backlog: number) =>
      until(
        `a backlog of ${backlog} behind the slow consumer`,
        async () => {
          for (const line of await saidAbout('good')) said.add(line);
          return Number((await described('good', 'slow')).messages) > backlog;
        },
        { seconds: 150, every: 500 },
      );
    // It grows by 2.5 messages a second, so the rules have had their minute.
    await watchUntil(210);
    await good.joinLate();
    await watchUntil(270);
    // These are true for the moment in which a queue is filled.
    expect([...said].filter((line) => !/^unconsumed (late|wait)-/.test(line))).toEqual([]);
  });

  test('describe-queue says that consumers are merely slow', async () => {
    expect((await described('good', 'slow')).health?.findings).toMatchObject([
      { level: 'note', message: expect.stringContaining('slower than the publishers') },
    ]);
    for (const name of ['picky-classic', 'retried-quorum', 'stream', 'trickle'])
      expect(messagesOf(await described('good', name)), name).toBe('');
  });

  test.each(['classic', 'quorum'])('one consumer of a %s queue is the single active one', async (type) => {
    const { consumers } = await described('good', `single-${type}`);
    expect(consumers?.map(({ active }) => active).toSorted()).toEqual([false, true]);
  });

  test('each remainder is named, and a consumer at the limit of its channel is not free', async () => {
    expect((await saidAbout('bad')).filter((line) => !line.endsWith('handover')).toSorted()).toEqual([
      'dropped mail',
      'dropped orders',
      'stalled shared-busy',
      'unaccounted short',
    ]);
  });

  test('a failed handover is a warning, and ends with the connection of a consumer', async ({ skip }) => {
    const queue = await described('bad', 'handover');
    skip(lab().suite !== 'trixie', 'the fault is known for 4.0.5');
    expect(queue.consumers?.map(({ active }) => active)).toEqual([false, false]);
    expect(queue.health?.findings).toMatchObject([{ check: 'unaccounted', level: 'warning' }]);
    await awaitText([...report, '--nagios'], 'a consumer is free');
    await awaitText(report, 'a consumer is free: handover in bad (0 held, 82 waiting)');
    await follow('close_connection', ['describe-queue', 'handover', '-p', 'bad'], { confirm: true });
    await until('the backlog to go', async () => (await described('bad', 'handover')).messages === 0);
    expect(await saidAbout('bad')).not.toContain('unaccounted handover');
  });

  test('a cycle gets no advice to declare what exists', async () => {
    const text = await run('describe-queue', 'short', '-p', 'bad');
    expect(text).toMatch(/Their route exists, and leads to long\..*cycle.*x-death/s);
    expect(text).not.toContain('declare_');
  });

  test('dead letters with an unbound key are found by their route, or by counting their arrivals', async () => {
    expect(messagesOf(await described('bad', 'orders'))).toContain('did not route them to orders-parked');
    const mail = ['describe-queue', 'mail', '-p', 'bad'];
    expect(await awaitText(mail, 'routes the key send')).not.toContain('declare_exchange');
    await follow('declare_binding --source failed --destination --routing-key send', mail, {
      fill: { QUEUE: 'parked' },
    });
    await until('dead letters to arrive', async () => Number((await described('bad', 'parked')).messages) > 0);
    await expectGone('routes the key send', mail);
  });
});

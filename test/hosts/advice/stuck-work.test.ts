import { afterAll, beforeAll, expect, test } from 'vitest';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { startWork } from '../stuck-work.ts';
import { adviceFollower, health } from './follow.ts';

interface Said {
  readonly check: string;
  readonly names: readonly string[];
  readonly advice: string;
}

for (const suite of ['3.13', 'forky'])
  withLab(suite, 'the advice about stuck work', (lab) => {
    const { run, follow, awaitText, expectGone } = adviceFollower(lab, { members: 1 });
    const quiet = ['--api-only', '--skip', 'clock,disk,feature-flags,deprecated-features'];
    const report = health('--api-only');
    let work: Awaited<ReturnType<typeof startWork>>;
    const stuckNotes = async (): Promise<readonly Said[]> => {
      const { notes } = JSON.parse(await run('health', ...quiet, '--queue-length', 'off', '-o', 'json'));
      return notes.filter(({ check }: Said) => ['stalled', 'requeued', 'hoarded'].includes(check));
    };

    beforeAll(async () => {
      const { hosts, username, password } = lab();
      await run('set_permissions', username, '.*', '.*', '.*');
      work = await startWork({ hostname: hosts[0]?.address ?? '', username, password });
    });
    afterAll(() => work.close());

    test('names each stuck queue with its client, and never a working one', async () => {
      const named = new Set<string>();
      const notes = await until(
        'all stuck queues to be named',
        async () => {
          const now = await stuckNotes();
          const lines = now.flatMap(({ check, names }) =>
            names.map((name) => `${check} ${name.replace('queue ', '')}`),
          );
          for (const line of lines) named.add(line);
          if (lines.length < 6) throw new Error(lines.join());
          return now;
        },
        { seconds: 150, every: 3000 },
      );
      const expected = ['hoarded hoard', 'requeued poison', 'stalled hung'];
      expect([...named].sort()).toEqual(expected.flatMap((one) => [`${one}-classic`, `${one}-quorum`]));
      const advice = notes.map((note) => note.advice).join('\n');
      for (const type of ['classic', 'quorum']) {
        expect(advice).toMatch(new RegExp(`"hung-${type}-2" of user ops from \\S+ \\(prefetch 80\\)`));
        expect(advice).toContain(`On poison-${type}: "poison-${type}-1" of`);
        expect(advice).toMatch(new RegExp(`On hoard-${type}: "hoard-${type}-1" of [^,]+ \\(no prefetch\\)$`, 'm'));
      }
    });

    test('a threshold makes a warning, also for a monitoring system', async () => {
      await awaitText(['health', ...quiet, '--queue-length', 'off', '--nagios', '--stalled', '0'], 'WARNING');
    });

    test('a long queue leads to the client that is stuck', async () => {
      const long = health('--api-only', '--queue-length', '100');
      const text = await awaitText(long, 'are stuck');
      expect(/If the consumers of (.*) work/.exec(text)?.[1]).not.toMatch(/hung|poison|hoard/);
      expect(/The consumers of (.*) are stuck/.exec(text)?.[1]).toMatch(/^((hung|poison|hoard)-\w+,? ){5}and 1 more$/);
      expect(await follow('list_consumers --all-vhosts', long)).toMatch(/hung-quorum\tops\t[\d.]+\thung-quorum-2/);
    });

    test('a looping queue gets a dead letter exchange', async () => {
      // The queues whose consumers reject everything get the same advice.
      await follow('set_policy --apply-to', [...report, '--dropped', 'off'], { fill: { EXCHANGE: 'amq.fanout' } });
      expect(await run('list_policies')).toMatch(/poison-\w+-dead-letters/);
    });

    test('closing a connection returns its messages', async () => {
      const [, client = ''] = /Close that of ("\S+")/.exec(await awaitText(report, 'Close that of')) ?? [];
      await follow('close_connection', report, { confirm: true });
      await expectGone(client, report);
    });

    test('a connection at its limit of channels is named', async () => {
      for (let count = 0; count < 60; count++) await (await work.open('modest')).createChannel();
      const leaky = await work.open('leaky', { channelMax: 20 });
      for (let count = 0; count < 20; count++) await leaky.createChannel();
      expect(await awaitText(report, '(20 of 20)')).toContain('limit of channels: "leaky" of user ops');
      expect(await follow('list_connections --group-clients --sort=-channels', report)).toContain('leaky');
    });

    test('a memory alarm says what is large, and which consumer it blocks', async () => {
      const channel = await (await work.open('relay')).createChannel();
      await channel.prefetch(1);
      await channel.consume('hung-quorum', () => {});
      await run('-n', lab().hosts[0]?.node ?? '', 'set_vm_memory_high_watermark', 'absolute', '10MB');
      try {
        await awaitText(report, 'has a memory alarm');
        channel.sendToQueue('idle-classic', Buffer.from('x'));
        const text = await awaitText(report, 'on the same connection: "relay" of user ops');
        expect(text).toMatch(/The largest parts of the memory of \S+: \w+ \d+ MB/);
        expect(text).toContain('In the cluster: queues 17, connections');
        expect(text).not.toContain('"publisher"');
        await awaitText(report, '(prefetch 1, blocked by an alarm)');
      } finally {
        await run('-n', lab().hosts[0]?.node ?? '', 'set_vm_memory_high_watermark', '0.4');
      }
    });
  });

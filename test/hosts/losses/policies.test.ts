import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { rabbitVersionAt } from '../../lab/management.ts';
import { withLab } from '../../lab/with-lab.ts';
import { Broker } from '../move-vhost/broker.ts';
import { Operator } from '../operator.ts';
import { runningMembers } from '../states.ts';

/** Port 1 leaves only the node tool. */
const routes = [
  ['HTTP and SSH', 15672, []],
  ['HTTP alone', 15672, ['--api-only']],
  ['the node alone', 1, []],
] as const;
const [classic, quorum] = [{ 'x-queue-type': 'classic' }, { 'x-queue-type': 'quorum' }];
const stream = { 'x-queue-type': 'stream', 'x-stream-max-segment-size-bytes': 1000 };

withLab('3.13', 'policy writes', (lab) => {
  const host = (index: number) => lab().hosts[index] as LabHost;
  let scenes = 0;
  beforeAll(async () => {
    if ((await runningMembers(host(0))).length < 3) await lab().formCluster();
  });

  describe.each(routes)('through %s', (_, port, options) => {
    /** The queues are led by another node than the one that is asked. */
    async function scene() {
      const broker = new Broker('lab', lab(), host(1), `policies${scenes++}`);
      await broker.create();
      const operator = new Operator(lab(), { hosts: [host(0)], api: { url: `http://{host}:${port}` } });
      onTestFinished(async () => {
        operator.leave();
        await broker.remove();
      });
      const type = async (line: string, code: number) => {
        const words = line.replace('-p V', `-p ${broker.vhost}`).split(' ');
        const ran = await operator.run(...options, ...words);
        expect(ran.code, `${line}\n${ran.stdout}${ran.stderr}`).toBe(code);
        if (code === 0 && !line.includes('--allow')) expect(ran.stderr).not.toContain('Warning');
        return ran.stderr;
      };
      const count = (queue: string) => broker.use(async (channel) => (await channel.checkQueue(queue)).messageCount);
      const policy = (name: string, priority: number, definition: object) =>
        broker.ask('PUT', `policies/V/${name}`, { pattern: '^q', priority, definition });
      return { broker, type, count, policy };
    }

    test('an uncovered limit is refused just after a publish, and deletes what was named', async () => {
      const { broker, type, count, policy } = await scene();
      await policy('small', 0, { 'max-length': 5 });
      await policy('big', 5, { 'max-length': 1000 });
      await Promise.all([broker.fill('qc', 50, classic), broker.fill('qq', 50, quorum)]);
      expect(await type('clear_policy -p V big --yes', 69)).toMatch(/("q[cq]" .*delete 45 of 50.*"small".*\n.*){2}/);
      await type('set_operator_policy -p V cap ^qc {"max-length":50}', 0);
      await type(
        'set_parameter -p V operator_policy cap {"pattern":"^qc","definition":{"max-length":9},"priority":0,"apply-to":"all"}',
        69,
      );
      expect([await count('qc'), await count('qq')]).toEqual([50, 50]);
      await type('clear_policy -p V big --allow-message-loss', 0);
      await expect.poll(async () => [await count('qc'), await count('qq')], { timeout: 20_000 }).toEqual([5, 5]);
    });

    test('sizes and streams are judged by what they hold', async () => {
      const { broker, type, count } = await scene();
      for (let batch = 0; batch < 4; batch++) await broker.fill('qs', 200, stream);
      await broker.fill('qc', 50, classic);
      expect(await type('set_policy -p V p ^q {"max-length-bytes":40}', 69)).toMatch(/(?=.*"qc")(?=.*"qs")/s);
      await type('set_policy -p V p ^qc {"max-length-bytes":90}', 0);
      if (options.length === 0) await type('set_policy -p V s ^qs {"max-age":"1h","max-length-bytes":9000000}', 0);
      expect(await count('qc')).toBe(50);
    });

    test('a dead letter exchange is not displaced, and a TTL deletes nothing', async () => {
      const { broker, type, count, policy } = await scene();
      await policy('dead', 0, { 'dead-letter-exchange': 'amq.fanout' });
      await Promise.all([broker.fill('qc', 50, classic), broker.fill('qq', 50, quorum)]);
      expect(await type('set_policy -p V ttl ^q {"message-ttl":1} --priority 1', 69)).toContain('dead letter exchange');
      await type('clear_policy -p V dead', 0);
      await type('set_policy -p V ttl ^q {"message-ttl":1}', 0);
      await type('set_policy -p V other ^other {"max-length":0}', 0);
      expect([await count('qc'), await count('qq')]).toEqual([50, 50]);
    });

    test('a classic queue is cut by a limit that comes together with reject-publish', async () => {
      const { broker, type, count } = await scene();
      await Promise.all(['qa', 'qb'].map((name) => broker.fill(name, 50, classic)));
      const both = '{"max-length":5,"overflow":"reject-publish"}';
      expect(await type(`set_policy -p V a ^qa ${both} --allow-message-loss`, 0)).toContain('45 of 50');
      await type('set_policy -p V b ^qb {"overflow":"reject-publish"}', 0);
      await type(`set_policy -p V b ^qb ${both}`, 0);
      expect([await count('qa'), await count('qb')]).toEqual([5, 50]);
    });

    test('the end of mirroring does not cut a quorum queue', async ({ skip }) => {
      skip(!(await rabbitVersionAt(host(0).address)).startsWith('3.13.'));
      const { broker, type, count, policy } = await scene();
      await policy('ha', 0, { 'ha-mode': 'all', 'max-length': 5 });
      await broker.fill('qq', 50, quorum);
      expect(await type('remove_classic_queue_mirroring_from_policies --yes', 69)).toContain('45 of 50');
      expect(await count('qq')).toBe(50);
    });
  });
});

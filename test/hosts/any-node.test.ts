import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import type { Queue } from '../../src/api/queues.ts';
import { until } from '../lab/until.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { describeFaults } from './any-node/faults.ts';
import { moves, type Row, reads } from './any-node/rows.ts';
import { fill, type Role, roles, Scene } from './any-node/scene.ts';
import { disableStatistics } from './plan-data.ts';
import { screenOf } from './processes.ts';
import { ensureCluster, outputOf, toolSays } from './states.ts';

for (const suite of ['3.13', '4.2', 'forky'])
  withOwnLab({ suite, hosts: 3, prefix: 'cany' }, 'a result does not depend on the node that answers', (lab) => {
    const consumable = ['classic', ...(suite === '3.13' ? ['mirrored'] : []), 'quorum'];
    const types = [...consumable, 'stream'];
    let scene: Scene;

    /** Each role has a virtual host of its name, with the same queues. */
    async function declareQueues(vhost: Role) {
      await scene.ask('PUT', `vhosts/${vhost}`, {});
      const definition = { 'max-length': 10 };
      await scene.ask('PUT', `policies/${vhost}/limit`, { pattern: '^(classic|quorum)$', definition });
      if (types.includes('mirrored'))
        await scene.ask('PUT', `policies/${vhost}/mirrors`, {
          pattern: '^mirrored',
          definition: { ...definition, 'ha-mode': 'exactly', 'ha-params': 2 },
        });
      await scene.client('leader', vhost, async (channel) => {
        for (const type of types) await fill(channel, type, type, 7);
        for (const type of consumable)
          await fill(channel, `${type}.dead`, type, 5, { headers: { 'NServiceBus.FailedQ': type } });
        await fill(channel, 'consumed', 'quorum', 0);
        await fill(channel, 'split.shard-1', 'quorum', 4);
      });
    }

    const awaitStatistics = (vhost: Role, name: string, wanted: Queue) =>
      until(`the statistics of ${name} in ${vhost}`, async () => {
        expect(await scene.ask('GET', `queues/${vhost}/${name}`)).toMatchObject(wanted);
        return true;
      });

    async function check(role: Role, [line, ...patterns]: Row, input?: string) {
      const inVhost = (text: string) => text.replaceAll('V', role);
      const output = await scene.run(role, inVhost(line), input);
      const unmatched = patterns.filter((pattern) => !new RegExp(inVhost(pattern)).test(output));
      expect.soft(unmatched, `${line} through the ${role}:\n${output}\n`).toEqual([]);
    }

    const throughEach = (work: (role: Role) => Promise<unknown>) => Promise.all(roles.map(work));

    beforeAll(async () => {
      scene = new Scene(lab());
      const [leader, outsider] = [scene.host('leader'), scene.host('outsider')];
      await throughEach(async (role) =>
        outputOf('enable', await scene.host(role).run(['rabbitmq-plugins', 'enable', 'rabbitmq_shovel'])),
      );
      await ensureCluster(leader, scene.host('follower'));
      for (const role of roles) await declareQueues(role);
      // It joins last, so it has no replica.
      for (const step of [['stop_app'], ['join_cluster', leader.node], ['start_app']])
        await toolSays(outsider, ...step);
      await outsider.awaitBroker();
      for (const type of types)
        await throughEach((role) => awaitStatistics(role, type, { messages: 7, node: leader.node }));
      // The stream coordinator adds a new node within 30 s. Until then, the node's own tool fails there.
      await until('the outsider to serve streams', async () =>
        outputOf('stream_status', await outsider.run(['rabbitmq-streams', 'stream_status', '-p', 'leader', 'stream'])),
      );
    });
    afterAll(() => scene.operator.leave());

    test('lists, checks, plans and refusals', () =>
      throughEach((role) =>
        scene.client('leader', role, async (channel) => {
          await channel.consume('consumed', () => {});
          await awaitStatistics(role, 'consumed', { consumers: 1 });
          for (const row of reads(types, scene.host('leader').node, scene.host('follower').node))
            await check(role, row);
        }),
      ));

    test('the plans for a node and for the leaders', async () => {
      const { node } = scene.host('leader');
      await throughEach(async (role) => {
        await check(role, [`remove-node plan ${node}`, 'classic.* \\(classic, 7 messages\\)']);
        await check(role, [
          `restart-node plan ${node}`,
          'unavailable while this node restarts: .*classic',
          'too few replicas',
        ]);
      });
      const plans = await throughEach((role) => scene.run(role, 'rebalance-leaders plan -o json'));
      expect(plans[0]).toMatch(/exit 0$/);
      expect(plans).toEqual(roles.map(() => plans[0]));
    });

    // A move takes the lock of the cluster, so these run in turn.
    test.each(consumable)('moves between %s queues', async (type) => {
      for (const row of moves(type)) for (const role of roles) await check(role, row);
    });

    test('without statistics: the details of watch, loading, removing and deleting', async () => {
      await disableStatistics(scene.host('leader'), true);
      await throughEach(async (role) => {
        const watch = scene.onTerminal(role, 'watch');
        onTestFinished(() => void watch.child.kill());
        const shows = (keys: string, wanted: RegExp) => {
          watch.child.stdin.write(keys);
          return expect.poll(() => screenOf(watch), { timeout: 60_000, interval: 200 }).toMatch(wanted);
        };
        await shows('', /q quit/);
        await shows('/shard\r', /queues: 3 .*\nsplit/);
        await shows('\r', /4: 4 ready.*members/s);
        watch.child.stdin.write('q');
        for (const type of consumable) {
          const file = `${scene.operator.home}/${role}.${type}`;
          const line = `{"version":1,"routing_key":"${type}","payload":""}\n`;
          await check(role, [`load-messages -p V --to ${type}`, 'is at its max-length of 10'], line.repeat(2));
          const dump = await scene.run(role, `dump-messages -p ${role} ${type} --remove --limit 8 --file ${file}`);
          expect.soft(dump).toMatch(/8 messages.*exit 0$/s);
          await check(role, [`purge_queue -p V ${type}`, 'exit 0']);
          await check(role, [`dump-messages -p V ${type} --yes`, '^[^{]*exit 0']);
          await check(role, [`delete_queue -p V ${type}.dead --api-only`, 'deleted with 3 ready messages']);
        }
        await check(role, ['delete_queue -p V split.shard-1', 'deleted with 4 ready messages']);
        await check(role, ['delete_queue -p V stream --if-unused', 'exit 0']);
      });
      await disableStatistics(scene.host('leader'), false);
    });

    describeFaults(() => scene);
  });

// Follows docs/containers.md on a real Kubernetes. The tests build on each other.
import { expect, test } from 'vitest';
import { imageVersions, withContainerLab } from '../lab/container-lab.ts';
import { until } from '../lab/until.ts';
import { awaitHealthy, block, expectReplicas, loseVolume, repairAdvice, typed, underTraffic } from './pods.ts';

const machineWords = /\b(SSH|sudo|apt|systemd|systemctl|journalctl)\b/;

withContainerLab('kubernetes', 'the StatefulSet of the manual', (lab) => {
  const type = (lines: string) => typed(lab(), lines);
  const forwards = async () => (await lab().type(listForwards)).stdout;
  const expectBacklog = () =>
    until('the backlog', async () => /^backlog\t200$/m.test(await type('rabbitctl list_queues name messages')));

  test('starts, and the commands work with the documented role', async () => {
    lab().write('rabbitmq.yaml', block('# rabbitmq.yaml'));
    lab().write('role.yaml', block('# role.yaml'));
    lab().write('config.toml', block('port_forward'));
    await type(block('create namespace'));
    await type(
      'kubectl apply -f role.yaml; kubectl -n shop create rolebinding ops --role rabbitctl --user ops; cp "$KUBECONFIG" ops.kubeconfig',
    );
    await type(`sed -i 's/"user": { /&"as": "ops", /' ops.kubeconfig`);
    await awaitHealthy(lab());
    const asOps = 'export KUBECONFIG=$PWD/ops.kubeconfig\n';
    expect((await lab().type(`${asOps}kubectl -n shop get statefulsets`)).stderr).toContain('Forbidden');
    const printed = await type(`${asOps}${block('rabbitctl backup')}rabbitctl support-bundle bundle.tar.gz`);
    expect(printed).toMatch(/^shop: ok, 3 of 3 nodes run(, \d+ notes?)?$/m);
    expect(printed.match(/No check failed/g)).toHaveLength(3);
    expect(printed).not.toMatch(machineWords);
    expect((await type('tar -xzOf bundle.tar.gz')).match(/Server startup complete/g)?.length).toBeGreaterThanOrEqual(3);
    expect(await forwards()).toBe('');
  });

  test('a killed rabbitctl leaves no port-forward', async () => {
    await type(`rabbitctl health --every 1 >/dev/null & until ${listForwards}; do sleep 0.2; done; kill -9 $!`);
    await until('the forwards to end', async () => (await forwards()) === '', { seconds: 20 });
  });

  test('a backlog goes into a quorum queue and a stream over forwarded AMQP', async () => {
    const line = (body: number) =>
      `${JSON.stringify({ version: 1, payload: `${body}`, properties: { delivery_mode: 2 } })}\n`;
    await type(
      'rabbitctl declare_queue backlog --queue-type quorum; rabbitctl declare_queue events --queue-type stream',
    );
    lab().write('backlog.jsonl', Array.from({ length: 200 }, (_, index) => line(index)).join(''));
    await type('for queue in backlog events; do rabbitctl load-messages backlog.jsonl --to $queue; done');
    await expectBacklog();
  });

  test('a rollout loses nothing', () =>
    underTraffic(lab(), 'service/mq', async () => {
      await type('kubectl -n shop rollout restart statefulset/mq-server');
      await type('kubectl -n shop rollout status statefulset/mq-server');
      await awaitHealthy(lab());
    }));

  test.each(['mq-server-0', 'mq-server-2'])('%s loses its volume, and the printed command repairs it', (pod) =>
    underTraffic(lab(), 'pod/mq-server-1', async () => {
      await loseVolume(lab(), pod);
      await type(`${await repairAdvice(lab())} --yes`);
      await awaitHealthy(lab());
      for (const queue of ['orders', 'backlog']) await expectReplicas(lab(), queue);
      expect(await type('rabbitctl stream_status events')).toContain(pod);
      await expectBacklog();
    }),
  );

  test('a plan for pods points to the change of image', async () => {
    const { stdout, code } = await lab().type(`rabbitctl rolling-upgrade plan --to ${imageVersions.new}`);
    expect(code).not.toBe(0);
    expect(stdout).toMatch(/check-upgrade.*set image/s);
    expect(stdout).not.toMatch(machineWords);
  });

  test('the upgrade loses nothing, and a monitor reaches the new pods', async () => {
    await type('rabbitctl health --every 5 >monitor.log 2>&1 & echo $! >monitor.pid');
    await underTraffic(lab(), 'service/mq', () => type(block('set image')));
    await awaitHealthy(lab());
    const hasRecovered = async () => / (warning|critical) .*\n\S+ ok\b[^\n]*\n$/s.test(await type('cat monitor.log'));
    await until('the monitor to reach all new pods', hasRecovered, { every: 2000 });
    await type('kill "$(cat monitor.pid)"');
    await expectBacklog();
  });

  test('doctor explains a misspelt setting', async () => {
    await type(`sed 's/total_memory_available/total_memory_availble/' rabbitmq.yaml | sed '/^---/q' | kubectl -n shop apply -f -
kubectl -n shop delete pod mq-server-2`);
    const explains = async () => {
      const { stdout } = await lab().type('rabbitctl doctor mq-server-2');
      if (!stdout.includes('total_memory_availble')) throw new Error(stdout);
      return stdout;
    };
    expect(await until('the reason', explains, { seconds: 240, every: 5000 })).not.toMatch(machineWords);
    await type("sed '/^---/q' rabbitmq.yaml | kubectl -n shop apply -f -; kubectl -n shop delete pod mq-server-2");
    await awaitHealthy(lab());
  });

  test('scaling down loses nothing', async () => {
    await underTraffic(lab(), 'service/mq', () => type(block('remove-node')));
    const members = await type('rabbitctl cluster_status --output json');
    expect(members).not.toContain('mq-server-2');
    await expectBacklog();
  });
});

/** Lists the forwards in the lab's network only: other labs may run beside this one. */
const listForwards = 'pgrep --ns $$ --nslist net -f "kubectl .*port-forward --addres[s]"';

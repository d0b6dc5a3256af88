// Pods like those of the Cluster Operator have no root and a read-only file system. No operator runs.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { imageVersions, withContainerLab } from '../lab/container-lab.ts';
import { until } from '../lab/until.ts';
import { awaitHealthy, block, expectReplicas, labFile, loseVolume, repairAdvice, typed, underTraffic } from './pods.ts';

withContainerLab('kubernetes', "pods like the operator's", (lab) => {
  const type = (lines: string) => typed(lab(), lines);
  const first = 'rabbit@mq-server-0.mq-nodes.shop';

  test('the documented commands work', async () => {
    const manifest = readFileSync(labFile('operator-stand-in.yaml'), 'utf8');
    lab().write('pods.yaml', manifest.replaceAll(imageVersions.old, imageVersions.new));
    lab().write('config.toml', block('port_forward'));
    await type('kubectl apply -f pods.yaml; kubectl -n shop rollout status statefulset/mq-server');
    await awaitHealthy(lab());
    const printed = await type(block('rabbitctl backup'));
    expect(printed.match(/No check failed/g)).toHaveLength(3);
    expect(printed).not.toContain('lab-password');
    await type('rabbitctl declare_queue events --queue-type stream');
  });

  test('the advice for a memory alarm above the limit works', async () => {
    // RabbitMQ keeps its alarm below this setting.
    await type("rabbitctl -n mq-server-1 eval 'application:unset_env(rabbit, total_memory_available_override_value).'");
    await type('rabbitctl -n mq-server-1 set_vm_memory_high_watermark absolute 4GiB');
    const advised = async () =>
      /rabbitctl .*set_vm_memory_high_watermark .*$/m.exec((await lab().type('rabbitctl health')).stdout)?.[0];
    await type(await until('the finding', advised, { seconds: 40, every: 2000 }));
    await awaitHealthy(lab());
  });

  test('with Khepri, a pod that got the metadata back gets the stream coordinator too', () =>
    underTraffic(lab(), 'pod/mq-server-1', async () => {
      await loseVolume(lab(), 'mq-server-0');
      await type(`${await repairAdvice(lab())} --yes`);
      await awaitHealthy(lab());
      await expectReplicas(lab(), 'orders');
      expect(await type('rabbitctl -n mq-server-0 stream_status events')).toContain(first);
    }));

  test('a pod that the others reach only after its boot joins again, also after a kill', async () => {
    const setCookie = (cookie: string) =>
      type(`for n in 1 2; do rabbitctl -n mq-server-$n eval "erlang:set_cookie('${first}', ${cookie})."; done`);
    await setCookie('wrong');
    await loseVolume(lab(), 'mq-server-0');
    await setCookie('erlang:get_cookie()');
    await type('rabbitctl -n mq-server-1 add_vhost later');
    const isStray = async () =>
      (await lab().type('rabbitctl health')).stdout.includes('runs as a member with metadata');
    await until('the first pod to follow the others', isStray, { every: 3000 });
    await type(`${await repairAdvice(lab())} --yes >run.log 2>&1 &
until grep -q 'forget: ' run.log || ! kill -0 $!; do sleep 0.2; done; kill -9 $! || cat run.log >&2; wait`);
    await type('rabbitctl repair-node resume --yes');
    await awaitHealthy(lab());
    await expectReplicas(lab(), 'orders');
    expect(await type('rabbitctl -n mq-server-0 list_vhosts')).toContain('later');
  });

  test('drain-node warns of the stop hook', async () => {
    expect(await type('rabbitctl drain-node plan mq-server-1')).toContain('stop hook');
  });
});

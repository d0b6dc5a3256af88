// Follows docs/containers.md on a real Docker Engine. The tests build on each other.
import { expect, test } from 'vitest';
import { documentedBlock } from '../hosts/documented-block.ts';
import { imageVersions, withContainerLab } from '../lab/container-lab.ts';
import { until } from '../lab/until.ts';
import { expectReplicas, labFile, repairAdvice, typed, withClient } from './pods.ts';

const block = (part: string): string => documentedBlock('containers.md', part);

const machineWords = /\b(SSH|sudo|apt|dnf|systemd|systemctl|journalctl)\b/;

withContainerLab('docker', 'the Compose project of the manual', (lab) => {
  const type = (lines: string) => typed(lab(), lines);
  const attempt = async (lines: string) => {
    const { code, stdout, stderr } = await lab().type(lines, { deadline: 900 });
    return { code, text: stdout + stderr };
  };
  const compose = block('# compose.yaml');
  const containers = () => type(`docker inspect -f '{{.Id}} {{.Config.Image}} {{.State.StartedAt}}' mq1 mq2 mq3`);
  const expectBacklog = () =>
    until('the backlog', async () => /^backlog\t200$/m.test(await type('rabbitctl list_queues name messages')));
  const underTraffic = async (work: () => Promise<unknown>) => {
    const password = lab().exported.RABBITMQ_PASSWORD;
    const urls = [1, 2, 3].map((index) => `amqp://ops:${password}@127.0.0.1:567${index}`);
    // docker compose up pauses publishers for about 40 s.
    await withClient(lab(), urls, 20, work);
  };
  const expectTrueProject = async (version: string) => {
    const before = await containers();
    expect(before.match(new RegExp(`rabbitmq:${version}-management`, 'g'))).toHaveLength(3);
    await type('unset RABBITMQ_PASSWORD; docker compose up -d');
    expect(await containers()).toBe(before);
  };

  test('forms a cluster, which takes a backlog', async () => {
    lab().write('compose.yaml', compose);
    lab().write('config.toml', block('default = "compose"'));
    // The later commands run in other shells, which need the exported password too.
    const printed = await type(`${block('docker compose up -d --wait')}echo "$RABBITMQ_PASSWORD"`);
    lab().exported.RABBITMQ_PASSWORD = printed.trim().split('\n').at(-1);
    const line = (body: number) => JSON.stringify({ version: 1, payload: `${body}`, properties: { delivery_mode: 2 } });
    lab().write('backlog.jsonl', Array.from({ length: 200 }, (_, index) => `${line(index)}\n`).join(''));
    await type(
      'rabbitctl declare_queue backlog --queue-type quorum; rabbitctl load-messages backlog.jsonl --to backlog',
    );
    await expectBacklog();
  });

  test('join_cluster names the node of a host', async () => {
    expect((await attempt('rabbitctl -n mq2 join_cluster mq1')).text).toContain('join_cluster rabbit@mq1');
    await type('rabbitctl -n mq2 start_app');
  });

  test('a plan names what a new container would lose, and no secret', async () => {
    const faults = compose
      .replace('    hostname: mq1\n', '')
      .replace('"mq2:/var/lib/rabbitmq"', '"mq1:/var/lib/rabbitmq"')
      .replace('    hostname: mq3\n', '    hostname: mq3\n    image: rabbitmq:4.1.3-management\n')
      .replace('COOKIE:?', 'OF_THE_SHELL:-');
    lab().write('compose.yaml', faults);
    const { code, text } = await attempt(
      `RABBITMQ_VERSION=4.1.3 OF_THE_SHELL=$(sed -n s/^COOKIE=//p .env) rabbitctl rolling-upgrade plan --to ${imageVersions.new}`,
    );
    lab().write('compose.yaml', compose);
    expect(code, text).toBe(69);
    expect(text).toMatch(/mq1: a new container would get another host name/);
    expect(text).toMatch(/mq2: its data is on \w+_mq2, which a new container would not have/);
    expect(text).toMatch(
      /mq3: RABBITMQ_VERSION does not set the tag.*image: rabbitmq:\$\{RABBITMQ_VERSION}-management"/,
    );
    expect(text).toContain('would lose or change RABBITMQ_ERLANG_COOKIE');
    expect(text).toContain('your shell exports RABBITMQ_VERSION');
    expect(text).not.toMatch(/[0-9a-f]{32}/);
  });

  test.each([
    ['definition', '{ labels: { team: shop } }', /the definition of the network share_default has changed/],
    ['name', '{ name: other }', /a new container would not be on the network share_default/],
  ])('a plan blocks if the %s of a network has changed', async (_, network, problem) => {
    lab().write('compose.yaml', `${compose}networks: { default: ${network} }\n`);
    const { code, text } = await attempt(`rabbitctl rolling-upgrade plan --to ${imageVersions.new}`);
    lab().write('compose.yaml', compose);
    expect([code, text], text).toEqual([69, expect.stringMatching(problem)]);
  });

  test('a project that keeps no plugins blocks the plan, and the advised line keeps them', async () => {
    const plain = compose.replace(/ {2}command:.*?(?= {2}environment:)/s, '').replace(/.*PLUGINS_FILE: .*\n/, '');
    const network = 'networks: { default: { driver: bridge, labels: { b: "<&>", a: one }, attachable: true } }\n';
    const project = `${plain
      .replace(/ {2}mq2:.*/s, '')
      .replaceAll('mq1', 'solo')
      .replace(/671:/g, '679:')}volumes: { solo: {} }\n${network}`;
    const config = block('default = "compose"').replace(/\[clusters.compose.node."rabbit@mq2.*/s, '');
    await type('mkdir solo; cp .env solo');
    lab().write('solo/compose.yaml', project);
    lab().write(
      'solo/config.toml',
      config
        .replace(/, "rabbit@mq."/g, '')
        .replaceAll('mq1', 'solo')
        .replace('671', '679'),
    );
    const inSolo = (lines: string) => attempt(`cd solo; export RABBITCTL_CONFIG=$PWD/config.toml; ${lines}`);
    const upgrade = `rabbitctl rolling-upgrade --to ${imageVersions.new} --yes`;
    const blocked = await inSolo(`docker compose up -d --wait; rabbitctl plugins enable rabbitmq_mqtt; ${upgrade}`);
    expect(blocked.code, blocked.text).toBe(69);
    const [, line = blocked.text] = /would not have rabbitmq_mqtt. Write "(.*)" into/.exec(blocked.text) ?? [];
    lab().write('solo/compose.yaml', project.replace('  environment:\n', `$&    ${line}\n`));
    const { code, text } = await inSolo(`${upgrade}; rabbitctl check_protocol_listener mqtt; docker compose down -v`);
    expect(code, text).toBe(0);
  });

  test('an image that fails to boot pauses the run, and abort restores the project', async () => {
    lab().write('old.conf', 'heartbeat = 30\n');
    lab().write('new.conf', 'heartbeet = 30\n');
    await type(`install -m 644 old.conf ${imageVersions.old}.conf; install -m 644 new.conf ${imageVersions.new}.conf`);
    const mount = `"./\${RABBITMQ_VERSION}.conf:/etc/rabbitmq/conf.d/20-own.conf", "mq3:`;
    lab().write('compose.yaml', compose.replace('"mq3:', mount));
    const variables = await type('cat .env');
    const { code, text } = await attempt(`rabbitctl rolling-upgrade --to ${imageVersions.new} --nodes mq3 --yes`);
    expect(code, text).toBe(75);
    expect(text).toMatch(/failed to start.*heartbeet.*do not run docker compose up/s);
    expect(await attempt('rabbitctl rolling-upgrade abort --yes')).toMatchObject({ code: 76 });
    expect(await type('cat .env')).toBe(variables);
    await expectTrueProject(imageVersions.old);
    lab().write('compose.yaml', compose);
  });

  test('the upgrade loses nothing, and leaves the project true', async () => {
    const variables = await type('chown 1234:1235 .env; chmod 640 .env; cat .env');
    await type('rabbitctl plugins enable --all-nodes rabbitmq_mqtt');
    await underTraffic(async () => {
      const { code, text } = await attempt(block('rabbitctl rolling-upgrade --to'));
      expect(code, text).toBe(0);
      expect(text).not.toMatch(machineWords);
      expect(text).not.toMatch(/has been drained|[0-9a-f]{32}/);
    });
    await expectBacklog();
    expect(await type('cat .env')).toBe(variables.replace(imageVersions.old, imageVersions.new));
    expect(await type("stat -c '%u:%g %a' .env")).toBe('1234:1235 640\n');
    await expectTrueProject(imageVersions.new);
    await type('for node in mq1 mq2 mq3; do rabbitctl -n $node check_protocol_listener mqtt; done');
    expect(await type('rabbitctl doctor')).not.toMatch(machineWords);
  });

  test('a stopped container is started by the command that health prints', async () => {
    await type('rabbitctl stop-node mq2 --yes');
    expect(await type("docker inspect -f '{{.State.Status}}' mq2")).toBe('exited\n');
    const { text } = await attempt('rabbitctl health');
    const [advice = text] = /docker start \S+$/m.exec(text) ?? [];
    expect(advice).toBe('docker start mq2');
    await type(advice);
    await until('mq2 to run', () => type('rabbitctl -n mq2 check_running'), { every: 3000 });
  });

  test('a run pauses for a client that the console log shows as refused', async () => {
    await until('a plan', () => type('rabbitctl restart-node plan mq2'), { every: 3000 });
    const { code, text } = await attempt(`rabbitctl restart-node mq2 --yes >run.log 2>&1 & run=$!
until grep -q 'drain: ' run.log || ! kill -0 $run; do sleep 0.2; done
node '${labFile('traffic.cjs')}' 600 amqp://billing:wrong@127.0.0.1:5671 >/dev/null & client=$!
wait $run || code=$?; kill $client; cat run.log; exit $code`);
    expect(code, text).toBe(75);
    expect(text).toMatch(/Paused in watch-clients.*billing/s);
    await type('rabbitctl restart-node resume --yes');
  });

  test('doctor explains a misspelt setting', async () => {
    const file = '/etc/rabbitmq/conf.d/20-own.conf';
    await type(`docker cp ${imageVersions.new}.conf mq3:${file}; docker restart -t 120 mq3`);
    const explains = async () => {
      const { text } = await attempt('rabbitctl doctor mq3');
      if (!text.includes('heartbeet')) throw new Error(text);
      return text;
    };
    expect(await until('doctor to name the setting', explains, { seconds: 180, every: 3000 })).not.toMatch(
      machineWords,
    );
    await type(`docker stop mq3; docker cp ${imageVersions.old}.conf mq3:${file}; rabbitctl start-node mq3`);
  });

  test('a container loses its volume, and the printed command repairs it', async () => {
    await type('docker compose rm -sf mq3; docker volume rm share_mq3; docker compose up -d --wait mq3');
    await type(`${await repairAdvice(lab())} --yes`);
    for (const queue of ['orders', 'backlog']) await expectReplicas(lab(), queue);
    await expectBacklog();
  });
});

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'amqplib';
import { beforeAll, expect, test } from 'vitest';
import { hasFeature } from '../../src/versions/capabilities.ts';
import { run, World } from '../cli/world.ts';
import { programArgv } from '../helpers/program.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { allReportTo } from '../lab/management.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { closedPort, startBalancer } from './balancer.ts';
import { clusterOfTwo } from './cluster-of-two.ts';
import { documentedBlock } from './documented-block.ts';
import { localEnvironment, Operator } from './operator.ts';
import { toolSays } from './states.ts';

const absent = [
  ...['delete_queue nix', 'delete_queue nix -p nix', 'purge_queue nix', 'delete_vhost nix', 'delete_user nix'],
  ...['clear_password nix', 'clear_permissions nix', 'clear_topic_permissions nix', 'clear_user_limits nix all'],
  ...['clear_policy nix', 'clear_operator_policy nix', 'clear_parameter shovel nix', 'clear_global_parameter nix'],
  ...['clear_vhost_limits', 'clear_vhost_limits -p nix'],
];
const lists =
  'queues exchanges bindings consumers policies operator_policies parameters permissions topic_permissions vhost_limits'
    .split(' ')
    .map((kind) => `list_${kind}`);

withLab('trixie', 'options for scripts', (lab) => {
  let first: LabHost;
  let second: LabHost;
  let operator: Operator;
  let withoutHttp: Operator;
  const http = (line: string) => run(['--config', operator.configFile, '--api-only', ...line.split(' ')]);
  const tool = (line: string) => run(['--config', withoutHttp.configFile, ...line.split(' ')]);
  const succeeds = async (ask: typeof http, line: string) => {
    const ran = await ask(line);
    expect.soft(ran.code, `${line}: ${ran.stderr}`).toBe(0);
    return ran;
  };

  clusterOfTwo(lab, (cluster) => {
    ({ first, second, operator } = cluster);
  });
  beforeAll(async () => {
    withoutHttp = new Operator(lab(), { hosts: [second], api: { url: 'http://{host}:1' } });
    const setup = [
      ...['add_vhost büro', ...['/', 'büro'].map((vhost) => `set_permissions -p ${vhost} ${lab().username} .* .* .*`)],
      ...['declare_queue z', 'declare_queue -p büro ü,"b', 'declare_queue -p büro 10 --arguments {"x-max-length":5}'],
      ...['set_policy -p büro p ^x {"max-length":1}', 'set_vhost_limits -p büro {"max-queues":9}'],
      ...['add_user ann one', 'declare_exchange e'],
    ];
    for (const line of setup) expect(await http(line)).toMatchObject({ code: 0 });
    for (const { address } of [first, second]) await until('the statistics of both nodes', () => allReportTo(address));
    return () => withoutHttp.leave();
  });

  /** A CI job: one URL, no config file, no SSH. With the lab's bridge address, rabbitctl tries the nodes' names. */
  async function job(address = first.address.replace(/\d+$/, '1')) {
    const url = `http://${address}:${await closedPort()}`;
    const login = { RABBITCTL_USERNAME: lab().username, RABBITCTL_PASSWORD: lab().password };
    const env = { ...login, RABBITCTL_URL: url, RABBITCTL_SSH: `ops@127.0.0.1:${await closedPort()}` };
    return { url, env, ask: (line: string) => run(line.split(' '), { env }) };
  }

  test.each([
    ['http', undefined],
    ['tcp', undefined],
    ['http', '127.0.0.1'],
  ] as const)('one URL is enough behind a round-robin balancer: %s %s', async (mode, address) => {
    const { url, ask } = await job(address);
    await startBalancer(url, mode, [first, second], operator.home);
    const nodes = [first.node, second.node];
    const status = JSON.parse((await succeeds(ask, 'cluster_status --json')).stdout);
    expect(status.running_nodes).toEqual(nodes);
    const health = JSON.parse((await succeeds(ask, 'health --json --disk 1')).stdout);
    expect(health).toMatchObject({
      findings: [],
      passed: expect.arrayContaining(['running', 'alarms', 'vhosts', 'versions']),
    });
    for (const node of nodes) {
      expect(status.versions[node].erlang_version).toMatch(/^\d/);
      expect(health.not_checked).toContainEqual({ check: 'quorum', node, reason: expect.any(String) });
    }
    expect(await ask('health -q --disk 1')).toEqual({ code: 0, stdout: '', stderr: '' });
    for (const list of [
      ...lists,
      'list_channels',
      'list_connections',
      'list_users',
      'list_vhosts',
      'list_feature_flags',
    ])
      expect(JSON.parse((await succeeds(ask, `${list} --json`)).stdout)).toBeInstanceOf(Array);
    for (const line of ['list_queues -s name pid', 'list_queues -s name pid --all-vhosts'])
      expect(await ask(line)).toMatchObject({
        ...{ code: 0, stdout: expect.stringContaining('z\t\n') },
        stderr: expect.stringMatching(/pid.*empty or incomplete/),
      });
  });

  test('--retry waits for the balancer, and reports a node that it cannot reach through it', async () => {
    const { url, env, ask } = await job();
    const worlds = ['add_vhost late', 'cluster_status', 'health --disk 1'].map((line) => {
      const world = new World({ env });
      return { world, ran: world.run([...line.split(' '), '--retry', '3m']) };
    });
    await until('all wait', async () => worlds.every(({ world }) => world.stderr.includes('retrying')));
    await startBalancer(url, 'http', [first], operator.home);
    const [added, status, health] = await Promise.all(worlds.map(({ ran }) => ran));
    expect(added).toMatchObject({ code: 0, stdout: 'Adding vhost "late" ...\n' });
    expect(status).toMatchObject({ code: 0, stdout: expect.stringContaining(`status of node ${first.node}`) });
    if (!hasFeature(lab().version, 'erlang_release_of_members'))
      expect(status?.stderr).toContain(`The status is incomplete: ${second.node}`);
    expect(health?.stdout).toMatch(
      new RegExp(`not checked.*reach, [^\n]*${second.node}: it cannot be asked from here`, 's'),
    );
    await succeeds(ask, 'delete_vhost late');
  });

  test('--if-exists and --if-not-exists over HTTP', async () => {
    const others = ['delete_exchange nix', 'delete_binding --source e --destination z', 'close_connection nix bye'];
    for (const line of [...absent, ...others, `delete_member nix ${first.node}`])
      await succeeds(http, `${line} --if-exists`);
    for (const line of [
      'add_user ann two',
      'declare_queue z --auto-delete',
      'declare_queue -p büro 10',
      'declare_exchange e --type topic',
    ]) {
      expect((await http(line)).code).not.toBe(0);
      await succeeds(http, `${line} --if-not-exists`);
    }
    expect((await http('declare_queue q -p nix --if-not-exists')).code).toBe(65);
    await succeeds(http, 'declare_queue new --if-not-exists');
    expect((await http('delete_queue new --if-exists')).stdout).toContain('successfully deleted');
  });

  test('--if-exists and --if-not-exists by the node tool', async () => {
    for (const line of ['delete_queue nix --if-exists', 'add_user ann two --if-not-exists'])
      expect((await succeeds(tool, line)).stderr).toMatch(/Asking the node.*Ignored because/s);
  });

  test('--all-vhosts gives the same sorted rows over HTTP and by the node tool', async () => {
    for (const ask of [http, tool])
      expect((await succeeds(ask, 'list_queues --all-vhosts name messages --filter messages<1')).stdout).toBe(
        'Listing queues for all vhosts ...\nvhost\tname\tmessages\n/\tz\t0\nbüro\t10\t0\nbüro\tü,"b\t0\n',
      );
    for (const list of lists) await succeeds(http, `${list} --all-vhosts`);
  });

  test('the pipeline of docs/scripts.md waits, applies, checks for drift, drains and deletes', async ({
    onTestFinished,
  }) => {
    const { username, password } = lab();
    const [vhost, file] = ['shop', join(operator.home, 'shop.json')];
    const bindOnly = (destination: string) => {
      const queue = { vhost, durable: true, auto_delete: false, arguments: { 'x-queue-type': 'quorum' } };
      const definitions = {
        vhosts: [{ name: vhost }],
        permissions: [{ vhost, user: username, configure: '.*', write: '.*', read: '.*' }],
        queues: ['mail-v1', 'mail-v2'].map((name) => ({ name, ...queue })),
        bindings: [
          { vhost, source: 'amq.topic', destination, destination_type: 'queue', routing_key: 'm', arguments: {} },
        ],
      };
      writeFileSync(file, JSON.stringify(definitions));
    };
    bindOnly('mail-v1');
    await succeeds(http, `import_definitions ${file}`);
    bindOnly('mail-v2');
    const connection = await connect({ hostname: first.address, username, password, vhost });
    onTestFinished(async () => {
      await connection.close();
      await succeeds(http, 'delete_vhost shop');
    });
    const channel = await connection.createConfirmChannel();
    await channel.consume('mail-v1', () => {});
    channel.publish('amq.topic', 'm', Buffer.from('x'));
    await channel.waitForConfirms();
    expect((await http('delete_queue mail-v1 -p shop --if-empty')).stderr).toContain(
      'await-queue -p shop --empty mail-v1',
    );

    const { url, env } = await job();
    const script = documentedBlock('scripts.md', 'set -e').replaceAll('rabbitctl', '"$@"');
    const shell = spawn('sh', ['-c', script, 'sh', ...programArgv([])], {
      cwd: operator.home,
      env: { ...localEnvironment(operator.home), ...env },
    });
    const ended = once(shell, 'close');
    let output = '';
    for (const stream of [shell.stdout, shell.stderr])
      stream.on('data', (chunk) => {
        output += chunk;
      });
    const says = async (text: string) => {
      await until(`the job says "${text}"`, async () => output.includes(text) || shell.exitCode !== null);
      expect(shell.exitCode, output).toBeNull();
    };
    await says('waiting for up to 120 s');
    await startBalancer(url, 'http', [second], operator.home);
    await says('has 1 message');
    channel.ackAll();
    expect((await ended)[0], output).toBe(0);
    expect(output).toContain('- binding amq.topic → queue mail-v1 (key m)');
    expect((await http('list_queues -p shop -s name')).stdout).toBe('mail-v2\n');
  });

  test.runIf(runsTier('all')).each(['', ' --json'])('--if-exists accepts each tool refusal%s', async (format) => {
    const others = [
      `delete_member nix ${first.node}`,
      `delete_replica nix ${first.node}`,
      `-n ${second.node} forget_cluster_node nix@localhost`,
    ];
    for (const line of [...absent, ...others]) await succeeds(tool, `${line} --if-exists${format}`);
  });

  test
    .runIf(runsTier('all'))
    .each([...lists, 'list_queues --json', 'list_policies --json', 'list_queues --formatter erlang'])(
    '%s --all-vhosts by the node tool equals HTTP',
    async (list) => {
      const rows = async (ask: typeof http) => (await succeeds(ask, `${list} --all-vhosts`)).stdout.split('\n').sort();
      expect(await rows(tool)).toEqual(await rows(http));
    },
  );

  test.runIf(runsTier('all'))(
    'health reports a stopped broker through the balancer, and --retry waits for it',
    async () => {
      const { url, ask } = await job();
      await startBalancer(url, 'http', [first], operator.home);
      await succeeds(http, `-n ${second.node} declare_queue away`);
      await second.stopBroker();
      const world = new World();
      const added = world.run(['--config', withoutHttp.configFile, 'add_vhost', 'back', '--retry', '3m']);
      try {
        expect(await ask('health -q --disk 1')).toMatchObject({
          code: 2,
          stdout: expect.stringMatching(/^ {2}✗ rabbit@.*: is down/),
        });
        for (const command of ['purge_queue', 'delete_queue'])
          expect(await http(`${command} away --if-exists`)).toMatchObject({
            code: 69,
            stderr: expect.stringMatching(/exists, but|nodedown/),
          });
        await until('the write waits', async () => world.stderr.includes('retrying'));
      } finally {
        await second.startBroker();
      }
      expect(await added).toMatchObject({ code: 0, stdout: 'Adding vhost "back" ...\n' });
      await toolSays(first, 'delete_vhost', 'back');
    },
  );
});

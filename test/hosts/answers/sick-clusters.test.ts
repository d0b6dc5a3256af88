import { loadavg } from 'node:os';
import { type ChannelModel, connect } from 'amqplib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { stopwatch } from '../../../src/async/clock.ts';
import { mapSideBySide } from '../../../src/async/side-by-side.ts';
import type { Finished } from '../../lab/child-process.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { membersAt } from '../../lab/management.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { asAdministrator } from '../as-administrator.ts';
import { Operator } from '../operator.ts';
import { outputOf } from '../states.ts';
import { type ReadingCommand, readingCommands } from './reading-commands.ts';

// Each answer equals the cluster's true state, or has an exit code other than 0 and names the sick node.

type Fault = 'frozen' | 'cut off' | 'powered off';
type Row = Readonly<Record<string, unknown>>;

/** Their figures change by themselves, or with the fault. Only their exit codes are compared. */
const changing =
  /^(check-upgrade|status|memory_breakdown|list_node_auth_attempt_stats|environment|has_reached_target_cluster_size)$/;
/** These are asked first, so that they certainly meet the first minute. */
const pressing = /^(list_users|cluster_status|list_nodes|list_queues|describe-queue)$/;

withLab('4.2', 'every reading command beside a sick node', (lab) => {
  let operator: Operator;
  let connection: ChannelModel;
  let commands: readonly ReadingCommand[];
  const healthy = new Map<ReadingCommand, Finished>();
  const users = ['guest'];
  /** It stays well. */
  const second = () => lab().hosts[1] as LabHost;
  const running = async (host: LabHost) => (await membersAt(host.address)).filter((one) => one.running).length;

  /** Prints the time for a reader of the log. */
  async function timed(label: string, work: Promise<Finished>): Promise<Finished> {
    const elapsed = stopwatch();
    const finished = await work;
    const [seconds, load] = [elapsed() / 1000, loadavg()[0] ?? 0].map((number) => number.toFixed(1));
    process.stderr.write(`${label}: ${seconds} s, exit code ${finished.code}, load ${load}\n`);
    return finished;
  }

  function ask({ name, argv, isAboutNode }: ReadingCommand, phase: string): Promise<Finished> {
    const work = operator.run(...(isAboutNode ? ['-n', second().node] : []), ...argv, '-o', 'json');
    return pressing.test(name) ? timed(`${phase}: ${argv.join(' ')}`, work) : work;
  }

  beforeAll(async () => {
    await lab().reset();
    await lab().formCluster();
    operator = new Operator(lab(), { hosts: lab().hosts });
    users.push(lab().username);
    const api = asAdministrator(lab(), second());
    for (const [index, host] of lab().hosts.entries()) {
      const local = { 'x-queue-type': 'classic', 'x-queue-leader-locator': 'client-local' };
      await asAdministrator(lab(), host)('PUT', `queues/%2F/on-${index + 1}`, { durable: true, arguments: local });
    }
    for (const type of ['quorum', 'stream'])
      await api('PUT', `queues/%2F/${type}`, { durable: true, arguments: { 'x-queue-type': type } });
    await api('PUT', 'policies/%2F/limit', { pattern: '^on-', definition: { 'max-length': 9 } });
    const { username, password } = lab();
    connection = await connect({ hostname: second().address, username, password, heartbeat: 0 });
    const channel = await connection.createConfirmChannel();
    for (const queue of ['on-1', 'on-2', 'on-3', 'quorum'])
      channel.sendToQueue(queue, Buffer.from('x'), { persistent: true });
    await channel.waitForConfirms();
    await channel.consume('on-2', () => {}, { consumerTag: 'worker' });
    await until('the statistics', async () => {
      const queues = (await api('GET', 'queues')) as readonly Row[];
      return queues.filter(({ messages }) => messages === 1).length === 4 && queues.some((one) => one.consumers === 1);
    });
    const all = await readingCommands();
    await mapSideBySide(all, async (command) => healthy.set(command, await ask(command, 'healthy')), 3);
    commands = all.filter((command) => healthy.get(command)?.code === 0);
  });

  test('the commands succeed on the healthy cluster', () => {
    const left = [...healthy].flatMap(([{ name }, { code }]) => (code === 0 ? [] : name));
    // These need a plugin, or another version.
    const needsMore = /mqtt|stomp|stream|amqp10|shovel|federation|mirror|deprecated|node_health|local_alarms/;
    expect(left.filter((name) => !needsMore.test(name))).toEqual([]);
  });

  afterAll(async () => {
    await connection?.close();
    operator?.leave();
  });

  function judge(command: ReadingCommand, { code, stdout, stderr }: Finished, victim: LabHost, phase: string): void {
    const { name, argv } = command;
    const holds = (actual: unknown) => expect.soft(actual, `${phase}: ${argv.join(' ')}\n${stderr}`);
    if (code !== 0) {
      // A check or a wait may rightly fail, and says why.
      if (!/^(check|has|await)[_-]/.test(name)) holds(stderr).toContain(victim.node);
      if (!pressing.test(name)) return;
      // A missing member is no gap once the others have dropped it.
      holds(phase).not.toContain('dropped');
    }
    if (changing.test(name)) return;
    const [now, before] = [stdout, healthy.get(command)?.stdout].map((text) => text && JSON.parse(text));
    const others = lab().hosts.flatMap((host) => (host === victim ? [] : host.node));
    if (!now && pressing.test(name)) holds(stdout).not.toBe('');
    else if (name === 'list_users') holds(now.map(({ user }: Row) => user).toSorted()).toEqual(users.toSorted());
    else if (name === 'cluster_status') holds(now.running_nodes.toSorted()).toEqual(others);
    else if (name === 'list_nodes')
      holds(now.flatMap((row: Row) => (row.state === 'running' ? row.name : []))).toEqual(others);
    else if (name === 'list_queues') {
      const isLost = (row: Row) => row.name === `on-${lab().hosts.indexOf(victim) + 1}`;
      const isUnknown = (row: Row) =>
        isLost(row) || (code !== 0 && now.some((one: Row) => one.name === row.name && one.messages === null));
      holds(sorted(now)).toEqual(sorted(before.map((row: Row) => (isUnknown(row) ? { ...row, messages: null } : row))));
    } else if (name === 'describe-queue') {
      holds(now).toMatchObject({ name: before.name, type: before.type, settings: before.settings });
      holds(code === 0 ? [1] : [1, null]).toContain(now.messages);
    } else if (name === 'describe-exchange') {
      // Another node may answer for the router.
      holds({ ...now.route, router: null }).toEqual({ ...before.route, router: null });
    } else if (name === 'export_definitions') {
      holds(now.queues.length).toBe(before.queues.length);
      holds(now.users?.length).toBe(argv.includes('-p') ? undefined : users.length);
      holds(now.permissions.length).toBe(before.permissions.length);
    } else if (/^(quorum|stream)_status$/.test(name)) for (const node of others) holds(stdout).toContain(node);
    else holds(sorted(now)).toEqual(sorted(before));
  }

  async function sweep(victim: LabHost, fault: Fault, phase: string): Promise<void> {
    const judged = async (command: ReadingCommand) => judge(command, await ask(command, phase), victim, phase);
    const report = async (name: string, exitCode: number) => {
      const { code, stdout } = await timed(`${phase}: ${name}`, operator.run(name));
      const state = {
        frozen: /hangs/,
        'cut off': /cut off|cannot be reached|does not see/,
        'powered off': /no connection|is down|answers neither|not answer/,
      }[fault];
      expect
        .soft({ code, stdout }, `${phase}: ${name}`)
        .toEqual({ code: exitCode, stdout: expect.stringMatching(state) });
      expect.soft(stdout).toContain(victim.node);
      expect.soft(stdout).not.toMatch(/cookie file has changed/);
    };
    const ownTool = ['list_queues', 'cluster_status'].map((name) =>
      timed(`${phase}: rabbitmqctl ${name}`, second().ctl(name)),
    );
    const [first, rest] = [true, false].map((is) => commands.filter(({ name }) => pressing.test(name) === is));
    await mapSideBySide(first ?? [], judged, 3);
    await Promise.all([report('health', 2), report('doctor', 69)]);
    await Promise.all([...ownTool, mapSideBySide(rest ?? [], judged, phase.endsWith('dropped') ? 6 : 16)]);
  }

  const faults: readonly Fault[] = ['cut off', 'powered off', 'frozen'];
  test.for(faults.flatMap((fault) => [[1, fault] as const, [3, fault] as const]))(
    'node %i is %s',
    async ([number, fault]) => {
      const victim = lab().hosts[number - 1] as LabHost;
      const others = lab().hosts.filter((host) => host !== victim);
      const phase = `node ${number} ${fault}`;
      if (fault === 'frozen') await victim.freezeBroker();
      else if (fault === 'cut off') await victim.partitionFrom(others);
      else await victim.powerOffSilently();
      try {
        await sweep(victim, fault, `${phase}, first minute`);
        const dropped = async (host: LabHost) => (await host.ctl('eval', 'length(nodes()).')).stdout.trim() === '1';
        for (const host of others) await until(`${host.name} to drop the node`, () => dropped(host), { every: 3000 });
        // Only the majority gets this user, so the answers of a node that is cut off are now wrong.
        const user = `${number}-${fault.replace(' ', '-')}`;
        outputOf('add_user', await timed(`${phase}, dropped: add_user`, operator.run('add_user', user, 'secret')));
        users.push(user);
        await sweep(victim, fault, `${phase}, dropped`);
        if (fault !== 'cut off') return;
        const minority = await operator.run('-n', victim.node, 'list_queues');
        expect(minority).toMatchObject({ code: 69, stderr: expect.stringContaining('sees only 1 of 3 members') });
      } finally {
        await lab().heal();
        if (fault === 'frozen') await victim.thawBroker();
        if (fault === 'powered off') await victim.powerOn();
        for (const host of lab().hosts)
          await until('all members', async () => (await running(host)) === 3, { every: 1000 });
      }
    },
  );
});

const sorted = (answer: unknown): unknown =>
  Array.isArray(answer) ? answer.map((row) => JSON.stringify(row)).toSorted() : answer;

import { writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { broker } from './broker.ts';
import { nodeTool, twoOwnTools } from './own-tool.ts';
import { run } from './world.ts';

const overview = { node: 'rabbit@mq1', rabbitmq_version: '4.0.5', erlang_version: '27.1' };
const nodes = [{ name: 'rabbit@mq1', running: true }];

async function lab(stdout = 'said\n') {
  const node = await broker({ 'GET overview': overview, 'GET nodes': nodes });
  return nodeTool(node.url, { stdout });
}

describe('on-node', () => {
  it('passes every option after the tool name to the tool', async () => {
    const tool = await lab();
    await run(['--config', tool.config, 'on-node', 'rabbitmqctl', 'purge_queue', 'q', '-p', 'shop', '-q']);
    expect(tool.calls()[0]?.words).toEqual(['--node', 'rabbit@mq1', 'purge_queue', 'q', '-p', 'shop', '-q']);
  });

  it('--dry-run runs nothing, even on all nodes', async () => {
    const tool = await lab();
    const { code, stderr } = await run([
      '--config',
      tool.config,
      'on-node',
      '--all-nodes',
      '--dry-run',
      'rabbitmqctl',
      'reset',
    ]);
    expect({ code, stderr }).toEqual({ code: 0, stderr: '--dry-run: nothing was run.\n' });
    expect(tool.calls()).toEqual([]);
  });
});

describe('node selection', () => {
  it.each([
    ['one node listed of a cluster elsewhere', 'nodes = ["rabbit@mq2"]\napi = { url = "http://127.0.0.1:1" }'],
    ['a balancer and a machine', 'api = { url = "http://127.0.0.1:1" }\nssh = { host = "mq2" }'],
  ])('%s: a command that changes a node still requires a named node', async (_, entry) => {
    const tool = await lab();
    writeFileSync(tool.config, `default = "prod"\n[clusters.prod]\n${entry}\n`);
    for (const words of [['reset'], ['on-node', '--', 'rabbitmqctl', 'reset']]) {
      const { code, stderr } = await run(['--config', tool.config, ...words]);
      expect({ words, code }).toEqual({ words, code: 64 });
      expect(stderr).toContain('Select one with -n');
    }
  });

  it.each(['reset', 'stop_app', 'force_reset'])('%s requires a named node if there are several', async (name) => {
    const tool = await lab();
    writeFileSync(tool.config, 'default = "prod"\n[clusters.prod]\nnodes = ["rabbit@mq1", "rabbit@mq2"]\n');
    const { code, stderr } = await run(['--config', tool.config, name]);
    expect(code).toBe(64);
    expect(stderr).toContain('Select one with -n: rabbit@mq1, rabbit@mq2.');
  });
});

describe('--all-nodes', () => {
  it('asks the node tool for the members if the default guest login is refused', async () => {
    const node = await broker({ 'GET overview': 401, 'GET nodes': 401 });
    const tool = nodeTool(node.url, { stdout: '{"running_nodes":["rabbit@mq1"]}' });
    const { code, stdout } = await run(['--config', tool.config, 'on-node', '--all-nodes', '--', 'rabbitmqctl', 'x']);
    expect({ code, stdout }).toEqual({ code: 0, stdout: 'rabbit@mq1: {"running_nodes":["rabbit@mq1"]}\n' });
  });

  it('reports the reason for the fallback once', async () => {
    const tool = await lab('Status\n');
    const { stdout, stderr } = await run(['--config', tool.config, 'status', '--all-nodes']);
    expect(stdout).toBe('rabbit@mq1: Status\n');
    expect(stderr.match(/Asking the node's own rabbitmqctl/g)).toHaveLength(1);
  });
});

describe('--nodes', () => {
  const two = () => twoOwnTools({ stdout: 'one\n' }, { stdout: 'other\n', code: 69 });

  it.each(['rabbit@mq1,rabbit@mq2', 'mq1, mq2,mq1'])(
    '%s: runs once on each node and names the nodes that failed',
    async (names) => {
      const { config, one, two: other } = two();
      const { code, stdout, stderr } = await run(['--config', config, 'rotate_logs', '--nodes', names]);
      expect(stdout.split('\n').toSorted()).toEqual(['', 'rabbit@mq1: one', 'rabbit@mq2: other']);
      expect({ code, stderr }).toEqual({
        code: 69,
        stderr: 'Failed on 1 of 2 nodes: rabbit@mq2 (exit code 69)\n',
      });
      expect([one.calls(), other.calls()].map((calls) => calls[0]?.words)).toEqual([
        ['--node', 'rabbit@mq1', 'rotate_logs'],
        ['--node', 'rabbit@mq2', 'rotate_logs'],
      ]);
    },
  );

  it('prints JSON when it runs on one node at a time', async () => {
    const { config } = two();
    const argv = ['rotate_logs', '--nodes', 'mq1,mq2', '--parallel', '1', '--json'];
    const { code, stdout } = await run(['--config', config, ...argv]);
    expect(code).toBe(69);
    expect(JSON.parse(stdout)).toEqual({
      'rabbit@mq1': { code: 0, stdout: 'one\n', stderr: '' },
      'rabbit@mq2': { code: 69, stdout: 'other\n', stderr: '' },
    });
  });

  it('sends stdin to every node', async () => {
    const { config, one, two: other } = two();
    await run(['--config', config, 'eval', '--nodes', 'mq1,mq2'], { input: 'node().' });
    expect([...one.calls(), ...other.calls()].map(({ stdin }) => stdin)).toEqual(['node().', 'node().']);
  });

  it('--all-nodes uses the config file if no node reports the members', async () => {
    const { config } = two();
    const { stdout, stderr } = await run(['--config', config, 'start_app', '--all-nodes']);
    expect(stdout.split('\n').toSorted()).toEqual(['', 'rabbit@mq1: one', 'rabbit@mq2: other']);
    expect(stderr).toMatch(/Could not list the members of prod .*: using the 2 nodes in the config file/);
  });

  it.each([
    [['--nodes', 'mq1', '--all-nodes'], 64, 'cannot be used together'],
    [['--nodes', 'mq1', '-n', 'mq2'], 64, 'cannot be used together'],
    [['--nodes', ','], 64, 'needs at least one node name'],
    [['--parallel', '2'], 64, 'requires --all-nodes or --nodes'],
    [['--all-nodes', '--parallel', '0'], 64, 'a positive integer'],
    [['--nodes', 'mq7'], 65, "no member of prod is called 'mq7'"],
  ])('%j ends with %i', async (words, expected, message) => {
    const { config, one } = two();
    const { code, stderr } = await run(['--config', config, 'rotate_logs', ...words]);
    expect(code).toBe(expected);
    expect(stderr).toContain(message);
    expect(one.calls().filter(({ words: argv }) => argv.includes('rotate_logs'))).toEqual([]);
  });

  it('starts one rolling operation for all named nodes', async () => {
    const { config } = two();
    const { code, stderr } = await run(['--config', config, 'rolling-restart', 'plan', '--nodes', 'mq1,mq7']);
    expect(code).toBe(64);
    expect(stderr).toContain('mq7 is not a member of this cluster');
  });
});

describe('timeouts', () => {
  it('passes a timeout from the environment to the node tool', async () => {
    const tool = await lab();
    await run(['--config', tool.config, 'list_queues', 'pid'], { env: { RABBITCTL_TIMEOUT: '7' } });
    expect(tool.calls()[0]?.words).toEqual(['--node', 'rabbit@mq1', 'list_queues', '--timeout', '7', 'pid']);
  });

  it('shows the timeout in the banner', async () => {
    const node = await broker({ 'GET overview': overview, 'GET queues/%2F': [] });
    const { stdout } = await run(['--url', node.url, 'list_queues'], { env: { RABBITCTL_TIMEOUT: '7' } });
    expect(stdout).toContain('Timeout: 7.0 seconds ...\n');
  });
});

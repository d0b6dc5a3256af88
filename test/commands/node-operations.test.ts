import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import addNode from '../../src/commands/add-node.ts';
import createCluster from '../../src/commands/create-cluster.ts';
import doctor from '../../src/commands/doctor.ts';
import drainNode from '../../src/commands/drain-node.ts';
import removeNode from '../../src/commands/remove-node.ts';
import repairNode from '../../src/commands/repair-node.ts';
import replaceNode from '../../src/commands/replace-node.ts';
import restartNode from '../../src/commands/restart-node.ts';
import startCluster from '../../src/commands/start-cluster.ts';
import stopCluster from '../../src/commands/stop-cluster.ts';
import { run } from '../cli/world.ts';

const operations = {
  'add-node': addNode,
  'remove-node': removeNode,
  'replace-node': replaceNode,
  'repair-node': repairNode,
  'drain-node': drainNode,
  'restart-node': restartNode,
  'create-cluster': createCluster,
};

describe.each(Object.entries(operations))('%s', (name, definition) => {
  const state = mkdtempSync(join(tmpdir(), 'rabbitctl-operation-'));
  afterAll(() => rmSync(state, { recursive: true, force: true }));
  const here = { env: { XDG_STATE_HOME: state } };

  it('has no package options', () => {
    expect(Object.keys(definition.flags ?? {}).filter((flag) => /^(to|hold|canary|feature-flags)$/.test(flag))).toEqual(
      [],
    );
  });

  it('requires a node before connecting', async () => {
    const { code, stderr } = await run([name, '--yes'], here);
    expect({ code, stderr }).toEqual({ code: 64, stderr: expect.stringContaining('missing node name') });
  });

  it('lists the runs that this machine knows without asking a cluster', async () => {
    const { code, stdout } = await run([name, 'history', '--json'], here);
    expect({ code, stdout: stdout.trim() }).toEqual({ code: 0, stdout: '[]' });
  });

  it('has no options of an upgrade', async () => {
    const { code, stderr } = await run([name, 'rabbit@mq1', '--to', '4.0.9'], here);
    expect({ code, stderr }).toEqual({ code: 64, stderr: expect.stringContaining('--to') });
  });
});

describe.each(Object.entries({ 'stop-cluster': stopCluster, 'start-cluster': startCluster }))(
  '%s',
  (name, definition) => {
    const state = mkdtempSync(join(tmpdir(), 'rabbitctl-operation-'));
    afterAll(() => rmSync(state, { recursive: true, force: true }));
    const here = { env: { XDG_STATE_HOME: state } };

    it('takes no node and no package options', async () => {
      expect(Object.keys(definition.flags ?? {})).not.toContain('to');
      const { code, stderr } = await run([name, 'rabbit@mq1', '--yes'], here);
      expect({ code, stderr }).toEqual({ code: 64, stderr: expect.stringContaining('rabbit@mq1') });
    });

    it('lists the runs that this machine knows without asking a cluster', async () => {
      const { code, stdout } = await run([name, 'history', '--json'], here);
      expect({ code, stdout: stdout.trim() }).toEqual({ code: 0, stdout: '[]' });
    });
  },
);

describe('replace-node', () => {
  it.each([['rabbit@mq1'], ['rabbit@mq1', 'rabbit@mq2', 'rabbit@mq3']])(
    'takes an old node and a new one, not %s %s',
    async (...nodes) => {
      const { code } = await run(['replace-node', ...nodes, '--yes']);
      expect(code).toBe(64);
    },
  );
});

describe('create-cluster', () => {
  const nodes = ['create-cluster', 'rabbit@mq1', 'rabbit@mq2', '--yes'];
  it.each([
    [['--admin-password-file', 'secret'], '--admin NAME'],
    [['--guest-password-file', 'secret'], '--guest change-password'],
    [['--guest', 'change-password', '--admin', 'ops'], 'cannot prompt for two passwords'],
    [['--guest', 'forget'], 'keep, delete, change-password'],
    [['--definitions', '/nowhere/definitions.json'], '/nowhere/definitions.json'],
  ])('refuses %s before it asks a cluster', async (options, expected) => {
    const { code, stderr } = await run([...nodes, ...options]);
    expect({ code: [64, 65, 66].includes(code), stderr }).toEqual({
      code: true,
      stderr: expect.stringContaining(expected),
    });
  });
});

describe('support-bundle', () => {
  it('never replaces a file', async ({ onTestFinished }) => {
    const folder = mkdtempSync(join(tmpdir(), 'rabbitctl-bundle-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const file = join(folder, 'support.tar.gz');
    writeFileSync(file, 'old');
    const { stderr } = await run(['support-bundle', file]);
    expect([stderr, readFileSync(file, 'utf8')]).toEqual([expect.stringContaining('cannot be written'), 'old']);
  });
});

describe('doctor', () => {
  it('refuses an option that it does not know, before it connects', async () => {
    expect(doctor.section).toBe('whole_cluster');
    const { code, stderr } = await run(['doctor', '--nonsense']);
    expect({ code, stderr }).toEqual({ code: 64, stderr: expect.stringContaining('--nonsense') });
  });
});

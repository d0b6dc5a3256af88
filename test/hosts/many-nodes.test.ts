import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { findTraffic, loseTraffic } from '../lab/network.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { Operator } from './operator.ts';
import { Watched } from './processes.ts';
import { ensureAlone } from './states.ts';

/** An expression that returns its start and end times. All hosts of a lab share one clock. */
const span = '{erlang:system_time(millisecond), timer:sleep(4000), erlang:system_time(millisecond)}.';

interface Span {
  readonly start: number;
  readonly end: number;
}

withLab('trixie', 'many nodes at once', (lab: () => Lab) => {
  let hosts: readonly LabHost[];
  let names: readonly string[];
  let operator: Operator;
  /** The SSH connection timeout, in seconds. */
  const connectTimeout = 8;

  beforeAll(async () => {
    hosts = lab().hosts.slice(-3);
    await ensureAlone(...hosts);
    names = hosts.map(({ node }) => node);
    const config = join(lab().directory, 'ssh_config.patience');
    writeFileSync(config, `Host *\n  ConnectTimeout ${connectTimeout}\nInclude ${lab().sshConfigFile}\n`);
    operator = new Operator(lab(), { hosts, ssh: { config_file: config } });
  });
  afterAll(() => operator?.leave());

  const spans = (stdout: string): readonly Span[] =>
    [...stdout.matchAll(/^(\S+): \{(\d+),ok,(\d+)\}$/gm)].map(([, , start, end]) => ({
      start: Number(start),
      end: Number(end),
    }));

  test('three nodes work at the same time', async () => {
    const waiting = 'register(waiting, self()), receive go -> done end.';
    const running = operator.run('eval', waiting, '--nodes', names.join(','));
    const waits = async (host: LabHost) => (await host.ctl('eval', 'true = is_pid(whereis(waiting)).')).code === 0;
    for (const host of hosts) await until(`${host.node} to wait`, () => waits(host));
    for (const host of hosts) await host.ctl('eval', 'waiting ! go.');
    const { code, stdout, stderr } = await running;
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(names.filter((name) => stdout.includes(`${name}: done`))).toEqual(names);
  });

  test('--parallel 1 runs one node at a time', async () => {
    const { code, stdout } = await operator.run('eval', span, '--nodes', names.join(','), '--parallel', '1');
    expect(code).toBe(0);
    const found = spans(stdout).toSorted((one, other) => one.start - other.start);
    expect(found).toHaveLength(3);
    for (const [index, { start }] of found.slice(1).entries()) {
      expect(start).toBeGreaterThanOrEqual(found[index]?.end ?? Number.POSITIVE_INFINITY);
    }
  });

  describe('with one unreachable node', () => {
    let lost: LabHost;
    let reached: readonly LabHost[];

    beforeAll(async () => {
      [lost, ...reached] = hosts as [LabHost, ...LabHost[]];
      // Drops the host's packets to this machine, which has the first address of the subnet.
      await loseTraffic(lost.name, lost.address.replace(/\d+$/, '1'));
    });
    afterAll(() => findTraffic(lost.name));

    test('prints the other two answers early, and names the failed node after its timeout', async () => {
      const begun = Date.now();
      const command = new Watched(operator.start('eval', 'node().', '--nodes', names.join(',')));
      let over = false;
      void command.ended.then(() => {
        over = true;
      });
      for (const { node } of reached) await command.says(`${node}: ${node}\n`);
      expect(over).toBe(false);
      const { code, stdout, stderr } = await command.ended;
      expect(Date.now() - begun).toBeGreaterThanOrEqual(connectTimeout * 1000);
      expect(code).toBe(69);
      expect(stdout.trimEnd().split('\n').toSorted()).toEqual(reached.map(({ node }) => `${node}: ${node}`).toSorted());
      expect(stderr).toContain(`${lost.node}: Error: `);
      expect(stderr.trimEnd().split('\n').at(-1)).toBe(`Failed on 1 of 3 nodes: ${lost.node} (exit code 69)`);
    });

    test('JSON has the error of that node beside the answers of the others', async () => {
      const { code, stdout, stderr } = await operator.run('is_booting', '--json', '--nodes', names.join(','));
      expect(stdout, stderr).not.toBe('');
      const answers = JSON.parse(stdout) as Record<string, Record<string, unknown>>;
      expect(Object.keys(answers)).toEqual(names);
      expect(answers[lost.node]).toMatchObject({ code: 69, result: 'error' });
      for (const { node } of reached) expect(answers[node]).toMatchObject({ result: false });
      expect({ code, summary: JSON.parse(stderr) }).toEqual({
        code: 69,
        summary: { result: 'error', message: 'Failed on 1 of 3 nodes', codes: { [lost.node]: 69 } },
      });
    });
  });
});

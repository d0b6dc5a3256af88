import { describe, expect, it } from 'vitest';
import { checkNames } from '../../src/checks/finding.ts';
import { quorumCritical } from '../../src/checks/queue-health/quorum.ts';
import awaitQuorum from '../../src/commands/await_online_quorum_plus_one.ts';
import leaders from '../../src/commands/check_for_quorum_queues_without_an_elected_leader.ts';
import critical from '../../src/commands/check_if_node_is_quorum_critical.ts';
import virtualHosts from '../../src/commands/check_virtual_hosts.ts';
import { failed, healthOf, nodeOf, three } from '../checks/clusters.ts';
import { runCommand } from './fakes.ts';

/** A cluster with two virtual hosts, as a user with permissions in the `open` ones sees it. */
const seenBy = (tag: string, open: readonly string[]) => ({
  'GET whoami': { name: 'eye', tags: [tag] },
  'GET vhosts': (tag === 'management' ? open : ['/', 'shop']).map((name) => ({ name })),
  'GET exchanges': open.map((vhost) => ({ vhost })),
});

describe.each([
  ['check_if_node_is_quorum_critical', critical, 'node-is-quorum-critical', 77],
  ['await_online_quorum_plus_one', awaitQuorum, 'node-is-quorum-critical', 77],
  ['the check of leaders', leaders, 'quorum-queues-without-elected-leaders/all-vhosts/pattern/q', 77],
  ['check_virtual_hosts', virtualHosts, 'virtual-hosts', 0],
])('%s', (_name, command, check, withClosedVhost) => {
  async function exitCode(
    version: string | undefined,
    tag: string,
    open: string[],
    verdict: object = { status: 'ok' },
  ) {
    const answers = {
      ...seenBy(tag, open),
      'GET overview': { rabbitmq_version: version },
      [`GET health/checks/${check}`]: verdict,
    };
    const { error } = await runCommand(command, {
      args: { pattern: 'q' },
      flags: { 'across-all-vhosts': true },
      answers,
    });
    return error?.exitCode ?? 0;
  }

  it.each(['4.3.7', '4.4.2', '5.0.0', '4.2.10', undefined])(
    'passes on %s only if nothing is hidden',
    async (version) => {
      expect(await exitCode(version, 'management', ['/', 'shop'])).toBe(77);
      expect(await exitCode(version, 'monitoring', ['/'])).toBe(withClosedVhost);
      expect(await exitCode(version, 'monitoring', ['/', 'shop'])).toBe(0);
      expect(await exitCode(version, 'administrator', [])).toBe(0);
    },
  );

  it.each(['3.8.34', '3.13.7', '4.2.5', '4.3.6'])(
    'passes for any user on %s, which filters nothing',
    async (version) => {
      expect(await exitCode(version, 'management', [])).toBe(0);
    },
  );

  it.runIf(command !== awaitQuorum)('reports a failure to any user', async () => {
    expect(await exitCode('4.4.2', 'management', [], failed({ reason: 'not well' }))).toBe(69);
  });
});

const blind = { version: '4.4.2', answers: seenBy('monitoring', ['/']) };

it('health lists the check quorum as not checked, once', async () => {
  const skip = checkNames.filter((name) => name !== 'quorum');
  const { notChecked, passed } = await healthOf([{ ...blind, version: '4.3.6' }, blind, blind], { skip });
  expect(notChecked).toMatchObject([{ check: 'quorum', reason: 'the user has no access to the virtual host shop' }]);
  expect(passed).not.toContain('quorum');
});

it('a step does not take a filtered pass for consent to stop the node', async () => {
  const member = { name: three[0], node: nodeOf(three[0], three, blind) };
  await expect(quorumCritical(member)).rejects.toThrow('has no permissions in virtual host "shop"');
});

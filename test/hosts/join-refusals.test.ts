import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { Operator } from './operator.ts';
import { Watched } from './processes.ts';
import { ensureAlone, members, toolSays, withoutEscapes } from './states.ts';
import { lastHosts } from './two-hosts.ts';

for (const suite of runsTier('all') ? ['bookworm', 'trixie'] : ['trixie'])
  withLab(suite, 'join_cluster that must fail', (lab) => joinRefusals(suite, lab));

function joinRefusals(suite: string, lab: () => Lab): void {
  let host: LabHost;
  let other: LabHost;
  let operator: Operator;

  beforeAll(async () => {
    [host, other] = lastHosts(lab());
    await ensureAlone(host, other);
    operator = new Operator(lab(), { hosts: [host, other] });
  });
  afterAll(() => operator?.leave());

  /** Expects rabbitctl to fail with the exit code and message of the node tool. */
  const refusedLikeTheTool = async (member: string, says: RegExp) => {
    const ours = await operator.run('-n', host.node, 'join_cluster', member);
    const theirs = await host.ctl('join_cluster', member);
    expect({ code: ours.code, words: wordsOf(ours.stderr) }).toEqual({
      code: theirs.code,
      words: wordsOf(theirs.stderr),
    });
    expect(ours.code).not.toBe(0);
    expect(ours.stderr).toMatch(says);
  };

  test('add-node --install refuses a machine with a broker', async () => {
    const { code, stdout } = await operator.run('add-node', other.node, '--install', '--allow-data-loss', '--yes');
    expect({ code, stdout }).toEqual({
      code: 69,
      stdout: expect.stringContaining('already has RabbitMQ data: a broker runs on it'),
    });
  });

  test('on a running node: fails on 3.x, and asks for confirmation on later versions', async () => {
    if (suite === 'bookworm') return refusedLikeTheTool(other.node, /must be stopped|to be stopped/);
    await toolSays(host, 'add_vhost', 'precious');
    const command = new Watched(operator.onTerminal('-n', host.node, 'join_cluster', other.node));
    await command.says(/deletes all of its data.*\[y\/N\]/);
    command.child.stdin.write('n\r');
    expect(await command.ended).toMatchObject({ code: 64, stdout: expect.stringContaining('nothing was changed') });
    expect(await members(host)).toEqual([host.node]);
    expect(await toolSays(host, 'list_vhosts')).toContain('precious');
    await toolSays(host, 'delete_vhost', 'precious');
  });

  test('fails to join itself, an unknown node, or a node with another cookie', async () => {
    await toolSays(host, 'stop_app');
    // From now on, this node connects to the other one with a wrong cookie.
    await toolSays(host, 'eval', `erlang:set_cookie('${other.node}', wrong), erlang:disconnect_node('${other.node}').`);
    try {
      await refusedLikeTheTool(host.node, /cannot cluster node with itself/);
      await refusedLikeTheTool(`nosuch@${other.name}`, /nosuch@|noconnection/);
      await refusedLikeTheTool(other.node, /(Erlang cookie|noconnection).*rabbitctl .* doctor /s);
    } finally {
      await toolSays(host, 'eval', `erlang:set_cookie('${other.node}', erlang:get_cookie()).`);
      await toolSays(host, 'start_app');
      await host.awaitBroker();
    }
    expect(await members(host)).toEqual([host.node]);
  });

  test('fails with --api-only, and names that option', async () => {
    const ended = await operator.run('--api-only', '-n', host.node, 'join_cluster', other.node);
    expect(ended.code).not.toBe(0);
    expect(ended.stderr).toMatch(/--api-only/);
  });
}

/** Normalises the text, removing parts that differ between runs, such as the time and the tool's process id. */
const wordsOf = (text: string): string =>
  withoutEscapes(text)
    .replaceAll(/\d\d:\d\d:\d\d\.\d+/g, 'TIME')
    .replaceAll(/rabbitmqcli-\d+-/g, 'rabbitmqcli-N-')
    .replaceAll(/Arguments given:\n.*\n/g, '')
    // The hint that rabbitctl adds.
    .replaceAll(/^.* cannot reach .*: rabbitctl .* doctor .*\n/gm, '');

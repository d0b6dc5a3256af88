import { afterEach, describe, expect, it } from 'vitest';
import { adviceRoute } from '../../src/cli/connecting/connect.ts';
import type { GlobalFlags } from '../../src/cli/flags/global.ts';
import { globalFlags } from '../../src/cli/flags/global.ts';
import { emptyConfig } from '../../src/config/config-file.ts';
import { emptyLayer } from '../../src/config/layer.ts';
import { resolveSettings } from '../../src/config/settings.ts';
import {
  commandHere,
  commandOnMachine,
  commandToType,
  forgetContainers,
  lines,
  noteContainer,
  restartSteps,
  setAdviceRoute,
} from '../../src/text/advice.ts';

afterEach(() => setAdviceRoute());

it('joins the lines of advice that are present', () => {
  expect(lines(`Then: ${commandHere(['ls', 'a b'])}`, undefined, false, '', 'Done.')).toBe("Then: ls 'a b'\n\nDone.");
});

it('a NUL byte in a name does not fail the code that gives advice', () => {
  expect(commandToType('delete_queue', ['a\0b'])).toBe("rabbitctl delete_queue 'a␀b'");
});

describe('a suggested command', () => {
  it('includes the node, options and arguments, quoted for a shell', () => {
    expect(commandToType('forget_cluster_node', ['rabbit@mq3'], { node: 'rabbit@mq1' })).toBe(
      'rabbitctl -n rabbit@mq1 forget_cluster_node rabbit@mq3',
    );
    expect(commandToType('rolling-upgrade', [], { to: '4.0.9', nodes: undefined, 'take-over': true })).toBe(
      'rabbitctl rolling-upgrade --to 4.0.9 --take-over',
    );
    expect(commandToType('plugins enable', ['rabbitmq_management'])).toBe(
      'rabbitctl plugins enable rabbitmq_management',
    );
    expect(commandToType('quorum_status', ['my orders'], { vhost: 'shop' })).toBe(
      "rabbitctl quorum_status -p shop 'my orders'",
    );
    expect(commandToType('sync_queue', ['--all'], { vhost: '/' })).toBe('rabbitctl sync_queue -- --all');
  });

  it('names the machine to run it on if it is not a rabbitctl command', () => {
    expect(commandOnMachine('mq3', ['systemctl', 'status', 'rabbitmq-server'])).toBe(
      'on mq3: systemctl status rabbitmq-server',
    );
  });
});

describe('the cluster in a suggested command', () => {
  const entry = { name: 'prod', origin: 'here', nodes: ['rabbit@mq1'], layer: emptyLayer, overrides: new Map() };
  const config = { ...emptyConfig, clusters: new Map([['prod', entry]]) };
  const machine = { hostname: 'desk', user: 'ann' };
  const missing = Object.fromEntries(Object.entries(globalFlags).map(([name, spec]) => [name, spec.default]));

  function adviceAfter(typed: Partial<GlobalFlags>): { readonly whole: string; readonly other: string } {
    const flags = { ...missing, ...typed } as GlobalFlags;
    setAdviceRoute(
      adviceRoute(flags, resolveSettings({ flags: { ...flags, nodes: undefined }, env: {}, config, machine })),
    );
    return { whole: commandToType('health'), other: commandToType('ping', [], { node: 'rabbit@mq3' }) };
  }

  it('is selected with the options that the user typed', () => {
    expect(adviceAfter({})).toEqual({ whole: 'rabbitctl health', other: 'rabbitctl -n rabbit@mq3 ping' });
    expect(adviceAfter({ cluster: 'prod', config: 'my clusters.toml' })).toEqual({
      whole: "rabbitctl --config 'my clusters.toml' -C prod health",
      other: "rabbitctl --config 'my clusters.toml' -C prod -n rabbit@mq3 ping",
    });
  });

  it('is named with -C for another node if the user selected it with -n', () => {
    expect(adviceAfter({ node: 'rabbit@mq1' })).toEqual({
      whole: 'rabbitctl -n rabbit@mq1 health',
      other: 'rabbitctl -C prod -n rabbit@mq3 ping',
    });
  });

  it('keeps its URL without the password, and uses {host} for other nodes', () => {
    expect(adviceAfter({ url: 'https://ops:secret@mq1:15671', ssh: 'root@mq1' })).toEqual({
      whole: 'rabbitctl --username ops --url https://mq1:15671 --ssh root@mq1 health',
      other: "rabbitctl --username ops --url 'https://{host}:15671' -n rabbit@mq3 ping",
    });
    expect(adviceAfter({ url: 'http://localhost:15673' }).other).toBe(
      'rabbitctl --url http://localhost:15673 -n rabbit@mq3 ping',
    );
  });
});

it('restarts a pod only after a check of the majorities', ({ onTestFinished }) => {
  onTestFinished(forgetContainers);
  const engine = { noun: 'pod', scheduler: 'Kubernetes', execWords: () => [], remedies: () => ({ stopped: [] }) };
  const pod = { name: 'mq-0', cli: ['kubectl'], machine: { name: 'this machine' }, engine };
  noteContainer('rabbit@mq-0', pod);
  expect(restartSteps('rabbit@mq-0')).toMatch(/check_if_node_is_quorum_critical\n.*passes.*: kubectl delete pod mq-0$/);
  const { scheduler: _, ...docker } = engine;
  noteContainer('rabbit@mq1', { ...pod, engine: docker });
  expect(restartSteps('rabbit@mq1')).toMatch(/stop-node rabbit@mq1\n.*start-node rabbit@mq1$/);
});

import { expect, it } from 'vitest';
import { rollbackCommands } from '../../../src/runs/rolling/rollback.ts';

const reinstall = ['apt-get', 'install', 'rabbitmq-server=4.0.5-5'];
const node = { name: 'rabbit@mq1', from: '4.0.5', candidate: '4.0.9-1', packages: [] };

/** The manual rollback of a stopped node whose installation has not begun. */
function commandsFor(unit: string | undefined, commands?: object) {
  const member = {
    name: node.name,
    node: { host: { run: async () => ({ code: 1, stdout: '', stderr: '' }) } },
    launcher: { state: async () => ({ state: 'absent' }) },
    service: { probe: async () => ({ service: 'inactive', unit }), startArgv: ['start-mq', 'mq1'] },
    packages: { installed: async () => ({ version: '4.0.5-5' }), wayBack: () => [reinstall] },
  };
  const run = { run: 'one', plan: { options: { kind: 'upgrade', target: '4.0.9', commands } } };
  return rollbackCommands(member as never, node as never, run as never);
}

it.each(['rabbitmq-server.service', 'mq-second.service'])('a manual rollback starts the unit %s', async (unit) => {
  expect(await commandsFor(unit)).toEqual([reinstall, ['systemctl', 'start', unit]]);
});

it('a manual rollback ends with the custom start command', async () => {
  expect(await commandsFor(undefined, {})).toEqual([reinstall, ['start-mq', 'mq1']]);
});

it('has no manual rollback for a broker that was started by hand', async () => {
  expect(await commandsFor(undefined)).toBeUndefined();
});

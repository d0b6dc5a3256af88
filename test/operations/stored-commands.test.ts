import { expect, it } from 'vitest';
import { commandBroker, commandPackages } from '../../src/machines/packages/command.ts';
import { rollingStatus } from '../../src/runs/rolling/procedure.ts';

it('status does not run the version command of a plan that is not from the local journal', async () => {
  const ran: unknown[] = [];
  const run = async (argv: unknown) => {
    ran.push(argv);
    return { code: 0, stdout: '4.0.5', stderr: '' };
  };
  const commands = { install: ['i'], stop: ['stop'], start: ['start'], version: ['print-version'], where: 'local' };
  const target = { runner: { run }, node: 'rabbit@mq1', templates: commands } as never;
  const status = await rollingStatus({
    trusted: false,
    plan: { options: { kind: 'upgrade', commands } },
    node: { name: 'rabbit@mq1', from: '4.0.5', installed: '4.0.5', candidate: '4.0.9', packages: [] },
    member: {
      node: { api: { get: async () => ({}) } },
      service: commandBroker(target, async () => undefined),
      packages: commandPackages(target),
    },
  } as never);
  expect([status.standing, ran]).toEqual(['half-way', []]);
});

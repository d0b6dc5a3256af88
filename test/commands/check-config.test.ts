import { expect, it } from 'vitest';
import checkConfig from '../../src/commands/check-config.ts';
import { printSections } from '../../src/runs/trial/broker-setup.ts';
import { checkConfig as checkNode } from '../../src/runs/trial/run-trial.ts';
import { runCommand } from './fakes.ts';

it.each([0, 1])('does not approve a restart if the machine exits with %i and no report', async (code) => {
  const { result, error } = await runCommand(checkConfig, { code });
  expect(result).toBeUndefined();
  expect(error).toMatchObject({ exitCode: 69, message: expect.stringContaining('not tried') });
});

it('does not approve a restart if the broker stops right after its boot', async () => {
  const report = `${['booted', '4.0.5', '27'].map(btoa).join(' ')}\n`;
  const answers = [
    { environ: 'ERL_LIBS=/opt/mq/plugins', memory: '4000000' },
    { console: 'crashed', report },
  ];
  const run = async () => ({ code: 0, stderr: '', stdout: printSections(answers.shift() ?? {}) });
  const checked = checkNode({ node: { name: 'rabbit@mq1', host: { run } }, flags: {}, outputFormat: 'text' } as never);
  await expect(checked).rejects.toMatchObject({ exitCode: 65, message: expect.stringContaining('but then stops') });
});

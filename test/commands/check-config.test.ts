import { expect, it } from 'vitest';
import checkConfig from '../../src/commands/check-config.js';
import { runCommand } from './fakes.js';

it.each([0, 1])('does not approve a restart if the machine exits with %i and no report', async (code) => {
  const { result, error } = await runCommand(checkConfig, { code });
  expect(result).toBeUndefined();
  expect(error).toMatchObject({ exitCode: 69, message: expect.stringContaining('not tried') });
});

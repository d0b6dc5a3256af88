import { expect, test } from 'vitest';
import { commandOf } from '../../src/cluster/stored-runs/run-kind.ts';
import { specs } from './specs.ts';

test.each(Object.values(specs))('the command of $kind has an option for each override', async ({ kind, overrides }) => {
  const file = `../../src/commands/${kind === 'migrate-queues' ? `${kind}/run` : commandOf[kind]}.ts`;
  const { default: command } = await import(new URL(file, import.meta.url).href);
  expect(Object.keys(overrides).filter((name) => !(`allow-${name}` in command.flags))).toEqual([]);
});

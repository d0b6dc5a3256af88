import { expect, it } from 'vitest';
import { closure, importsOfSources } from './source-imports.ts';

const sources = importsOfSources();
const heavy = ['amqplib', 'undici', 'ssh2', 'cli-table3', 'smol-toml'];

/** Packages that are loaded before a command runs. */
const packagesWith = (...entries: readonly string[]): readonly string[] =>
  [...closure(entries, sources)].filter((target) => !/^(src\/|node:)/.test(target)).toSorted();

/** What the bundle runs before it looks for a command. */
const start = ['src/cli/main.ts', 'src/cli/oclif-config.ts'];

it.each(['list_queues', 'list_users', 'join_cluster', 'cluster_status'])(
  '%s: loads only oclif, chalk and the reader of byte-order marks before it runs',
  (name) => {
    expect(packagesWith(...start, `src/commands/${name}.ts`)).toEqual(['@exodus/bytes', '@oclif/core', 'chalk']);
  },
);

it('no command loads a library of one transport or one format by itself', () => {
  const commands = [...sources.keys()].filter((file) => file.startsWith('src/commands/'));
  const broken = commands.flatMap((file) =>
    packagesWith(file)
      .filter((name) => heavy.includes(name))
      .map((name) => `${file} → ${name}`),
  );
  expect(broken).toEqual([]);
});

it('detects the libraries in the files that own them', () => {
  expect(packagesWith('src/ssh/connection.ts', 'src/format/pretty_table.ts')).toEqual(
    expect.arrayContaining(['cli-table3', 'ssh2']),
  );
});

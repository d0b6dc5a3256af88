import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { machineFacts } from '../../../src/checks/survey/take-survey.ts';
import type { Member } from '../../../src/cluster/stored-runs/member.ts';

const home = mkdtempSync(join(tmpdir(), 'rabbitctl-facts-'));
afterAll(() => rmSync(home, { recursive: true, force: true }));

/** Runs the real script on this machine as the current user. */
const member = {
  name: 'rabbit@mq1',
  node: {
    host: {
      name: 'mq1',
      run: async (argv: readonly string[]) => {
        const [program = '', ...rest] = argv.slice(4);
        const { stdout, stderr, status } = spawnSync(program, rest, { encoding: 'utf8' });
        return { stdout, stderr, code: status ?? 1, seconds: 0 };
      },
    },
  },
} as unknown as Member;

function file(name: string, text: string): string {
  writeFileSync(join(home, name), text);
  return join(home, name);
}

test('lists settings by kind, in the order in which the broker reads them', async () => {
  const own = {
    config_files: [
      file('advanced.config', '[{rabbit, []}].'),
      file('rabbitmq.conf', 'a = 1'),
      file('10 more.conf', 'a = 2\n'),
      join(home, 'gone.conf'),
    ],
    enabled_plugins: ['rabbitmq_management', 'rabbitmq_mqtt'],
    db_dir: home,
    disk_free_limit: 50_000_000,
  };
  const { files, disk } = await machineFacts(member, own);
  expect(files).toEqual({
    'rabbitmq.conf': 'a = 1\na = 2\n\n',
    'advanced.config': '[{rabbit, []}].\n',
    enabled_plugins: 'rabbitmq_management\nrabbitmq_mqtt',
  });
  expect(disk).toMatchObject({ isHere: true, canBeKept: false, freeLimit: 50_000_000 });
  expect(disk?.data).toBeGreaterThan(0);
  expect(disk?.free).toBeGreaterThan(0);
  expect(disk?.freeForPackages).toBeGreaterThan(0);
});

test('the data of another node', async () => {
  mkdirSync(join(home, 'mnesia'));
  const { disk } = await machineFacts(member, { db_dir: join(home, 'mnesia', 'rabbit@mq2') });
  expect(disk).toMatchObject({ isHere: false, data: undefined });
  expect(disk?.free).toBeGreaterThan(0);
});

test('reports nothing about the data directory if the node does not name it', async () => {
  expect((await machineFacts(member)).disk?.isHere).toBeUndefined();
});

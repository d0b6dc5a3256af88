import { expect, it } from 'vitest';
import { findCustomBase, findCustomDataLocation } from '../../../src/runs/backup-files/node-data.ts';
import { member } from '../../checks/preflight/surveys.ts';

const placeBy = (stdout: string, allowsMount = false) =>
  findCustomDataLocation(member('rabbit@mq1', { tools: { rabbitctl: { code: 0, stdout } } }).member, { allowsMount });

it.each([
  'MNESIA_BASE=/var/lib/rabbitmq/mnesia',
  'export RABBITMQ_MNESIA_BASE="/var/lib/rabbitmq/mnesia/"',
  "RABBITMQ_MNESIA_DIR='/var/lib/rabbitmq/mnesia/rabbit@mq1'",
])('%s is the default data location', async (line) => {
  expect(await placeBy(`${line}\n`)).toBe('');
});

it('a mount point is a custom location, except for a backup', async () => {
  expect(await placeBy('mounted\n')).toBe('/var/lib/rabbitmq/mnesia is a file system of its own');
  expect(await placeBy('mounted\n', true)).toBe('');
});

it.each(['MNESIA_BASE=/srv/rabbitmq', 'MNESIA_DIR=/var/lib/rabbitmq/mnesia/other@mq1'])(
  '%s is a custom data location',
  async (line) => {
    expect(await placeBy(`${line}\n`)).toBe(line);
  },
);

it.each([
  ["RABBITMQ_MNESIA_BASE='/srv/a@mq1/data/'", '/srv/a@mq1/data'],
  ['MNESIA_BASE=/srv/a\nRABBITMQ_MNESIA_BASE=/srv/a', '/srv/a'],
  ['MNESIA_BASE=/srv/a\nRABBITMQ_MNESIA_BASE=/srv/b', undefined],
  ['MNESIA_BASE=/srv/a\nMNESIA_DIR=/srv/b', undefined],
  ['MNESIA_BASE=/srv/$NAME', undefined],
  ['MNESIA_BASE=/', undefined],
  ['MNESIA_BASE=/var/lib/rabbitmq/mnesia', undefined],
])('the custom base directory of %j is %s', async (stdout, base) => {
  expect(await findCustomBase(member('rabbit@mq1', { tools: { rabbitctl: { code: 0, stdout } } }).member)).toBe(base);
});

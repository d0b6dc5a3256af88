import { execFileSync } from 'node:child_process';
import {
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { fillTemplate } from '../../../src/machines/packages/command.ts';
import { versionInTag } from '../../../src/machines/packages/image-tag.ts';
import { script } from '../../../src/ssh/script.ts';
import { seeded, textOf } from '../../helpers/properties.ts';

function project() {
  const directory = mkdtempSync(join(tmpdir(), 'compose-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, '.env');
  const text = `${script('machines/packages/scripts/set-version.sh')}set_version "$1" 4.2.5`;
  const set = () => {
    execFileSync('sh', ['-c', text, 'sh', file]);
    return readFileSync(file, 'utf8');
  };
  return { directory, file, set };
}

test.each([
  ['export RABBITMQ_VERSION="4.1" # the tag\r\nA=1\r\n', 'export RABBITMQ_VERSION=4.2.5 # the tag\r\nA=1\r\n'],
  ['RABBITMQ_VERSION=\nRABBITMQ_VERSION = 4\n', 'RABBITMQ_VERSION=4.2.5\nRABBITMQ_VERSION = 4.2.5\n'],
  ['#RABBITMQ_VERSION=3\nRABBITMQ_VERSIONS=1', '#RABBITMQ_VERSION=3\nRABBITMQ_VERSIONS=1\nRABBITMQ_VERSION=4.2.5\n'],
  [undefined, 'RABBITMQ_VERSION=4.2.5\n'],
])('sets the version in %j', (before, after) => {
  const { file, set } = project();
  if (before !== undefined) writeFileSync(file, before);
  expect(set()).toBe(after);
});

test('keeps the other lines, the mode and a link, and leaves no copy', async () => {
  const { directory, file, set } = project();
  symlinkSync('real', file);
  const lines = textOf(['A=', '$B', '%s', '\\n', '&', '"', "'", ' ', '#', 'ü', '\n', '\r\n', '.'], 12);
  const property = fc.property(lines, lines, (above, below) => {
    writeFileSync(file, `${above}\nRABBITMQ_VERSION=4.1.3\n${below}`, { mode: 0o640 });
    expect(set()).toBe(`${above}\nRABBITMQ_VERSION=4.2.5\n${below}`);
  });
  await fc.assert(property, seeded(40));
  expect([lstatSync(file).isSymbolicLink(), statSync(file).mode & 0o777]).toEqual([true, 0o640]);
  expect(readdirSync(directory).toSorted()).toEqual(['.env', 'real']);
});

test.each([
  ['rabbitmq:4.1-management-alpine', '4.1'],
  ['images.example:5000/mq:4.2.0-rc.1-management', '4.2.0-rc.1'],
  ['images.example:5000/mq', undefined],
  ['rabbitmq:management', undefined],
  ['rabbitmq:4.1.3@sha256:12', undefined],
])('the tag of %s has the version %s', (image, version) => {
  expect(versionInTag(image)).toBe(version);
});

test('a template takes the short host', () => {
  expect(fillTemplate(['{short_host}', '{host}'], 'rabbit@mq-0.mq.shop')).toEqual(['mq-0', 'mq-0.mq.shop']);
});

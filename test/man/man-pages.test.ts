import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { skipWithout } from '../helpers/skipping.ts';
import { tryRun } from '../lab/child-process.ts';
import { installMissing, labPackages, labUnavailable } from '../lab/debian-packages.ts';
import { reportToStderr } from '../lab/report.ts';
import { table } from '../surface/snapshot.ts';
import { manPages } from './man-pages.ts';

const pages = await manPages(table);

beforeAll(async () => {
  if (labUnavailable() === undefined) await installMissing(labPackages.manPages, reportToStderr);
});

it('there is a page for each command, and a main page', () => {
  expect(pages.size).toBe(table.names.length + 1);
  expect(pages.get('rabbitctl-plugins-list.1')).toContain('.SH SYNOPSIS\nrabbitctl plugins list ');
});

it('mandoc and groff report no problems', async (context) => {
  skipWithout(context, 'mandoc', 'groff');
  const place = mkdtempSync(join(tmpdir(), 'rabbitctl-man-'));
  const files = [...pages].map(([name, roff]) => {
    writeFileSync(join(place, name), roff);
    return join(place, name);
  });
  const mandoc = await tryRun(['mandoc', '-T', 'lint', '-W', 'warning', ...files], { deadline: 60 });
  // The pages have no date, so that two builds are identical.
  expect(mandoc.stdout.split('\n').filter((line) => line !== '' && !line.includes('missing date'))).toEqual([]);
  for (const file of files.slice(0, 1).concat(files.filter((each) => /set_policy|plugins-list|health/.test(each)))) {
    expect(await tryRun(['groff', '-man', '-Tutf8', '-ww', '-z', file], { deadline: 60 })).toMatchObject({
      stderr: '',
    });
  }
  const shown = await tryRun(['mandoc', '-T', 'ascii', join(place, 'rabbitctl-set_policy.1')]);
  const plain = shown.stdout.replace(/.\x08/g, '');
  expect(plain).toContain(`rabbitctl set_policy limit '^events' '{"max-length":10000}' --apply-to queues`);
});

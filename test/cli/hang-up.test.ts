import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { abortOnHangUp } from '../../src/cli/process/process.ts';
import { World } from './world.ts';

it.each([
  ['is handled', '0000000001001000', 1],
  ['stays ignored under nohup', '0000000001001001', 0],
])('SIGHUP %s', (_, ignored, listeners) => {
  const place = mkdtempSync(join(tmpdir(), 'rabbitctl-hang-up-'));
  const before = process.listenerCount('SIGHUP');
  try {
    writeFileSync(join(place, 'status'), `SigBlk:\t0000000000000001\nSigIgn:\t${ignored}\nSigCgt:\t0000000000000001\n`);
    const { leave } = abortOnHangUp(new World().outside, join(place, 'status'));
    expect(process.listenerCount('SIGHUP') - before).toBe(listeners);
    leave();
    expect(process.listenerCount('SIGHUP')).toBe(before);
  } finally {
    rmSync(place, { recursive: true });
  }
});

import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { limitScript } from '../../../src/checks/machine/clock.ts';
import { findingLines, healthOf } from '../clusters.ts';

/** Runs the script on a copy of /proc and /sys/fs/cgroup. */
function limits(cgroup: string, mount: string, files: Readonly<Record<string, string>>, comm = 'beam.smp'): string {
  const top = mkdtempSync(join(tmpdir(), 'rabbitctl-cgroup-'));
  onTestFinished(() => rmSync(top, { recursive: true }));
  const mountinfo = `36 27 0:32 ${mount.replace('TOP', `${top}/sys`)}`;
  for (const [name, text] of Object.entries({
    '7/comm': comm,
    '7/cgroup': cgroup,
    'self/mountinfo': mountinfo,
    ...files,
  })) {
    mkdirSync(dirname(join(top, name)), { recursive: true });
    writeFileSync(join(top, name), `${text}\n`);
  }
  return spawnSync('sh', ['-c', limitScript, 'sh', '7', top], { encoding: 'utf8' }).stdout;
}

const version2 = '/ TOP rw shared:4 - cgroup2 cgroup2 rw';
const version1 = (root: string) => `${root} TOP ro - cgroup cgroup rw,memory`;

it('reads the limits of a unit and its parents under cgroup v2', () => {
  const files = { 'sys/a.slice/b.service/memory.max': 'max', 'sys/a.slice/memory.max': '1000' };
  expect(limits('0::/a.slice/b.service', version2, files)).toBe('limit max\nlimit 1000\nend\n');
  expect(limits('0::/', version2, { 'sys/memory.max': '2000' })).toBe('limit 2000\nend\n');
});

it('reads the limit of a unit and of a container under cgroup v1', () => {
  const line = 'hierarchical_memory_limit 1000';
  const cgroup = '5:cpu:/\n4:memory:/a/b\n0::/';
  expect(limits(cgroup, version1('/'), { 'sys/a/b/memory.stat': line })).toBe(`${line}\nend\n`);
  expect(limits(cgroup, version1('/a/b'), { 'sys/memory.stat': line })).toBe(`${line}\nend\n`);
});

it('gives no answer for a group that it cannot see, or for another process', () => {
  const files = { 'sys/memory.max': '1000' };
  expect(limits('4:memory:/a\n0::/', version2, files)).toBe('');
  expect(limits('0::/../other', version2, files)).toBe('');
  expect(limits('0::/', version2, files, 'sshd')).toBe('');
});

it('warns about the lowest limit below the alarm, and does not pass an unknown one', async () => {
  const report = await healthOf([{ cgroup: 'limit max\nlimit 1073741824\nend\n' }, { cgroup: '' }]);
  expect(findingLines(report)).toEqual([expect.stringMatching(/^warning memory-limit rabbit@mq1: .* only 1,024 MiB/)]);
  expect(report.findings[0]?.advice).toContain('set_vm_memory_high_watermark absolute 614MiB');
  expect(report.notChecked).toMatchObject([{ check: 'memory-limit', node: 'rabbit@mq2' }]);
  expect((await healthOf([{ cgroup: 'limit 99999999999\nend\n' }])).passed).toContain('memory-limit');
});

it('enters no machine if the clocks are skipped', async () => {
  const report = await healthOf([{ cgroup: 'limit 1\nend\n' }], { skip: ['clock'] });
  expect([report.findings, report.passed.includes('memory-limit')]).toEqual([[], false]);
});

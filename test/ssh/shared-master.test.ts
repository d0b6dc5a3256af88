import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { sharedMasterOptions } from '../../src/ssh/openssh-cli.ts';
import { hasOpenMaster } from '../../src/ssh/shared-master.ts';
import type { ResolvedHost } from '../../src/ssh/ssh-config.ts';

test("an open master does not replace rabbitctl's own jump host", async () => {
  const place = mkdtempSync(join(tmpdir(), 'rabbitctl-master-'));
  writeFileSync(join(place, 'ssh'), '#!/bin/sh\necho Master running >&2\n', { mode: 0o755 });
  vi.stubEnv('PATH', place);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(place, { recursive: true });
  });
  const { signal } = new AbortController();
  expect(await hasOpenMaster({ host: 'mq1' }, signal)).toBe(true);
  expect(await hasOpenMaster({ host: 'mq1', jump: 'gate' }, signal)).toBe(false);
});

test("if the master ends, ssh connects with rabbitctl's keys, known hosts and timeout", () => {
  const host = { connectDeadline: 3000, options: new Map() } as unknown as ResolvedHost;
  const options = sharedMasterOptions({ host: 'mq1', identity: ['/key'], knownHosts: ['/known'] }, host);
  expect(options.join(' ')).toContain('-i /key -o UserKnownHostsFile="/known" -o ConnectTimeout=3');
});

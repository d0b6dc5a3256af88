import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { liveNames } from '../../src/cluster/live-names.ts';
import { parseConfig } from '../../src/config/config-parser.ts';
import { resolveSettings } from '../../src/config/settings.ts';
import { serve } from '../api/servers.ts';

it.each([
  ['if the names can be cached', mkdtempSync(join(tmpdir(), 'rabbitctl-names-')), 1],
  ['but not without a cache, where the names would be lost', '/dev/null', 0],
])('a cluster that hangs is asked again later %s', async (_, cache, expected) => {
  const { port } = await serve(() => {});
  const env = { XDG_CACHE_HOME: cache };
  const { config } = await parseConfig('', 'c.toml');
  const machine = { hostname: 'lap', user: 'ops' };
  const settings = resolveSettings({ flags: { url: `http://127.0.0.1:${port}` }, env, config, machine });
  let later = 0;
  const late = async () => void later++;
  expect(await liveNames({ kind: 'user', vhost: '/', beginning: '' }, settings, env, late)).toEqual([]);
  expect(later).toBe(expected);
});

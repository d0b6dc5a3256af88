import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { messageOf } from '../../src/checks/finding.ts';
import { configFindings } from '../../src/checks/upgrade/config.ts';
import { fileRules } from '../../src/versions/config-keys.ts';

/** The differences between the schemas of consecutive series: key, older version, first changed version, change. */
const changes: [string, string, string, string][] = JSON.parse(
  readFileSync(new URL('../fixtures/config-keys.json', import.meta.url), 'utf8'),
);

const judge = (line: string, from: string, to: string) =>
  configFindings({ 'rabbitmq.conf': `max_message_size = 1\n${line}`, 'advanced.config': '' }, from, to);

const refusedValues: Readonly<Record<string, string>> = {
  'raft.segment_max_entries': '65536',
  'classic_queue.default_version': '1',
  'cluster_formation.node_type': 'ram',
};

it.each(changes)('%s, %s → %s: %s', (pattern, from, since, change) => {
  const key = pattern.replaceAll(/\$\w+/g, 'a\\.b');
  if (change === 'pem' || change === 'readable') {
    expect(fileRules.find((rule) => rule.since === since && rule.key.test(key))?.requires).toBe(change);
    return;
  }
  const found = judge(`${key} = ${refusedValues[key] ?? 'abc:hunter2'}`, from, since);
  expect(found.map((one) => ({ ...one, message: messageOf(one) }))).toMatchObject([
    { level: change === 'tagged' ? 'warning' : 'blocker', message: expect.stringContaining(key) },
  ]);
  expect(JSON.stringify(found)).not.toContain('hunter2');
});

it.each([
  ['auth_http.request_timeout = 5', '3.8.35', '3.9.29', '3.10.0'],
  ['auth_oauth2.preferred_username_claims = email', '3.11.6', '3.11.10', '3.11.9'],
  ['raft.segment_max_entries = 70000', '3.11.24', '3.12.8', '3.12.7'],
  ['disk_free_limit.absolute = 2 GB', '3.12.0', '3.13.0', '3.12.14'],
  ['default_pass = a-b:c', '3.13.7', '4.1.2', '4.1.4'],
  ['federation.queues.connection_close_timeout = 5', '4.1.8', '4.2.2', '4.2.3'],
  ['stream.replication.address_family = inet6', '4.1.7', '4.2.1', '4.2.2'],
  ['prometheus.ssl.password = a:b', '4.3.0', '4.3.2', '4.3.1'],
  ['auth_oauth2.require_exp = false', '4.2.9', '4.3.2', '4.3.3'],
])('%s blocks %s → %s, but not %s', (line, from, refusing, accepting) => {
  expect(judge(line, from, refusing)).toMatchObject([{ level: 'blocker' }]);
  expect(judge(line, from, accepting)).toEqual([]);
});

it.each([
  ...['2GB', '512MiB', '1000000', '1k', '$(LIMIT)'].map((size) => `disk_free_limit.absolute = ${size}`),
  ...['default_pass = encrypted:abc', 'default_pass = plain', 'raft.segment_max_entries = 65535'],
  ...['cluster_formation.node_type = disc', 'auth_oauth2.preferred_username_claims.1 = email'],
])('every version accepts %s', (line) => {
  expect(judge(line, '3.10.0', '4.3.6')).toEqual([]);
});

import { expect, it } from 'vitest';
import { describeVersionRange, hasCommand } from '../../src/versions/command-versions.ts';
import { inventory } from '../surface/inventory.ts';

const releases = { '3.8': '3.8.9', '3.10': '3.10.8', '4.0': '4.0.5', '4.3': '4.3.6', '4.4': '4.4.2' };
/** rabbitctl runs these locally, whatever the node's version. The last one is not a rabbitctl command. */
const runLocally = ['hash_password', 'decrypt_conf_value', 'encrypt_conf_value', 'hipe_compile'];

it.each(Object.entries(releases))('the commands of %s are those of the inventory', (series, version) => {
  const nodeCommands = inventory.filter(({ name }) => !runLocally.includes(name));
  const wrong = nodeCommands.filter(
    ({ id, name, versions }) => hasCommand(version, (id ?? name).replace('/', ' ')) !== versions.includes(series),
  );
  expect(wrong.map(({ name }) => name)).toEqual([]);
});

it('describes the versions that have a command', () => {
  expect([
    describeVersionRange('schema_info'),
    describeVersionRange('peek'),
    describeVersionRange('set_stream_retention_policy'),
    describeVersionRange('status'),
  ]).toEqual(['up to 4.2.9', 'from 3.8.10 on', 'from 3.9.0 to 4.0.9', undefined]);
});

it('handles a backported command that early releases of the newer series lack', () => {
  const name = 'queues transfer_leadership';
  expect(describeVersionRange(name)).toBe('from 4.2.9 on, but not from 4.3.0 to 4.3.2');
  const versions = ['4.2.8', '4.2.9', '4.3.0', '4.3.2', '4.3.3'];
  expect(versions.filter((version) => hasCommand(version, name))).toEqual(['4.2.9', '4.3.3']);
});

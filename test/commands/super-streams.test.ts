import { expect, it } from 'vitest';
import { AccessRefused, ApiRefused } from '../../src/api/errors.ts';
import addSuperStream, { superStreamArguments } from '../../src/commands/add_super_stream.ts';
import { DataError, NotOverHttp } from '../../src/errors.ts';
import { administrator, runCommand } from './fakes.ts';

const path = 'PUT stream/super-streams/a%20b/or%2Fders';
const add = (flags: object = {}, answer: unknown = undefined, rabbitmq = '4.1.1') =>
  runCommand(addSuperStream, {
    args: { name: 'or/ders' },
    flags: { vhost: 'a b', ...flags },
    answers: { ...administrator, [path]: answer },
    rabbitmq,
  });

it('creates three partitions by default, or the given number, or one per key', async () => {
  const { result, seen } = await add();
  expect(seen).toEqual([{ request: path, body: { partitions: 3, arguments: {} } }]);
  expect(result).toEqual({ kind: 'value', value: 'Super stream or/ders has been created' });
  const bodyOf = async (flags: object) => (await add(flags)).seen[0]?.body;
  expect(await bodyOf({ partitions: 5 })).toEqual({ partitions: 5, arguments: {} });
  expect(await bodyOf({ 'binding-keys': 'a, b' })).toEqual({ 'binding-keys': 'a, b', arguments: {} });
  expect(await bodyOf({ 'routing-keys': 'a' })).toEqual({ 'binding-keys': 'a', arguments: {} });
});

it('sends stream arguments as strings, in bytes and seconds', () => {
  const given = {
    ...{ 'max-length-bytes': '20gb', 'stream-max-segment-size-bytes': '5MiB', 'max-age': '-P1Y2M3DT4H5M6.9S' },
    ...{ 'leader-locator': 'balanced', 'initial-cluster-size': 3 },
  };
  expect(superStreamArguments(given)).toEqual({
    ...{ 'max-length-bytes': '20000000000', 'stream-max-segment-size-bytes': '5242880' },
    'max-age': `${(365 + 60 + 3) * 86_400 + 4 * 3600 + 5 * 60 + 6}s`,
    ...{ 'queue-leader-locator': 'balanced', 'initial-cluster-size': '3' },
  });
  expect(superStreamArguments({})).toEqual({});
});

it.each(['1.5gb', '20mB', '1PiB', '5t', '-1'])(
  'does not parse an amount that is invalid or that only the node tool reads: %s',
  (amount) => {
    expect(superStreamArguments({ 'max-length-bytes': amount })).toBeUndefined();
  },
);

it('falls back to the node tool for options that HTTP lacks', async () => {
  const errors = await Promise.all([
    add({}, undefined, '4.1.0'),
    add({ 'max-age': 'P1W' }),
    add({ 'binding-keys': ' , ' }),
    add({}, new ApiRefused('no', { status: 405, answer: {} })),
    add({}, new AccessRefused('Access refused.', { username: 'ops' })),
  ]);
  for (const { error } of errors) expect(error).toBeInstanceOf(NotOverHttp);
});

it('reports a refusal without Erlang syntax, with the node tool’s exit code', async () => {
  const alreadyExists = '{reference_already_exists,"there is already an exchange named or/ders"}';
  const { error } = await add({}, new DataError(alreadyExists));
  expect(error).toMatchObject({ exitCode: 70, message: 'there is already an exchange named or/ders' });
  const tuple = '{validation_failed,{"Duplicate partition names found a"}}';
  expect((await add({}, new DataError(tuple))).error?.message).toBe('Duplicate partition names found a');
  const pieces = `[[123,["reference_already_exists",44,"\\"there is one\\""],125]]`;
  expect((await add({}, new DataError(pieces))).error?.message).toBe('there is one');
  expect((await add({}, new DataError('[broken'))).error?.message).toBe('[broken');
  expect((await add({}, new DataError('no words of Erlang'))).error?.message).toBe('no words of Erlang');
});

it('sends an initial offset from 4.4 on, and refuses it where HTTP would ignore it', async () => {
  const flags = { 'stream-initial-offset': '4611686018427387903' };
  expect((await add(flags, undefined, '4.4.0')).seen[0]?.body).toEqual({ partitions: 3, arguments: flags });
  expect(await add(flags, undefined, '4.3.9')).toMatchObject({ seen: [], error: { exitCode: 64 } });
});

import { describe, expect, it } from 'vitest';
import addUser from '../../src/commands/add_user.ts';
import deleteUser from '../../src/commands/delete_user.ts';
import listUsers from '../../src/commands/list_users.ts';
import { DataError, NotFound } from '../../src/errors.ts';
import { Atom } from '../../src/format/erlang/term.ts';
import { instanceOf, requests, rowsOf, runCommand } from './fakes.ts';

describe('add_user', () => {
  const args = { username: 'alice', password: 's3cret' };

  it('sends the password and no tags', async () => {
    const { seen, result } = await runCommand(addUser, { args, answers: { 'PUT users/alice': undefined } });
    expect(seen.at(-1)).toEqual({ request: 'PUT users/alice', body: { password: 's3cret', tags: '' } });
    expect(result).toMatchObject({ kind: 'value', value: expect.stringContaining("Done. Don't forget") });
  });

  it('refuses an existing user and leaves it unchanged', async () => {
    const { seen, error } = await runCommand(addUser, { args, answers: { 'GET users/alice': { name: 'alice' } } });
    expect(error).toMatchObject({ message: 'User "alice" already exists', exitCode: 70 });
    expect(requests(seen)).toEqual(['GET users/alice']);
  });

  it('takes the password from stdin', async () => {
    const answers = { 'PUT users/alice': undefined };
    const { seen } = await runCommand(addUser, { args: { username: 'alice' }, secret: 'typed', answers });
    expect(seen.at(-1)?.body).toEqual({ password: 'typed', tags: '' });
  });

  it('sends a hash as it is', async () => {
    const answers = { 'PUT users/alice': undefined };
    const hashed = { args: { username: 'alice', password: 'c2FsdGhhc2g=' }, flags: { 'pre-hashed-password': true } };
    const { seen } = await runCommand(addUser, { ...hashed, answers });
    expect(seen.at(-1)?.body).toEqual({ password_hash: 'c2FsdGhhc2g=', tags: '' });
    expect((await runCommand(addUser, { ...hashed, rabbitmq: '3.10.8' })).error?.exitCode).toBe(64);
    const bad = { args: { username: 'alice', password: 'not base64!' }, flags: { 'pre-hashed-password': true } };
    expect(await runCommand(addUser, bad)).toMatchObject({ seen: [], error: { exitCode: 65 } });
  });

  it('an empty name is refused before any connection', () => {
    expect(() => instanceOf(addUser, { args: { username: '', password: '' }, flags: {} }).validate()).toThrow(
      DataError,
    );
  });
});

it('delete_user: exits with 67 for an unknown user, but succeeds on RabbitMQ 4', async () => {
  const args = { username: 'bob' };
  expect((await runCommand(deleteUser, { args })).error).toBeUndefined();
  expect((await runCommand(deleteUser, { args, rabbitmq: '3.10.8' })).error).toMatchObject({
    message: 'User "bob" does not exist',
    exitCode: 67,
  });
  const { seen, error } = await runCommand(deleteUser, { args, answers: { 'DELETE users/bob': undefined } });
  expect([requests(seen), error]).toEqual([['DELETE users/bob'], undefined]);
});

it('list_users: reads tags as a list or a string, depending on the version', async () => {
  const answers = {
    'GET users': [
      { name: 'a', tags: ['x', 'y'] },
      { name: 'b', tags: 'x,y' },
      { name: 'c', tags: '' },
    ],
  };
  expect(rowsOf((await runCommand(listUsers, { answers })).result)).toEqual([
    ['a', ['x', 'y']],
    ['b', ['x', 'y']],
    ['c', []],
  ]);
});

it('list_users prints tags as atoms before 4.4, and then as strings', async () => {
  const answers = { 'GET users': [{ name: 'a', tags: ['x'] }] };
  const list = async (rabbitmq: string) =>
    (await runCommand(listUsers, { answers, rabbitmq, outputFormat: 'erlang' })).result;
  expect(await list('4.3.9')).toMatchObject({ rows: [['a', [new Atom('x')]]] });
  expect(await list('4.4.0')).toMatchObject({ rows: [['a', ['x']]] });
});

it('add_user does not treat a 404 from its existence check as an error', async () => {
  const answers = { 'GET users/a': new NotFound('Not Found'), 'PUT users/a': undefined };
  expect((await runCommand(addUser, { args: { username: 'a', password: 'p' }, answers })).error).toBeUndefined();
});

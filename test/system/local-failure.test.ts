import { describe, expect, it } from 'vitest';
import { parseEndpoint } from '../../src/api/api-settings.ts';
import { explainConnectError, explainRequestError } from '../../src/api/transport-errors.ts';
import { LocalFailure, Unavailable } from '../../src/errors.ts';
import { localFailure, unlessLocalFailure } from '../../src/system/local-failure.ts';
import { broker } from '../cli/broker.ts';
import { program, programArgv } from '../helpers/program.ts';
import { tryRun } from '../lab/child-process.ts';

const system = (code: string, syscall = 'connect', address = '192.0.2.1') =>
  Object.assign(new Error(`${syscall} ${code}`), { code, syscall, address });

it.each([
  [system('EMFILE'), 'file descriptors'],
  [system('ENFILE', 'open'), 'file descriptors'],
  [system('ENOMEM', 'spawn ssh'), 'memory'],
  [system('ENOBUFS'), 'memory'],
  [system('EAGAIN', 'spawn ssh'), 'another process'],
  [system('EADDRNOTAVAIL'), 'local port'],
  [new AggregateError([system('ECONNREFUSED', 'connect', '::1'), system('EADDRNOTAVAIL')]), 'local port'],
  [new Error('wrapped', { cause: system('EMFILE') }), 'file descriptors'],
  [new RangeError('WebAssembly.instantiate(): Out of memory: wasm memory'), 'address space'],
])('does not blame the node for %s', (error, cause) => {
  for (const explain of [explainConnectError, explainRequestError]) {
    const explained = explain(error, parseEndpoint('http://mq1:15672'), {});
    expect(explained).toBeInstanceOf(LocalFailure);
    expect(explained.message).toContain(cause);
  }
});

it.each([
  system('ECONNREFUSED'),
  system('EAGAIN', 'read'),
  system('EADDRNOTAVAIL', 'bind'),
  new AggregateError([system('EADDRNOTAVAIL', 'connect', '::1'), system('ECONNREFUSED')]),
  new Unavailable('the server said: WebAssembly.instantiate(): Out of memory'),
])('does not take %s for a shortage on this machine', (error) => {
  expect(localFailure(error)).toBeUndefined();
});

it('discards a verdict during which this machine ran out of something, but not the next one', async () => {
  const judge = async () => (localFailure(system('EMFILE')) === undefined ? 'ok' : 'critical');
  await expect(unlessLocalFailure(judge)).rejects.toBeInstanceOf(LocalFailure);
  expect(await unlessLocalFailure(async () => 'ok')).toBe('ok');
});

describe.runIf(process.platform === 'linux' && program.endsWith('.js'))('with little address space', () => {
  it('a request works under ulimit -v', async () => {
    const { url } = await broker({ 'GET users': [{ name: 'ann', tags: [] }] });
    const argv = programArgv(['--config', '/dev/null', '--url', url, '--api-only', 'list_users']);
    const ran = await tryRun(['sh', '-c', 'ulimit -v 4000000; exec "$@"', 'sh', ...argv], {
      env: { PATH: process.env.PATH },
    });
    expect(ran).toMatchObject({ code: 0, stdout: expect.stringContaining('ann') });
  });

  it.each([
    [['list_users'], 71],
    [['health'], 71],
    [['health', '--nagios'], 3],
  ])('%j names the limit if WebAssembly gets no memory', async (words, code) => {
    const { url } = await broker();
    const [node = '', ...rest] = programArgv(['--config', '/dev/null', '--url', url, '--api-only', ...words]);
    const ran = await tryRun([node, '--wasm-max-mem-pages=1', ...rest], { env: { PATH: process.env.PATH } });
    expect(ran.code).toBe(code);
    expect(ran.stdout + ran.stderr).toMatch(/^[^\n]*on this machine: its address space is limited\n/);
  });
});

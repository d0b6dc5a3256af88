import { expect, it } from 'vitest';
import { isLocalhost, isLoopback } from '../../src/config/addresses.ts';

it.each([
  ['localhost', true, true],
  ['127.0.0.1', true, true],
  ['::1', true, true],
  ['[::1]', true, true],
  ['127.0.1.1', true, false],
  ['::ffff:127.0.0.1', true, false],
  ['mq.localhost', true, false],
  ['127.example.com', false, false],
  ['notlocalhost', false, false],
  ['', false, false],
])('"%s" is loopback: %s; is certainly this machine: %s', (host, loopback, localhost) => {
  expect([isLoopback(host), isLocalhost(host)]).toEqual([loopback, localhost]);
});

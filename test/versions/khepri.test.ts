import { expect, it } from 'vitest';
import { hasKhepri } from '../../src/versions/khepri.ts';

const running = (...versions: readonly string[]) =>
  versions.map((rabbitmq_version) => ({ overview: { rabbitmq_version } }));

it.each([
  ['the flag is on', { flags: [{ name: 'khepri_db', state: 'enabled' }], members: running('4.0.5') }, true],
  ['the flag is still changing', { flags: [{ name: 'khepri_db', state: 'state_changing' }] }, false],
  ['all known versions have no other store', { members: [...running('4.3.6', ''), {}] }, true],
  ['one member may still use Mnesia', { members: running('4.3.6', '4.2.9') }, false],
  ['nothing is known', { members: [...running(''), {}] }, false],
])('hasKhepri when %s', (_, facts, expected) => {
  expect(hasKhepri(facts)).toBe(expected);
});

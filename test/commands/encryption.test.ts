import { expect, it } from 'vitest';
import decode from '../../src/commands/decode.ts';
import decryptConfValue from '../../src/commands/decrypt_conf_value.ts';
import encode from '../../src/commands/encode.ts';
import encryptConfValue from '../../src/commands/encrypt_conf_value.ts';
import hashPassword from '../../src/commands/hash_password.ts';
import { hasPassword } from '../../src/definitions/password-hash.ts';
import { textOf as printed } from '../format/printing.ts';
import { instanceOf, runCommand } from './fakes.ts';

const textOf = async (...given: Parameters<typeof runCommand>): Promise<string> => {
  const { result, error } = await runCommand(...given);
  return result?.kind === 'value' ? String(result.value) : String(error);
};
const secret = 'open sesame';

it.each(['3.8.9', '3.10.8'])('%s: decrypts a value that it encrypted', async (rabbitmq) => {
  const value = await textOf(encode, { args: { value: '{a,<<"b">>}' }, secret, rabbitmq });
  expect(await textOf(decode, { args: { value }, secret, rabbitmq })).toBe('{a,<<"b">>}');
  const { result } = await runCommand(encryptConfValue, { args: { value: '"a b"' }, secret, rabbitmq });
  const { formatter = '' } = encryptConfValue;
  const line = result === undefined ? '' : (await printed(result, formatter)).trimEnd();
  expect(line).toMatch(/^encrypted:[A-Za-z0-9+/]+=*$/);
  expect(await textOf(decryptConfValue, { args: { value: line }, secret, rabbitmq })).toBe('"a b"');
});

it('decrypts a value from 4.0.5; 3.8.9 has a different default cipher', async () => {
  const value = '{encrypted,<<"4UTDxAvGb6QsV5nkTmzN3NV97IkA5YHnXGvgzu0Tp8car8E7wB+jY98gAdj3jtnc">>}';
  expect(await textOf(decode, { args: { value }, secret: 'pass', rabbitmq: '4.0.5' })).toBe('<<"secret">>');
  expect(await textOf(decode, { args: { value }, secret: 'pass', rabbitmq: '3.8.9' })).toContain('Failed to decrypt');
  const flags = { cipher: 'aes_128_cbc', hash: 'sha256', iterations: 1 };
  expect(await textOf(decode, { args: { value }, secret: 'pass', rabbitmq: '3.8.9', flags })).toBe('<<"secret">>');
});

it('a hash begins with its salt, which differs each time', async () => {
  const [one, other] = [await textOf(hashPassword, { secret }), await textOf(hashPassword, { secret })];
  expect(Buffer.from(one, 'base64')).toHaveLength(36);
  expect(one).not.toBe(other);
  expect(await textOf(hashPassword, { secret: '' })).toContain('empty');
  const validate = (cleartext_password: string, flags = {}) =>
    instanceOf(hashPassword, { args: { cleartext_password }, flags: flags }).validate();
  expect(() => validate('')).toThrow('empty');
  expect(() => validate('p', { 'hashing-algorithm': 'stone' })).toThrow('unknown hashing algorithm');
});

it('makes and checks PBKDF2 hashes as RabbitMQ 4.4.2 does', async () => {
  const fits = (password_hash: string, password: string) =>
    hasPassword({ password_hash, hashing_algorithm: 'rabbit_password_hashing_pbkdf2_sha256' }, password);
  const ofBroker = 'ILkha3wOdO3+fWeZYmnMNaPnAvBnrL8KjlOwphffCR6ToaJJFEPfYRjG4nqO9Npa';
  const ours = await textOf(hashPassword, { secret, flags: { 'hashing-algorithm': 'PBKDF2-SHA256' } });
  expect([fits(ofBroker, 'sésame'), fits(ofBroker, 'sesame'), fits(ours, secret)]).toEqual([true, false, true]);
});

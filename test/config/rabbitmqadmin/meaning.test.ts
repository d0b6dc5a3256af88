import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseConfig } from '../../../src/config/config-parser.ts';
import { convertRabbitmqadminConf } from '../../../src/config/rabbitmqadmin/convert.ts';
import { resolveSettings } from '../../../src/config/settings.ts';
import { DataError } from '../../../src/errors.ts';
import { between, seeded } from '../../helpers/properties.ts';

const convert = (lines: string) => convertRabbitmqadminConf(`[default]\n${lines}\n`, 'a.conf');

/** The URL that rabbitctl uses with this config and no options. */
async function urlOf(converted: string) {
  const { config } = await parseConfig(converted, '/c.toml');
  return resolveSettings({ flags: {}, env: {}, config, machine: { hostname: 'lap', user: 'ops' } }).nodes[0].api.url
    .value;
}

it.each([
  ...['True', 'true', 'yes', '1', 'false', '0', 'False # off'].map((ssl) => [
    `hostname = mq\nssl = ${ssl}`,
    'https://mq:15672',
  ]),
  ['hostname = mq\nssl = False', 'http://mq:15672'],
  ['hostname = mq\nssl =\nssl_key_file =', 'http://mq:15672'],
  ['ssl = "True"', 'https://localhost:15672'],
  ['port = 15671\nssl = true', 'https://localhost:15671'],
  ['  HostName: ::1\n  SSL: True', 'https://[::1]:15672'],
  ['hostname = mq\npassword = "100%', 'http://mq:15672'],
  ['hostname = %(vhost)s.mq\n[DEFAULT]\nvhost = shop\nssl = True', 'https://shop.mq:15672'],
  ['base_uri = https://mq:443\nssl = True', 'https://mq'],
  ['base_uri = http://mq\nport = 8080', 'http://mq:8080'],
  ['hostname = mq\npath_prefix = /api', 'http://mq:15672/api'],
  ['hostname = "mq"\ntls = true', 'https://mq:15671'],
  ['hostname = "mq"\nscheme = "https"', 'https://mq:15672'],
  ['base_uri = "https://mq"\nport = 1', 'https://mq:15671'],
  ['hostname = "mq"\npath_prefix = "/myapi"', 'http://mq:15672/myapi'],
])('%j leads to %s', async (lines, url) => {
  expect(await urlOf(await convert(lines))).toBe(url);
});

it.each([
  ['ssl = false', '# TLS is on'],
  ['base_uri = http://ops:s3cret@mq', 'username = "ops", password_env'],
  ['base_uri = "http://ops:s3cret@mq"', '# Not imported: the login in base_uri'],
  ['base_uri = "https://mq:443"', '# Check the port'],
  ['hostname = "mq"\nssl = true', '# TLS is on, as ssl says'],
  ['verbose = False', '# Not imported: verbose'],
  ['ssl_ca_cert_file = ca.pem', '# Check ca'],
  ['[1-a]\nusername = u\n[1_a]\nusername = u', '"_1_A_RABBITMQ_PASSWORD_2"'],
])('%j prints %j', async (lines, says) => {
  const converted = await convert(lines);
  expect(converted).toContain(says);
  expect(converted).not.toContain('s3cret');
});

it.each([
  ...[
    'tls = True',
    'tls = "yes"',
    'username = "CORP\\ops"',
    'hostname = "b"',
    'port\u00a0= 1',
    'scheme = "HTTPS"',
    'base_uri = "mq"',
    '[mq.prod]',
  ].map((line) => `hostname = "mq"\n${line}`),
  ...[
    '  ssl = True',
    'HOSTNAME = b',
    '[default]',
    'ssl',
    'port = 1 ; one',
    'username = 5%',
    'username = %(username)s',
    'username = %(none)s',
  ].map((line) => `hostname = mq\n${line}`),
  'port = 1\nhostname = “mq”',
  'tls = true\nhostname = mq',
  'port = 1\nhostname = https://mq',
])('%j is refused with its line', async (lines) => {
  await expect(convert(lines)).rejects.toMatchObject({
    exitCode: 65,
    message: expect.stringMatching(/^a\.conf:3:\d+: /),
  });
});

it.each([
  'hostname = mq\nport = 15671\nssl = True\nusername = ops\npath_prefix = /mq',
  'hostname = "mq"\nport = 15671\ntls = true\nusername = "ops"\npath_prefix = "/mq/api"',
])('a stray character in %j is refused, named or harmless to TLS', async (lines) => {
  const strays = fc.constantFrom(...'"\'“\\ \u00a0=:[]%x\x7f');
  const property = fc.property(between(0, lines.length), strays, async (at, stray) => {
    const typed = lines.slice(0, at) + stray + lines.slice(at);
    const converted = await convert(typed).catch((error: unknown) => error);
    if (typeof converted !== 'string') expect(converted, typed).toBeInstanceOf(DataError);
    else if (!(await urlOf(converted))?.startsWith('https:')) expect(converted, typed).toContain('# Not imported');
  });
  await fc.assert(property, seeded(500));
});

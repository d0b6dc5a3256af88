import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { hideInEnvFile } from '../../src/support/env-file.ts';
import { chooseMasks } from '../../src/support/masks.ts';
import { seeded } from '../helpers/properties.ts';

const harmless = ['NODENAME=rabbit@mq1', 'export RABBITMQ_LOG_BASE="$HOME/log"', "SERVER_ADDITIONAL_ERL_ARGS='+S 4:4'"];
const secret = [
  'export LDAP_BIND_PW=SECRET',
  'ANYTHING=SECRET',
  'NODENAME=a; X=SECRET',
  'NODENAME=$(login SECRET)',
  'NODE_PORT=5672 # SECRET',
  "# it's SECRET",
  'login --with SECRET',
  'KEY="a\\"\nNODENAME=SECRET\nSECRET=\n"',
  "KEY='a\nNODENAME=SECRET\n'",
  'KEY=a\\\nNODENAME=SECRET',
  'CTL_ERL_ARGS="+S 1 -app key SECRET"',
];

it('shows the harmless values of rabbitmq-env.conf and no other, in any order', async () => {
  const property = fc.property(fc.array(fc.constantFrom(...harmless, ...secret)), (statements) => {
    const { text } = hideInEnvFile(statements.join('\n'));
    expect(text).not.toContain('SECRET');
    const isHarmless = (line: string) => harmless.includes(line);
    expect(text.split('\n').filter(isHarmless)).toEqual(statements.filter(isHarmless));
  });
  await fc.assert(property, seeded(300));
});

it.each(['cat <<END', 'KEY="open'])('hides everything after %s', (start) => {
  expect(hideInEnvFile(`BIND_PW=a\n${start}\nNODENAME=SECRET\n`)).toEqual({
    text: 'BIND_PW=***\n*** (the rest of the file)\n',
    secrets: ['a'],
  });
});

it.each([
  ['rabbitmq', '/var/lib/rabbitmq amqp://a:rabbitmq@b', '/var/lib/rabbitmq amqp://***@b', true],
  ['admin1', "user 'admin1' authenticated", "user 'admin1' authenticated", true],
  ['password', '{password,"password"}', '{password,"***"}', true],
  ['connection', 'accepting AMQP connection\nnext', '***\nnext', false],
  ['sunshine', 'bind with sunshine\namqp://a:sunshine@b', '***\namqp://***@b', false],
  ['x7!kQ2', 'bind with x7!kQ2', 'bind with ***', false],
])('no mask spells out the password %s', (password, text, shown, keepsWord) => {
  const log = { path: 'nodes/a/log.txt', text, isLog: true } as const;
  const files = [
    log,
    { path: 'nodes/a/versions.txt', text: 'rabbitmq-server 4.0.5' },
    { path: 'nodes/a/status.json', text: JSON.stringify({ secret: password }) },
    { path: 'doctor.txt', text: `  ✓ root: without a password\n  ! log: ${text}` },
  ];
  const masks = chooseMasks([password], files, ['admin1']);
  expect([masks.inFile(log), masks.keepsWord]).toEqual([shown, keepsWord]);
});

it('returns the hidden values that a log may quote', () => {
  const { secrets } = hideInEnvFile('LOGIN="long-value1"\nX_PW=abcd # old\nDIR=/var/lib/mq\nNODENAME=rabbit@mq1\n');
  expect(secrets.filter((one) => !one.includes('#'))).toEqual(['long-value1', 'abcd']);
});

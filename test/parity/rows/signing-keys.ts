import { ctl, type Row, shell } from '../row.ts';

const symmetric = '{"kty":"oct","k":"c2VjcmV0"}';
/** Its private key no longer exists. */
const pem = `-----BEGIN PUBLIC KEY-----
MIGfMA0GCSqGSIb3DQEBAQUAA4GNADCBiQKBgQDNeQ+qSGOauEEGH9WwMp7JlTZK
tt0+LEG0UWAbp7mJN1jeahmidPLnDIGDSMvw11Bhu09Xt5e26z9jaNocl1sY+PzF
qYzBZVkAmFfFMh6RWs4HTJDdQqNnBMcQQjLWaRnyYJwsBI6g/IpUG6JXW1NnKbP0
SatgC2c629iNe4wi9wIDAQAB
-----END PUBLIC KEY-----
`;
/** As a separate argument, the key looks like an option and crashes the tools. */
const pemOption = `--pem=${pem}`;
const pemFile = '/tmp/rabbitctl-parity-key-HOST1.pem';
/** The keys that the node has. */
const probes = [ctl('eval', 'application:get_env(rabbitmq_auth_backend_oauth2, key_config).')];

const rowsOf = (name: string): readonly Row[] => [
  { argv: [name, 'key'], code: 65 },
  { argv: [name] },
  // 3.8.9 crashes on a node's first key and exits with 70; rabbitctl exits with 69.
  { argv: [name, 'key', '--json', symmetric], since: '3.8.10' },
  { argv: [name, 'key é', '--json', symmetric, '--formatter', 'json'], since: '3.8.10' },
  { argv: [name, 'key', '--json', symmetric, '--pem', 'x'], code: 65 },
  { argv: [name, 'key', '--json', 'x'], code: 65 },
  { argv: [name, 'key', '--json', '{}'], code: 65 },
  { argv: [name, 'key', '--json', '{"kty":"stone"}'], code: 65 },
  { argv: [name, 'key', '--json', '{"kty":"RSA"}'], code: 65 },
  { argv: [name, 'key', '--pem', 'x'] },
  { argv: [name, 'key', '--pem-file', '/no/such/file'], code: 65 },
  {
    argv: [name, 'typed', pemOption],
    name: `rabbitmqctl ${name} typed --pem KEY`,
    probes,
    since: '3.8.10',
    code: 0,
  },
  {
    argv: [name, 'filed', '--pem-file', pemFile],
    ...{ name: `rabbitmqctl ${name} filed --pem-file`, since: '3.8.10', code: 0, probes },
    setup: [shell(1, `printf '%s' '${pem}' > ${pemFile}; chmod a+r ${pemFile}`)],
  },
  { argv: [name, 'empty', '--pem-file', '/dev/null'], name: `rabbitmqctl ${name} --pem-file without a key` },
];

/** Where rabbitmq_auth_backend_oauth2 is enabled. */
export const signingKeyRows: readonly Row[] = [
  // Since 4.0 add_uaa_key is an alias of add_signing_key.
  ...rowsOf('add_uaa_key'),
  ...rowsOf('add_signing_key').map((row): Row => ({ ...row, since: '3.13.0' })),
];

import { describe, expect, it } from 'vitest';
import { parseConfig } from '../../../src/config/config-parser.ts';
import { convertRabbitmqadminConf, importRabbitmqadminConf } from '../../../src/config/rabbitmqadmin/convert.ts';
import { DataError } from '../../../src/errors.ts';

const v1 = `# rabbitmqadmin.conf.example START
[DEFAULT]
request_timeout = 60

[host_normal]
hostname = localhost
port = 15672
username = guest
password = guest
declare_vhost = /

[host_ssl]
Hostname: otherhost
port = 15671
username = ops
password = a%%b
ssl = True
ssl_key_file = /path/to/key.pem
ssl_cert_file = /path/to/cert.pem
ssl_ca_cert_file = /path/to/ca.pem
ssl_insecure = True
path_prefix = /rabbit
`;

const v2 = `[local]
hostname = "localhost"
port = 15672
username = "lolz"
password = "secret1"
vhost = '/'

[production]
hostname = "mq.example.com"
username = "user"
password = "secret2"
tls = true
ca_certificate_bundle_path = "/ca.pem"
client_certificate_file_path = "/cert.pem"
client_private_key_file_path = "/key.pem"
path_prefix = "/rabbit/api"

["by uri"]
base_uri = "https://mq2.example.com:8443"
username = "u"
`;

describe('rabbitmqadmin.conf', () => {
  it('is converted from the v1 format', async () => {
    const text = await convertRabbitmqadminConf(v1, '~/.rabbitmqadmin.conf');
    expect(text).toBe(`# Imported from ~/.rabbitmqadmin.conf (rabbitmqadmin v1).

# Not imported: declare_vhost = "/" (use --vhost).
# Not imported: request_timeout = "60" (use timeout).
[clusters.host_normal]
api = { url = "http://localhost:15672", username = "guest" }

# The password is not copied: set HOST_SSL_RABBITMQ_PASSWORD, or use password_file or password_command instead.
# Not imported: ssl_insecure = "True" (certificates are always verified; set ca).
# Not imported: request_timeout = "60" (use timeout).
[clusters.host_ssl]
api = { url = "https://otherhost:15671/rabbit", username = "ops", password_env = "HOST_SSL_RABBITMQ_PASSWORD", ca = "/path/to/ca.pem", cert = "/path/to/cert.pem", key = "/path/to/key.pem" }
`);
  });

  it('is converted from the v2 format', async () => {
    const text = await convertRabbitmqadminConf(v2, 'x.conf');
    expect(text).toContain(
      '[clusters.local]\napi = { url = "http://localhost:15672", username = "lolz", password_env = "LOCAL_RABBITMQ_PASSWORD" }',
    );
    expect(text).not.toContain('vhost');
    expect(await convertRabbitmqadminConf('[a]\nvhost = shop\n', 'f')).toContain('[clusters.a]\nvhost = "shop"\n');
    expect(text).toContain(
      'api = { url = "https://mq.example.com:15671/rabbit", username = "user", password_env = "PRODUCTION_RABBITMQ_PASSWORD", ca = "/ca.pem", cert = "/cert.pem", key = "/key.pem" }',
    );
    expect(text).toContain('[clusters."by uri"]\napi = { url = "https://mq2.example.com:8443"');
  });

  it('names an unknown key without its value, which may be a secret', async () => {
    const text = await convertRabbitmqadminConf('[prod]\ntls_ca_cert_path = "s3cret"\n"odd\\nkey" = 1\n', 'x.conf');
    expect(text).toContain('# Not imported: tls_ca_cert_path (unknown key).\n');
    expect(text).toContain('# Not imported: odd?key (unknown key).\n');
    expect(text).not.toContain('s3cret');
  });

  it.each([v1, v2])('becomes a rabbitctl config file without passwords', async (text) => {
    const converted = await convertRabbitmqadminConf(text, 'x.conf');
    expect(converted).not.toMatch(/secret|a%/);
    const { config, holdsPassword } = await parseConfig(converted, 'c.toml');
    expect(config.clusters.size).toBeGreaterThan(1);
    expect(holdsPassword).toBe(false);
  });

  it('is reported if it is missing', async () => {
    await expect(importRabbitmqadminConf('/no/such.conf')).rejects.toThrow(
      '/no/such.conf cannot be read: there is no such file',
    );
  });

  it.each(['', 'nonsense', '{"json": true}'])('is refused if it contains %j', async (text) => {
    await expect(convertRabbitmqadminConf(text, 'x.conf')).rejects.toBeInstanceOf(DataError);
  });
});

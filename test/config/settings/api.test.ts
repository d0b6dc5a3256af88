import { file } from './config-files.ts';
import { settingsOf } from './resolved.ts';

settingsOf('the API address and the user', {
  '--url alone: the node that answers there': {
    flags: { url: 'http://mq1:8080' },
    is: {
      cluster: 'http://mq1:8080 | flag --url',
      node: '- | flag --url',
      url: 'http://mq1:8080 | flag --url',
      'ssh.host': 'mq1 | host of the URL',
      fixed: 'true',
      'member url': 'http://mq7:8080',
    },
  },
  '--url of this machine': {
    flags: { url: 'http://localhost:8080' },
    is: { 'ssh.host': '-', 'member url': 'http://localhost:8080' },
  },
  '--url with credentials: they are split off': {
    flags: { url: 'https://ops:p%40ss@mq1:15671' },
    is: {
      url: 'https://mq1:15671',
      cluster: 'https://mq1:15671',
      username: 'ops | flag --url',
      password: 'text p@ss | flag --url',
      credentialsGiven: 'true',
    },
  },
  '--username beats the URL, whose password is not for that user': {
    flags: { url: 'https://ops:pw@mq1:15671', username: 'bob' },
    is: { username: 'bob | flag --username', password: 'prompt | built in' },
  },
  '--url with path prefix and /api': {
    flags: { url: 'https://mq1/rabbit/api/' },
    is: { url: 'https://mq1/rabbit', 'member url': 'https://mq7/rabbit' },
  },
  '--url with an IPv6 address': {
    flags: { url: 'http://[::1]:15672' },
    is: { url: 'http://[::1]:15672', 'ssh.host': '-' },
  },
  '--url with {host} is a template': {
    flags: { url: 'https://{host}:8443', node: 'rabbit@mq2' },
    is: { url: 'https://mq2:8443', fixed: 'false' },
  },
  '--url and -n: that node must answer there': {
    flags: { url: 'http://lb:80', node: 'rabbit@mq2' },
    is: { node: 'rabbit@mq2', fixed: 'true', 'ssh.host': 'mq2' },
  },
  RABBITCTL_URL: {
    env: { RABBITCTL_URL: 'http://u:p@mq1:1' },
    is: { url: 'http://mq1:1 | environment RABBITCTL_URL', username: 'u | environment RABBITCTL_URL' },
  },
  '--url beats RABBITCTL_URL': {
    flags: { url: 'http://a:1' },
    env: { RABBITCTL_URL: 'http://b:2' },
    is: { url: 'http://a:1' },
  },

  'a user without password: ask': { flags: { username: 'ops' }, is: { password: 'prompt', credentialsGiven: 'true' } },
  'guest has the usual password': {
    flags: { username: 'guest' },
    is: { password: 'text guest', credentialsGiven: 'true' },
  },
  '--password-file': {
    flags: { username: 'ops', 'password-file': 'pw' },
    is: { password: 'file pw | flag --password-file' },
  },
  '--password-stdin': {
    flags: { 'password-stdin': true },
    is: { password: 'stdin | flag --password-stdin', username: 'guest', credentialsGiven: 'true' },
  },
  RABBITCTL_PASSWORD: {
    env: { RABBITCTL_USERNAME: 'ops', RABBITCTL_PASSWORD: 'x' },
    is: {
      username: 'ops | environment RABBITCTL_USERNAME',
      password: 'environment RABBITCTL_PASSWORD | environment RABBITCTL_PASSWORD',
    },
  },
  RABBITCTL_PASSWORD_FILE: {
    env: { RABBITCTL_PASSWORD_FILE: '/pw' },
    is: { password: 'file /pw | environment RABBITCTL_PASSWORD_FILE' },
  },
  '--password-file beats RABBITCTL_PASSWORD': {
    flags: { 'password-file': 'pw' },
    env: { RABBITCTL_PASSWORD: 'x' },
    is: { password: 'file pw' },
  },
  '--username with RABBITCTL_PASSWORD': {
    flags: { username: 'bob' },
    env: { RABBITCTL_PASSWORD: 'x' },
    is: { username: 'bob', password: 'environment RABBITCTL_PASSWORD' },
  },
  'the password of the entry is not for another user': {
    file,
    flags: { cluster: 'prod', username: 'bob' },
    is: { username: 'bob', password: 'prompt' },
  },
  'a node with its own user has not the cluster’s password': {
    file: file.replace('server_name = "mq3.internal"', 'username = "three"'),
    flags: { cluster: 'prod', node: 'mq3' },
    is: { username: 'three', password: 'prompt' },
  },

  'a token in the place of user and password': {
    env: { RABBITCTL_TOKEN: 'x' },
    file: '[defaults]\napi = { username = "ops", password = "s3cret" }',
    is: {
      token: 'environment RABBITCTL_TOKEN | environment RABBITCTL_TOKEN',
      username: ' | built in',
      credentialsGiven: 'true',
    },
  },
  'a token file': {
    flags: { 'token-file': 't' },
    env: { RABBITCTL_USERNAME: 'ops', RABBITCTL_TOKEN_FILE: 'u' },
    is: { token: 'file t | flag --token-file' },
  },
  'a token file of the environment': {
    env: { RABBITCTL_TOKEN_FILE: 'u' },
    is: { token: 'file u | environment RABBITCTL_TOKEN_FILE' },
  },
  'a user of a flag beats the token of the file': {
    flags: { username: 'ops' },
    file: '[defaults]\napi = { token_command = ["vault", "read"] }',
    is: { token: '- | built in', username: 'ops | flag --username', password: 'prompt | built in' },
  },
  'a token of the file': {
    file: '[defaults]\napi = { token_command = ["vault", "read"] }',
    is: { token: 'command vault read | defaults in c.toml:2' },
  },
  'the oldest TLS and a proxy': {
    env: { RABBITCTL_TLS_MIN_VERSION: 'TLSv1.3', HTTPS_PROXY: 'http://p:1' },
    flags: { url: 'https://mq1:15671' },
    is: {
      tlsMinVersion: 'TLSv1.3 | environment RABBITCTL_TLS_MIN_VERSION',
      proxy: 'http://p:1 | environment HTTPS_PROXY',
    },
  },
  'a proxy of the file, and none of it': {
    env: { HTTPS_PROXY: 'http://p:1' },
    flags: { cluster: 'a' },
    file: '[clusters.a]\napi = { url = "https://mq1", proxy = "none", tls_min_version = "TLSv1.2" }',
    is: { proxy: '- | clusters.a in c.toml:2', tlsMinVersion: 'TLSv1.2 | clusters.a in c.toml:2' },
  },
  'no proxy before a tunnel': {
    env: { HTTPS_PROXY: 'http://p:1' },
    flags: { url: 'https://mq1:15671', tunnel: true },
    is: { proxy: '- | built in' },
  },
});

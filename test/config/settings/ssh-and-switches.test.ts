import { file } from './config-files.ts';
import { settingsOf } from './resolved.ts';

settingsOf('SSH settings and switches', {
  '--ssh alone: the node there': {
    flags: { ssh: 'ops@mq1:2222' },
    is: {
      node: '- | flag --ssh',
      url: 'http://mq1:15672',
      'ssh.host': 'mq1 | flag --ssh',
      'ssh.user': 'ops | flag --ssh',
      'ssh.port': '2222 | flag --ssh',
      'member ssh': 'mq7',
    },
  },
  '--ssh with IPv6': {
    flags: { node: 'rabbit@mq1', ssh: 'ops@[fe80::1]:22' },
    is: { 'ssh.host': 'fe80::1', 'ssh.port': '22', 'ssh.user': 'ops' },
  },
  '--ssh with bare IPv6': {
    flags: { node: 'rabbit@mq1', ssh: 'fe80::1' },
    is: { 'ssh.host': 'fe80::1', 'ssh.port': '-' },
  },
  '--ssh to a local node goes over SSH all the same': {
    flags: { node: 'rabbit', ssh: 'localhost' },
    is: { node: 'rabbit@lap', 'ssh.host': 'localhost' },
  },
  RABBITCTL_SSH: {
    env: { RABBITCTL_SSH: 'root@mq1' },
    is: { 'ssh.host': 'mq1 | environment RABBITCTL_SSH', 'ssh.user': 'root' },
  },
  'TLS and switches by flag': {
    flags: {
      node: 'rabbit@mq1',
      ca: 'ca',
      cert: 'c',
      key: 'k',
      'server-name': 's',
      tunnel: true,
      'api-only': true,
      'accept-new-host-keys': true,
      timeout: 9,
    },
    is: {
      ca: 'ca | flag --ca',
      cert: 'c | flag --cert',
      key: 'k | flag --key',
      serverName: 's | flag --server-name',
      tunnel: 'true | flag --tunnel',
      apiOnly: 'true | flag --api-only',
      'ssh.acceptNewHostKeys': 'true | flag --accept-new-host-keys',
      timeout: '9 | flag --timeout',
    },
  },
  'a command’s own timeout': { commandTimeout: 60, is: { timeout: '60 | default of the command' } },
  'a command’s own timeout below the config file': {
    file,
    commandTimeout: 60,
    is: { timeout: '5 | clusters.lab in c.toml:19' },
  },
  '--timeout above a command’s own': {
    flags: { timeout: 9 },
    commandTimeout: 60,
    is: { timeout: '9 | flag --timeout' },
  },
  'the longest timeout': { flags: { timeout: 1_000_000 }, is: { timeout: '1000000' } },
  'TLS and switches by environment': {
    env: {
      RABBITCTL_CA: 'ca',
      RABBITCTL_CERT: 'c',
      RABBITCTL_KEY: 'k',
      RABBITCTL_SERVER_NAME: 's',
      RABBITCTL_TUNNEL: '1',
      RABBITCTL_API_ONLY: 'yes',
      RABBITCTL_ACCEPT_NEW_HOST_KEYS: 'on',
      RABBITCTL_TIMEOUT: '9',
    },
    is: {
      ca: 'ca | environment RABBITCTL_CA',
      cert: 'c | environment RABBITCTL_CERT',
      key: 'k | environment RABBITCTL_KEY',
      serverName: 's | environment RABBITCTL_SERVER_NAME',
      tunnel: 'true | environment RABBITCTL_TUNNEL',
      apiOnly: 'true | environment RABBITCTL_API_ONLY',
      'ssh.acceptNewHostKeys': 'true | environment RABBITCTL_ACCEPT_NEW_HOST_KEYS',
      timeout: '9 | environment RABBITCTL_TIMEOUT',
    },
  },
});

import { file } from './config-files.ts';
import { settingsOf } from './resolved.ts';

settingsOf('the target node', {
  'a port of the file is no part of --url': {
    flags: { url: 'http://other:15999' },
    file: '[defaults]\napi = { port = 15673 }\n',
    is: { url: 'http://other:15999 | flag --url' },
  },
  'nothing at all: the local node as guest': {
    is: {
      cluster: 'rabbit@lap | built in',
      node: 'rabbit@lap | built in',
      nodes: 'rabbit@lap',
      url: 'http://localhost:15672 | built in',
      username: 'guest | built in',
      password: 'text guest | built in',
      credentialsGiven: 'false',
      'ssh.host': '- | host of the node name',
      nodeGiven: 'false',
      tunnel: 'false | built in',
      apiOnly: 'false | built in',
      timeout: '- | built in',
      fixed: 'false',
    },
  },
  'the short host name is used': { hostname: 'lap.example.com', is: { node: 'rabbit@lap' } },
  'longnames: the full one': {
    hostname: 'lap.example.com',
    flags: { longnames: true },
    is: { node: 'rabbit@lap.example.com' },
  },
  'longnames: from hostname -f': {
    fqdn: 'lap.example.org',
    flags: { longnames: true },
    is: { node: 'rabbit@lap.example.org' },
  },
  RABBITMQ_USE_LONGNAME: {
    hostname: 'lap.example.com',
    env: { RABBITMQ_USE_LONGNAME: 'true' },
    is: { node: 'rabbit@lap.example.com', longnames: 'true | environment RABBITMQ_USE_LONGNAME' },
  },
  '-n rabbit@mq1 alone is enough': {
    flags: { node: 'rabbit@mq1' },
    is: {
      cluster: 'rabbit@mq1 | flag --node',
      node: 'rabbit@mq1 | flag --node',
      url: 'http://mq1:15672 | built in',
      'ssh.host': 'mq1 | host of the node name',
      nodeGiven: 'true',
      credentialsGiven: 'false',
    },
  },
  '-n without host part: the local host': {
    flags: { node: 'test_rabbit_2' },
    is: { node: 'test_rabbit_2@lap', url: 'http://localhost:15672', 'ssh.host': '-' },
  },
  '--nodes: the cluster that lists one of them, not the default one': {
    file,
    flags: { nodes: ['rabbit@elsewhere', 'mq2', 'mq1'] },
    is: { cluster: 'prod', node: 'rabbit@mq1', nodeGiven: 'false' },
  },
  '--nodes that no cluster lists: the default one': {
    file,
    flags: { nodes: ['rabbit@elsewhere'] },
    is: { cluster: 'lab', nodeGiven: 'false' },
  },
  '-n rabbit@: the local host': { flags: { node: 'rabbit@' }, is: { node: 'rabbit@lap' } },
  '-n @mq1: rabbit': { flags: { node: '@mq1' }, is: { node: 'rabbit@mq1' } },
  '-n with dots needs no --longnames': {
    flags: { node: 'rabbit@mq1.example.com' },
    is: { node: 'rabbit@mq1.example.com', url: 'http://mq1.example.com:15672', 'ssh.host': 'mq1.example.com' },
  },
  '-n of this machine by its full name': {
    hostname: 'lap.example.com',
    flags: { node: 'rabbit@lap.example.com' },
    is: { url: 'http://localhost:15672', 'ssh.host': '-' },
  },
  '-n of a namesake in another domain is another machine': {
    hostname: 'mq1.staging.example.com',
    flags: { node: 'rabbit@mq1.production.example.com' },
    is: { url: 'http://mq1.production.example.com:15672', 'ssh.host': 'mq1.production.example.com' },
  },
  '-n rabbit@localhost': {
    flags: { node: 'rabbit@localhost' },
    is: { node: 'rabbit@localhost', 'ssh.host': '-', url: 'http://localhost:15672' },
  },
  RABBITMQ_NODENAME: {
    env: { RABBITMQ_NODENAME: 'bunny' },
    is: { node: 'bunny@lap | environment RABBITMQ_NODENAME', nodeGiven: 'true' },
  },
  'RABBITCTL_NODE beats RABBITMQ_NODENAME': {
    env: { RABBITMQ_NODENAME: 'bunny', RABBITCTL_NODE: 'rabbit@mq1' },
    is: { node: 'rabbit@mq1 | environment RABBITCTL_NODE' },
  },
  '-n beats the environment': {
    flags: { node: 'rabbit@mq2' },
    env: { RABBITCTL_NODE: 'rabbit@mq1' },
    is: { node: 'rabbit@mq2 | flag --node' },
  },
  'RABBITMQ_NODENAME says nothing about --url': {
    flags: { url: 'http://mq9:15672' },
    env: { RABBITMQ_NODENAME: 'bunny' },
    is: { node: '- | flag --url', nodeGiven: 'false' },
  },
  'RABBITMQ_NODENAME says nothing about --cluster': {
    file,
    flags: { cluster: 'prod' },
    env: { RABBITMQ_NODENAME: 'bunny' },
    is: { node: 'rabbit@mq1' },
  },
  'an empty variable counts as unset': {
    env: { RABBITCTL_NODE: '', RABBITCTL_URL: '' },
    is: { node: 'rabbit@lap', url: 'http://localhost:15672' },
  },
});

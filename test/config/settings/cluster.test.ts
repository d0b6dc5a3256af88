import { resolve } from 'node:path';
import { file, twoCalledMq1, withoutDefault } from './config-files.ts';
import { settingsOf } from './resolved.ts';

settingsOf('clusters of the config file', {
  '--cluster prod': {
    file,
    flags: { cluster: 'prod' },
    is: {
      cluster: 'prod | flag --cluster',
      nodes: 'rabbit@mq1 rabbit@mq2 rabbit@mq3',
      node: 'rabbit@mq1 | clusters.prod in c.toml:8',
      nodeGiven: 'false',
      url: 'https://mq1:15671 | clusters.prod in c.toml:10',
      username: 'ops | clusters.prod in c.toml:10',
      password: 'environment PROD_RMQ | clusters.prod in c.toml:10',
      ca: `${resolve('ca.pem')} | clusters.prod in c.toml:10`,
      'ssh.user': 'deploy | clusters.prod in c.toml:11',
      'ssh.jump': 'bastion',
      'ssh.sudo': 'true',
      'ssh.acceptNewHostKeys': 'true | clusters.prod in c.toml:9',
      timeout: '30 | defaults in c.toml:4',
      tunnel: 'false | clusters.prod in c.toml:10',
      fixed: 'false',
      'member url': 'https://mq7:15671',
      'member ssh': 'mq7',
    },
  },
  RABBITCTL_CLUSTER: {
    file,
    env: { RABBITCTL_CLUSTER: 'prod' },
    is: { cluster: 'prod | environment RABBITCTL_CLUSTER' },
  },
  'an address typed by hand has nothing of RABBITCTL_CLUSTER': {
    file,
    flags: { url: 'http://staging:15672' },
    env: { RABBITCTL_CLUSTER: 'prod' },
    is: { url: 'http://staging:15672 | flag --url', username: 'guest | built in', cluster: 'http://staging:15672' },
  },
  '-C beats RABBITCTL_CLUSTER': {
    file,
    flags: { cluster: 'lab' },
    env: { RABBITCTL_CLUSTER: 'prod' },
    is: { cluster: 'lab' },
  },
  'the default cluster': {
    file,
    is: {
      cluster: 'lab | default in c.toml:1',
      node: 'test_rabbit_1@lap',
      timeout: '5 | clusters.lab in c.toml:19',
      url: 'http://localhost:15672',
    },
  },
  '[defaults] without a cluster': {
    file: withoutDefault,
    is: { cluster: 'rabbit@lap', tunnel: 'true | defaults in c.toml:5' },
  },
  '-C prod -n mq2: by its host': {
    file,
    flags: { cluster: 'prod', node: 'mq2' },
    is: { node: 'rabbit@mq2 | flag --node', nodes: 'rabbit@mq2', nodeGiven: 'true' },
  },
  '-C prod -n mq3: its own part wins': {
    file,
    flags: { cluster: 'prod', node: 'mq3' },
    is: {
      url: 'https://10.0.0.3:15671 | clusters.prod.node."rabbit@mq3" in c.toml:14',
      serverName: 'mq3.internal',
      'ssh.host': '10.0.0.3 | clusters.prod.node."rabbit@mq3" in c.toml:15',
      'ssh.port': '2222',
      'ssh.user': 'deploy',
      username: 'ops',
      fixed: 'true',
    },
  },
  'a flag beats a node’s own part': {
    file,
    flags: { cluster: 'prod', node: 'mq3', 'server-name': 'x' },
    is: { serverName: 'x | flag --server-name' },
  },
  '-C prod -n rabbit@mq9: not listed, made like the others': {
    file,
    flags: { cluster: 'prod', node: 'rabbit@mq9' },
    is: { node: 'rabbit@mq9', url: 'https://mq9:15671', username: 'ops' },
  },
  '-n mq2 is found without -C': { file, flags: { node: 'mq2' }, is: { cluster: 'prod', node: 'rabbit@mq2' } },
  '-n rabbit@mq2 is found without -C': {
    file,
    flags: { node: 'rabbit@mq2' },
    is: { cluster: 'prod', username: 'ops' },
  },
  '-n mq1, which two clusters have: the default one’s': {
    file: `default = "prod"\n${twoCalledMq1}`,
    flags: { node: 'mq1' },
    is: { cluster: 'prod', node: 'rabbit@mq1.prod' },
  },
  '-n by its full name, a part of which two clusters have': {
    file: twoCalledMq1,
    flags: { node: 'rabbit@mq1.prod' },
    is: { cluster: 'prod', node: 'rabbit@mq1.prod' },
  },
  '-n with --url is looked for in no cluster': {
    file: twoCalledMq1,
    flags: { node: 'rabbit@mq1', url: 'http://mq1:15672' },
    is: { cluster: 'rabbit@mq1', node: 'rabbit@mq1' },
  },
  '-n by its name': {
    file,
    flags: { node: 'test_rabbit_2' },
    is: { cluster: 'lab', node: 'test_rabbit_2@lap', url: 'http://localhost:15673', fixed: 'true' },
  },
  '-n by a short host of long names': {
    file,
    flags: { cluster: 'long', node: 'b' },
    is: { node: 'rabbit@b.example.com', password: 'text s3cret' },
  },
  '-n rabbit@b of long names': {
    file,
    flags: { cluster: 'long', node: 'rabbit@b' },
    is: { node: 'rabbit@b.example.com' },
  },
  'a local node that is not listed does not get the default cluster’s login': {
    file: file.replace('"lab"', '"prod"'),
    flags: { node: 'rabbit' },
    is: { node: 'rabbit@lap', cluster: 'rabbit@lap', username: 'guest' },
  },
  'an unlisted node elsewhere belongs to the default cluster': {
    file: file.replace('"lab"', '"prod"'),
    flags: { node: 'rabbit@mq8' },
    is: { cluster: 'prod', url: 'https://mq8:15671' },
  },
  '--url does not get the default cluster’s login': {
    file: file.replace('"lab"', '"prod"'),
    flags: { url: 'http://elsewhere:1' },
    is: { cluster: 'http://elsewhere:1', username: 'guest', timeout: '30' },
  },
  '-C and --url: the login of that cluster, another address': {
    file,
    flags: { cluster: 'prod', url: 'https://lb:443' },
    is: { cluster: 'prod', node: '-', nodes: '-', url: 'https://lb', username: 'ops' },
  },
  '-C and --ssh: only for the first node': {
    file,
    flags: { cluster: 'prod', ssh: 'ops@10.9.9.9' },
    is: { 'ssh.host': '10.9.9.9', 'ssh.user': 'ops', 'member ssh': 'mq7' },
  },
  'containers here': {
    file,
    flags: { cluster: 'box' },
    is: {
      'ssh.host': '- | the container runs here',
      'ssh.exec': 'docker,exec,-i,rabbitmq1',
      url: 'http://localhost:15672',
    },
  },
  'containers on another machine': {
    file: file.replace('exec = [', 'host = "docker-{host}", exec = ['),
    flags: { cluster: 'box', node: 'rabbitmq2' },
    is: { 'ssh.host': 'docker-rabbitmq2', 'ssh.exec': 'docker,exec,-i,rabbitmq2' },
  },
  'an entry without nodes: the node that answers at its URL': {
    file,
    flags: { cluster: 'bare' },
    is: {
      cluster: 'bare',
      node: '-',
      url: 'http://balancer:15672',
      password: 'command pass rmq',
      'ssh.host': 'balancer',
    },
  },
});

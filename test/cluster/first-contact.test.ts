import { expect, it } from 'vitest';
import { addMembers, type Login } from '../../src/cluster/first-contact.ts';
import { definedKeys, type EntryKeys } from '../../src/config/new-entry.ts';

const members = ['rabbit@mq1', 'rabbit@mq2'];
const exec = ['docker', 'exec', '-i', '{short_host}'];

it.each<[string, Partial<Login>, EntryKeys['ssh'], object]>([
  ['the host of a node', { url: 'https://mq1:15671/mq' }, {}, { api: { url: 'https://{host}:15671/mq' } }],
  [
    'that host with its domain',
    { url: 'https://mq1.example.com' },
    { user: 'deploy' },
    { api: { url: 'https://{host}.example.com' }, ssh: { user: 'deploy', host: '{host}.example.com' } },
  ],
  [
    'another name of that host',
    { url: 'http://[fd00::1]:15672' },
    {},
    {
      api: { url: 'http://{host}:15672' },
      node: { 'rabbit@mq1': { api: { url: 'http://[fd00::1]:15672' }, ssh: { host: 'fd00::1' } } },
    },
  ],
  [
    'a load balancer',
    { url: 'https://mq.example.com', isBalanced: true },
    {},
    { api: { url: 'https://mq.example.com' } },
  ],
  [
    'a published port of a container',
    { url: 'http://localhost:8080' },
    { exec, host: 'docker1' },
    { api: { url: 'http://localhost:8080' }, ssh: { exec, host: 'docker1' } },
  ],
])('describes the members behind %s', async (_, found, ssh, expected) => {
  const login = { node: members[0], members, addresses: new Map(), isBalanced: false, ...found } as Login;
  const keys = await addMembers(login, { api: {}, ssh }, () => Promise.reject(new Error('no request is needed')));
  expect(definedKeys(keys)).toEqual({ nodes: members, ...expected });
});

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { messageOf } from '../../src/checks/finding.ts';
import { addNodeSpec } from '../../src/operations/add-node/spec.ts';
import { createClusterSpec } from '../../src/operations/create-cluster/spec.ts';
import { type Configured, planConfiguration } from '../../src/runs/install/configuration.ts';
import { environmentFile, type FileEntry } from '../../src/runs/install/files.ts';
import { loginFindings } from '../../src/runs/install/first-node.ts';
import { type InstallTarget, planHostNames } from '../../src/runs/install/machine.ts';
import { adaptText, referencesIn, withNodeName } from '../../src/runs/install/settings-text.ts';
import { between, listOf, seeded } from '../helpers/properties.ts';

const machine = (number: number, more: Partial<InstallTarget> = {}): InstallTarget => ({
  ...{ node: `rabbit@mq${number}`, hostname: `mq${number}`, isSupported: true, data: undefined, claim: undefined },
  ...{ addresses: [`10.0.0.${number}/24`], resolved: new Map([[`mq${number}`, '127.0.1.1']]), ...more },
});

describe('the text of settings', () => {
  // § stands for the node's own number. ¤ stands for the first member's number, on every node.
  const lines = [
    'listeners.tcp.1 = 10.0.0.§:5672',
    'management.tcp.ip = 10.0.0.§',
    'stream.advertised_host = mq§.example.com',
    'ssl_options.keyfile = /etc/tls/server_mq§.key',
    'NODENAME=rabbit@mq§',
    'Environment="RABBITMQ_NODE_IP_ADDRESS=10.0.0.§"',
    '{tcp_listeners, [\n  {"10.0.0.§", 5672}]},',
    '{inet_dist_use_interface, {10,0,0,§}},',
    'cluster_formation.classic_config.nodes.1 = rabbit@mq¤',
    'cluster_name = mq¤',
    'default_pass = /mq¤',
    'auth_ldap.servers.1 = mq¤',
    'log.syslog.ip = 10.0.0.¤',
    'listeners.tcp.2 = 110.0.0.¤:5672',
    'load_definitions = /etc/mq¤000.json',
    '# written on mq¤, Köln',
  ];

  it('becomes the text that the same template gives for the joining node', async () => {
    const templates = fc.tuple(listOf(lines, 8, 1), fc.constantFrom('\n', '\r\n')).map(([all, end]) => all.join(end));
    const property = fc.property(
      between(1, 20),
      between(22, 250),
      templates,
      fc.boolean(),
      (from, to, template, hasOther) => {
        const textOf = (number: number) => template.replaceAll('§', `${number}`).replaceAll('¤', `${from}`);
        const others = hasOther ? [textOf(21)] : [];
        expect(adaptText(textOf(from), machine(from), machine(to), others).text).toBe(textOf(to));
      },
    );
    await fc.assert(property, seeded(300));
  });

  const references = [
    ['ssl_options.cacertfile = /a/ca.pem # /old', 'input /a/ca.pem'],
    ['{certfile,\n "/a b/own.pem"}, {cacertfile, <<"/ca">>}', 'identity /a b/own.pem', 'input /ca'],
    ['MNESIA_BASE="/srv/../data/"', 'data /data'],
    ['log.file = /logs/rabbit', 'output /logs'],
    ['SERVER_ADDITIONAL_ERL_ARGS="-ssl_dist_optfile /a/dist.config -x y"', 'settings /a/dist.config'],
    ['EnvironmentFile=-/etc/env', 'settings /etc/env'],
    ['ssl_options.keyfile = /a/$(HOST).key', 'variable /a/$(HOST).key'],
    ...['default_vhost = /etc', 'default_pass = /x', 'url = https://a/b', '% "/a"'].map((line) => [line]),
  ];

  it('yields its paths with their roles, in any order of lines', async () => {
    const property = fc.property(listOf(references, 4, 4), (rows) => {
      const found = referencesIn(rows.map(([line]) => line).join('\n'));
      expect(found.map(({ role, path }) => `${role} ${path}`)).toEqual(rows.flatMap((row) => row.slice(1)));
    });
    await fc.assert(property, seeded(300));
  });

  it.each([
    ['', {}, ''],
    ['A=1', { hostname: 'other' }, 'A=1\nNODENAME=rabbit@mq4\n'],
    ['export RABBITMQ_NODENAME=hare\n', {}, 'NODENAME=rabbit@mq4\n'],
    ['', { node: 'rabbit@mq4.lan' }, 'NODENAME=rabbit@mq4.lan\nUSE_LONGNAME=true\n'],
  ])('%j gets a node name where %j needs one', (text, more, expected) => {
    expect(withNodeName(text, machine(4, more))).toBe(expected);
    expect(withNodeName(expected, machine(4, more))).toBe(expected);
  });
});

describe('the configuration of a joining node', () => {
  const conf = '/etc/rabbitmq/rabbitmq.conf';
  type Given = Record<string, string | Partial<FileEntry>>;
  const node = (number: number, given: Given): Configured => ({
    machine: machine(number),
    files: new Map(
      Object.entries(given).map(([path, file]) => [
        path,
        { kind: 'file', mode: '644', content: '', ...(typeof file === 'string' ? { content: file } : file) },
      ]),
    ),
  });
  function plan(own: Given, ...members: Given[]) {
    const { actions, findings } = planConfiguration(
      node(9, own),
      members.map((files, index) => node(index + 1, files)),
    );
    return {
      actions: actions.map(({ action, path }) => `${action} ${path}`),
      findings: findings.map((finding) => `${finding.level} ${messageOf(finding)}`).join('\n'),
    };
  }

  it("copies the CA, and requires the node's own certificate and every key", () => {
    const member: Given = {
      [conf]: 'a.cacertfile = /t/ca\na.certfile = /t/mq1.pem\nsigning = /t/k',
      ...{ '/t/ca': 'ca', '/t/mq1.pem': 'own', '/t/k': { kind: 'key' } },
    };
    expect(plan({}, member)).toEqual({
      actions: [`write ${conf}`, 'write /t/ca'],
      findings: expect.stringMatching(/^blocker \/t\/mq9.pem is missing.*\nblocker \/t\/k is missing/),
    });
    expect(plan({ '/t/mq9.pem': 'x', '/t/k': { kind: 'key' } }, member).findings).toBe('');
    expect(plan({ [conf]: 'a = 1' }, member)).toEqual({ actions: [`keep ${conf}`], findings: '' });
  });

  it('gives the broker no access that it lacks on the member, even in a resumed run', () => {
    const member: Given = { [conf]: 'a = /t/closed\nb = /t/hidden', '/t/closed': { kind: 'unreadable' } };
    const own = { '/t/closed': 'x', '/t/hidden': 'x' };
    expect(plan(own, member).actions).toEqual([`write ${conf}`]);
    expect(plan({ ...member, ...own }, member).actions).toEqual([`keep ${conf}`]);
  });

  it("refuses data in the members' data directory", () => {
    const member: Given = { [environmentFile]: 'MNESIA_BASE=/srv/mq', '/srv/mq': { kind: 'directory' } };
    expect(plan({ '/srv/mq': { kind: 'directory' } }, member).findings).toMatch(/^blocker .* never overwrites data/);
    expect(plan({ [environmentFile]: '# default' }, member).actions).toEqual([
      `write ${environmentFile}`,
      'directory /srv/mq',
    ]);
  });

  it.each(['MNESIA_DIR=/srv/$HOSTNAME', 'RABBITMQ_MNESIA_BASE="$BASE/data"'])(
    'refuses the unknown directory %s',
    (line) => {
      const member = { [environmentFile]: line };
      expect(plan({}, member).findings).toContain('blocker a data directory');
      expect(plan({ [environmentFile]: 'MNESIA_BASE=/srv/mq # not $BASE' }, member).findings).toBe('');
    },
  );

  it.each([
    ['loopback_users = none', true],
    ['loopback_users.guest = false\ndefault_pass = guest', true],
    ['[{rabbit, [{loopback_users,\n []}, {default_user, <<"guest">>}]}].', true],
    ['loopback_users = none\ndefault_pass = guest-2', false],
    ['# loopback_users = none', false],
  ])('with %j warns about guest: %s', (text, warns) => {
    expect(plan({}, { [conf]: text }).findings.includes('lets anyone log in')).toBe(warns);
  });

  it.each([
    ['stream.advertised_host', 'blocker'],
    ['default_pass', 'warning'],
  ])('reports members that differ in %s as a %s, without the values', (key, level) => {
    const { findings } = plan({}, { [conf]: `${key} = alpha` }, { [conf]: `${key} = beta` });
    expect(findings).toContain(`${level} the members`);
    expect(findings).not.toMatch(/alpha|beta/);
  });
});

describe('host names', () => {
  const plan = (joining: InstallTarget, member: InstallTarget) => planHostNames(joining, [member, joining]);

  it('come from the shared network, not from a container bridge or a public address', () => {
    const addresses = (own: number) => ['172.17.0.1/16', `192.0.2.${own}/32`, `10.0.0.${own}/24`];
    expect(plan(machine(2, { addresses: addresses(2) }), machine(1, { addresses: addresses(1) })).entries).toEqual([
      { node: 'rabbit@mq1', host: 'mq2', address: '10.0.0.2' },
      { node: 'rabbit@mq2', host: 'mq1', address: '10.0.0.1' },
    ]);
  });

  it.each([{ addresses: ['10.1.0.2/24', '10.2.0.2/24'] }, { resolved: new Map([['mq1', '127.0.1.1']]) }])(
    'block the run with %o',
    (more) => {
      expect(plan(machine(2, more), machine(1)).findings).toMatchObject([{ level: 'blocker' }]);
    },
  );
});

it('--install adds replicas, and --install-version needs it', () => {
  expect(addNodeSpec.options({ install: true }, ['mq4'])).toMatchObject({ install: true, withReplicas: true });
  expect(() => createClusterSpec.options({ 'install-version': '4.0.5' }, ['a', 'b'])).toThrow('needs --install');
});

it('refuses an administrator whose name the node tool would read as an option', async () => {
  const login = { username: async () => '-ops', password: async () => 'secret' };
  const node = { login, api: { url: 'http://mq1:15672' } };
  const member = { name: 'rabbit@mq1', node } as unknown as Parameters<typeof loginFindings>[0];
  expect(await loginFindings(member, new Map())).toContainEqual(
    expect.objectContaining({ level: 'blocker', problem: expect.stringContaining('-ops as an option') }),
  );
});

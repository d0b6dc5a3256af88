import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import type { Node } from '../../src/cluster/cluster.ts';
import { Unavailable } from '../../src/errors.ts';
import { collectNode } from '../../src/support/node-files.ts';
import { packArchive } from '../../src/support/tar.ts';
import { hideInErlangConfig, hideInLog, hideInSettings } from '../../src/text/hide-secrets.ts';

it('writes an archive that tar reads, also with a long path', async () => {
  const long = `nodes/${'rabbit@mq1.example.com/'.repeat(6)}log.txt`;
  const input = await packArchive(
    new Map([
      ['empty', ''],
      [long, 'Köln\n'],
    ]),
    new Date(),
  );
  const tar = (option: string) => spawnSync('tar', [option], { input, encoding: 'utf8' }).stdout;
  expect([tar('-tz'), tar('-xzO')]).toEqual([`empty\n${long}\n`, 'Köln\n']);
});

it('lists what a node whose machine is off cannot give', async () => {
  const fail = () => Promise.reject(new Unavailable('mq1 is off'));
  const node = { name: 'rabbit@mq1', api: { request: fail }, host: { run: fail }, tool: fail } as unknown as Node;
  expect((await collectNode(node, 1000, false)).flatMap(({ missing }) => missing)).toEqual([
    { node: 'rabbit@mq1', item: 'status', reason: 'mq1 is off' },
    { node: 'rabbit@mq1', item: 'versions, configuration and log', reason: 'mq1 is off' },
  ]);
});

it('hides the secrets of settings, and returns them', () => {
  const file = `# default_pass = old\ndefault_pass = 'a b#c'\nexport RABBITMQ_ERLANG_COOKIE=$ecret\nheartbeat = 60 # pw was x\n`;
  expect(hideInSettings(file)).toEqual({
    text: 'default_pass = ***\nexport RABBITMQ_ERLANG_COOKIE=***\nheartbeat = 60\n',
    secrets: ['a b#c', '$ecret'],
  });
});

it("hides the secrets among Erlang's arguments", () => {
  const file = `ERL_ARGS="-ssl_dist_opt server_password one server_verify verify_peer \\\n -rabbit default_pass '<<"t wo">>'"\n`;
  expect(hideInSettings(file)).toEqual({
    text: `ERL_ARGS="-ssl_dist_opt server_password *** server_verify verify_peer \\\n -rabbit default_pass ***"\n`,
    secrets: ['one', 't wo'],
  });
});

it('keeps only the structure and the paths of advanced.config', () => {
  const file = `[{a, [{password, "one%"}, {bind, {"cn", <<"t\\"wo">>}}, % three
{default_pass, four}, {key, <<48, 130>>}, {file, "/etc/ssl/a.pem"}, {ports, [5672]}]}].`;
  expect(hideInErlangConfig(file)).toEqual({
    text: `[{a, [{password, "***"}, {bind, {"***", <<"***">>}}, \n{default_pass, ***}, {key, <<***>>}, {file, "/etc/ssl/a.pem"}, {ports, [5672]}]}].`,
    secrets: ['one%'],
  });
});

it.each([
  'a\n-----BEGIN RSA PRIVATE KEY-----\nSECRET',
  'SECRET\n-----END PRIVATE KEY-----\nb',
  ' cookie hash    : SECRET==',
])('hides a key that is cut off, and the hash of the cookie: %j', (log) => {
  expect(hideInLog(log, [])).not.toContain('SECRET');
});

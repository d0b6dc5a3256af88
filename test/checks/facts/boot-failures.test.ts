import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { reasonInLog, refusedImport } from '../../../src/checks/facts/boot-failures.ts';
import { between, listOf, seeded } from '../../helpers/properties.ts';

it('reads from a log why a broker does not boot', () => {
  expect(reasonInLog('… {disabled_required_feature_flag,stream_filtering} …')).toMatch(/feature flags/);
  expect(reasonInLog('[error] eaddrinuse')).toMatch(/port/);
  expect(reasonInLog('all is well')).toBeUndefined();
});

/** The stdout of real brokers, with long lines cut. */
const recorded: Record<string, string[]> = JSON.parse(
  readFileSync(new URL('../../fixtures/failed-boots.json', import.meta.url), 'utf8'),
);
const logOf = (name: string) => recorded[name]?.join('\n') ?? '';
const onDay = (day: number, name: string) => logOf(name).replaceAll(/\d{4}-\d\d-\d\d/g, `2030-01-1${day}`);

const reasons = [
  ['4.0.5 colon', 'a password with a colon'],
  ['4.0.5 syntax', '/etc/rabbitmq/rabbitmq.conf has a syntax error near line 1'],
  ['4.0.5 ttl', 'refuses the setting mqtt.subscription_ttl'],
  ['4.0.5 unit', 'the value of disk_free_limit.absolute (supported formats: 500MB'],
  ['4.0.5 unreadable', 'cluster_formation.k8s.token_path names is missing or unreadable'],
  ['4.0.5 version', 'classic_queue.default_version = 1'],
  ['4.0.5 unknown-key', 'does not know the setting federation.shutdown.timeout'],
  ['4.3.6 advanced', '/etc/rabbitmq/advanced.config has a syntax error'],
  ['4.3.6 colon', 'a password with a colon'],
  ['4.3.6 mqtt', 'is greater than max_message_size'],
  ['4.3.6 pem', 'ssl_options.cacertfile names is missing, unreadable or not in PEM format'],
  ['4.3.6 ram', 'only these values of cluster_formation.node_type: disc, disk'],
  ['4.3.6 segment', 'raft.segment_max_entries is above its maximum of 65535'],
  ['4.3.6 unknown-key', 'does not know the setting federation.shutdown.timeout'],
] as const;

it.each(reasons)('%s: %s', (name, reason) => {
  expect(reasonInLog(logOf(name))).toContain(reason);
});

it('explains the text of rabbit_prelaunch_erlang_compat', () => {
  const log =
    'Error: This RabbitMQ version cannot run on Erlang 26.2.5 (erts 14.2.5): minimum required version is 27.0 (erts 15.0)';
  expect(reasonInLog(log)).toBe('its Erlang is too old: it has 26.2.5 and needs 27.0 or later');
  expect(reasonInLog('{error,{erlang_version_too_old,')).toBe('its Erlang is too old');
});

it('explains the latest attempt, in any order of the files', async () => {
  const property = fc.property(
    fc.constantFrom(...reasons),
    listOf(reasons, 3, 1),
    between(0, 3),
    ([name, reason], before, at) => {
      const earlier = before.map(([other], day) => onDay(day, other));
      const log = earlier.toSpliced(at, 0, onDay(5, name)).join('\n');
      expect(reasonInLog(log)).toContain(reason);
    },
  );
  await fc.assert(property, seeded(200));
});

it('keeps a reason during the next attempt, and forgets it after a successful boot', () => {
  const followedBy = (text: string) => `${onDay(1, '4.3.6 ram')}\n2030-01-12 10:00:00.000 [info] ${text}`;
  expect(reasonInLog(followedBy('Logging: switching to configured handler(s)'))).toContain('node_type');
  expect(reasonInLog(followedBy('Server startup complete; 3 plugins started.'))).toBeUndefined();
});

const at = (level: string) => `2030-01-10 10:00:00.000000+00:00 [${level}] <0.1.0> `;

/** These terms are as 4.0.5 and 4.3.6 log them. */
const mirroring = String.raw`{error,<<"<<\"Validation failed\\n\\n[{&lt;&lt;\\\"ha-mode\\\"&gt;&gt;,&lt;&lt;\\\"all\\\"&gt;&gt;}] are not recognised policy settings\\n (//two)\">>">>}`;

it.each([
  [mirroring, 'policy two in virtual host /: ha-mode are not recognised policy settings'],
  [
    String.raw`{error,<<"<<\"Validation failed\\n\\ncomponent shovel not found\\n (//shovel/sh)\">>">>}`,
    'shovel parameter sh in virtual host /: component shovel not found',
  ],
  [`{error,<<"precondition_failed: unknown exchange type 'x-odd'">>}`, "unknown exchange type 'x-odd'"],
  [String.raw`{error,<<"{no_such_user,<<\"nobody\">>}">>}`, 'no such user "nobody"'],
  [String.raw`{error,<<"{not_base64,<<\"hunter2!\">>}">>}`, 'the password hash of a user is not in Base64'],
  [
    String.raw`{error,<<"Validation failed\n\nmax-queues is odd\n (vhost: \"/\" / component: \"vhost-limits\" / key: \"limits\")">>}`,
    'vhost-limits parameter limits in virtual host /: max-queues is odd',
  ],
  ['{error,not_json}', 'the file is not valid JSON'],
])('puts a refused import into words, and takes the file from the settings: %#', (term, words) => {
  expect(refusedImport(`BOOT FAILED\n===\nError during startup: ${term}\n`, ['/seed.json'])).toContain(
    `it imports /seed.json at boot (load_definitions), and refuses its content (${words});`,
  );
});

it('reads the refusal of a file in a directory, as 4.3.6 logs it', () => {
  const entry = String.raw`BOOT FAILED
===========
Error during startup: {error,
    {failed_to_import_definitions,
        "/etc/defs/1.json",
        <<"Validation failed\n\n[{<<\"odd\">>,<<\"äll\"/utf8>>}] are not recognised policy settings\n (vhost: \"/\" key: \"two\")"/utf8>>}}`;
  expect(reasonInLog(entry.replace(/^/gm, at('error')))).toContain(
    'it imports /etc/defs/1.json at boot (load_definitions), and refuses its content (policy two in virtual host /: odd are not',
  );
});

it('names the file of a failed import, and not one that was imported', () => {
  const applying = (file: string) =>
    `${at('info')}Applying definitions from file at '${file}'\n${at('info')}Importing sequentially 1 policies...\n`;
  const failing = (error: string, between = '') =>
    reasonInLog(
      `${applying('/d/1')}${applying('/d/2')}${between}${`\nBOOT FAILED\n===\nError during startup: ${error}`.replace(/^/gm, at('error'))}`,
    );
  expect(failing(mirroring)).toMatch(
    /imports \/d\/2 .*\(policy two in virtual host \/: ha-mode are not .*--boot-file \/d\/2 /,
  );
  expect(failing(mirroring, `${at('info')}Adding vhost 'shop'\n`)).toMatch(/imports \/d\/2 /);
  expect(failing('{error,odd}', `${at('info')}Starting a plugin\n`)).toBeUndefined();
  expect(failing('{error,odd}')).toMatch(/imports \/d\/2 .*refuses one of its policies \(odd\); correct that file/);
  expect(failing('eaddrinuse', '[info] Ready to start client connection listeners\n')).toMatch(/^a port/);
});

it.each([
  [
    'Failed to start Ranch listener {acceptor,{0,0,0,0},5672} in ranch_tcp:listen([{port,5672},inet]) for reason eaddrinuse',
    5672,
  ],
  ['ERROR: could not bind to distribution port 25672, it is in use by another node: rabbit@mq1', 25672],
  ['ERROR: could not bind to distribution port 25672 on host mq1. It could be in use by another process', 25672],
])('names the port that is in use: %#', (line, port) => {
  expect(reasonInLog(line)).toContain(`a port is already in use: ${port};`);
});

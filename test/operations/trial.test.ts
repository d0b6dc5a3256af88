import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { messageOf } from '../../src/checks/finding.ts';
import { toStored } from '../../src/checks/preflight/verdict.ts';
import { Unavailable } from '../../src/errors.ts';
import { nextStep } from '../../src/operations/rolling-upgrade/choose-target.ts';
import { definitionSteps, parseReport } from '../../src/runs/trial/agent.ts';
import {
  parseAssignments,
  parseEnvironmentFile,
  parseSections,
  printSections,
} from '../../src/runs/trial/broker-setup.ts';
import { judgeTrial, type TrialRecord } from '../../src/runs/trial/judge.ts';
import { runTrial } from '../../src/runs/trial/run-trial.ts';
import { trialVerdicts } from '../../src/runs/trial/upgrade-trial.ts';
import { seeded, textOf } from '../helpers/properties.ts';

// The tables know no untested series at present.
vi.mock('../../src/versions/upgrade-path.ts', async (original) => ({
  ...(await original<object>()),
  isUntestedHop: (from: string, to: string) => from.startsWith('4.3.') && to.startsWith('4.4.'),
}));

describe('texts of a machine', () => {
  it('give back any value', async () => {
    const text = textOf([...'an ="\'\\$#\nö'], 12);
    const property = fc.property(text, text, (A, B) => {
      const variables = { A, B };
      const escaped = Object.entries(variables).map(([name, value]) => [name, value.replace(/["\\$]/g, '\\$&')]);
      const shown = escaped.map(([name, value]) => `"${name}=${value}"`.replaceAll('\n', '\\n'));
      expect(parseAssignments(shown.join(' '))).toEqual(variables);
      expect(parseEnvironmentFile(escaped.map(([name, value]) => `${name}="${value}"`).join('\n'))).toEqual(variables);
      expect(Object.fromEntries(parseSections(`\n\n${printSections(variables)}`))).toEqual(variables);
      const line = Object.values(variables).map((value) => Buffer.from(value).toString('base64'));
      expect(parseReport(`${line.join(' ')}\ncut`)).toEqual([Object.values(variables)]);
    });
    await fc.assert(property, seeded(500));
  });

  it('follow the quoting of systemd', () => {
    expect(parseAssignments("A=1\nB=$'it\\'s so'")).toEqual({ A: '1', B: "it's so" });
    expect(parseEnvironmentFile("#C=1\nA = +S 2 \\\n$X \nB='\\n'")).toEqual({ A: '+S 2 $X', B: '\\n' });
  });
});

describe('the verdict', () => {
  const failed: TrialRecord = {
    ...{ version: '4.3.6', events: [['configured']], console: 'BOOT FAILED', steps: [], environment: {} },
    ...{ hiddenMounts: [], cutOff: undefined, seconds: 1, isPatch: false },
  };
  const booted = [['booted', '4.3.6', '29']] as const;
  const time = { isTime: true, text: 'time limit' };
  const refused = (reason: string, ...steps: string[]): Partial<TrialRecord> => ({
    steps: definitionSteps({ exchanges: [{ name: 'e' }], parameters: [{ value: { 'api-token': 'hush' } }] }),
    events: [...booted, ...steps.map((step) => ['refused', step, '0', reason] as const), ['finished']],
  });

  it.each<[string, Partial<TrialRecord>, boolean | undefined, string]>([
    ['an unexplained failure', {}, false, 'blocker'],
    ['a slow boot', { cutOff: time, console: 'Starting broker...' }, undefined, 'warning'],
    ['a failed boot that hangs', { cutOff: time }, false, 'blocker'],
    ['a refused import', refused('<<"consumer-timeout">> is wrong', '0'), true, 'blocker'],
    ['a refused import in a patch', { ...refused('no', '0'), isPatch: true }, true, 'ok,warning'],
    ['a refused client in a patch', { ...refused('no', '0', '1'), isPatch: true }, true, 'warning,blocker'],
    ['an overloaded import', refused('{timeout,{gen_server,call}}', '0'), true, 'ok,warning'],
    ['the memory limit', { cutOff: { isTime: false, text: 'memory limit' } }, undefined, 'warning'],
    ['a missing network', { console: 'BOOT FAILED\n{error,nxdomain}' }, undefined, 'warning'],
    ['an earlier network error', { console: 'nxdomain\nBOOT FAILED' }, false, 'blocker'],
    ['a needed hidden mount', { console: 'no /vault/key', hiddenMounts: ['/vault'] }, undefined, 'warning'],
    ...["You've tried to set a,", 'Error transforming datatype for: a', 'Syntax error in /a.conf after line 1'].map(
      (fault): [string, Partial<TrialRecord>, boolean, string] => [
        `"${fault}" beside a hidden mount`,
        { console: fault, events: [['file', '/a.conf', 'ssl_options.keyfile = /vault/key']], hiddenMounts: ['/vault'] },
        false,
        'blocker',
      ],
    ),
    ['another hidden mount', { hiddenMounts: ['/boot/efi'] }, false, 'blocker'],
    ['a path like a hidden mount', { console: '/etc/net/a /network', hiddenMounts: ['/net'] }, false, 'blocker'],
    ['a crash after the boot', { events: booted }, true, 'blocker'],
    ['a limit after the boot', { events: booted, cutOff: time }, true, 'ok,warning'],
  ])('of %s', (_, record, boots, levels) => {
    const result = judgeTrial({ ...failed, ...record });
    expect([result.boots, result.findings.map(({ level }) => level).join()]).toEqual([boots, levels]);
  });

  it.each<Partial<TrialRecord>>([
    refused('hush is wrong', '2'),
    refused('"amqps://h?password=hush2&verify=x" is wrong', '2'),
    refused('{bad,<<"amqp://user:hush2"...>>}', '2'),
    { console: 'advanced.config: 1: syntax error before: "hush"' },
    { console: 'advanced.config: 1: unterminated string starting with "hush}]}]."' },
    { console: 'bad hush', events: [['file', '/a.conf', 'default_pass = $(PW)']], environment: { PW: 'a:hush' } },
  ])('hides a secret that no setting spells out: %#', (record) => {
    const message = judgeTrial({ ...failed, ...record }).findings.map(messageOf)[0];
    expect(message).toContain('***');
    expect(message).not.toContain('hush');
  });

  it('shows no secret', () => {
    const { findings } = judgeTrial({
      ...failed,
      events: [
        ['file', '/a.conf', 'default_pass = tag:hush1'],
        ['file', '/a.config', '[{rabbit, [{passphrase, <<"hush2">>}]}].'],
      ],
      environment: { RABBITMQ_ERLANG_COOKIE: 'hush3' },
      console: 'BOOT FAILED "hush1" hush2 hush3 amqp://u:hush4@h #{<<"password_hash">> => <<"hush5">>}',
    });
    expect(findings.map(messageOf)[0]).toContain('BOOT FAILED "***"');
    expect(findings.map(messageOf)[0]).not.toContain('hush');
  });
});

describe('a failure of the trial itself', () => {
  const { signal } = new AbortController();

  const withoutConnections = (from: string, candidate: string, ...overrides: string[]) => {
    const fail = () => {
      throw new Unavailable('connection lost');
    };
    const lost = new Proxy({}, { get: () => fail });
    return trialVerdicts({
      ...{ signal, cluster: { api: lost }, members: [{ name: 'n', node: { host: lost }, packages: { name: 'apt' } }] },
      plan: { options: { timeouts: {}, overrides }, nodes: [{ name: 'n', from, candidate }] },
    } as never);
  };

  it.each([
    ['4.3.6', [], ['blocker', 'unknown-series']],
    ['4.3.6', ['failed-trial'], ['blocker', 'unknown-series']],
    ['4.3.6', ['unknown-series'], ['warning', 'unknown-series']],
    ['4.4.0', [], ['warning', undefined]],
  ])('from %s to an untested series with %j gives %j', async (from, overrides, expected) => {
    const last = (await withoutConnections(from, '4.4.1-1', ...overrides)).at(-1);
    expect([last?.level, last?.override]).toEqual(expected);
  });

  it('does not block if the connections are lost', async () => {
    const verdicts = await withoutConnections('4.0.5', '4.0.9-1');
    expect(verdicts.map(toStored).map(({ level, message }) => `${level}: ${message}`)).toEqual([
      'warning: not tried: the definitions could not be checked: connection lost',
      'warning: not tried: the boot could not be checked: connection lost',
    ]);
  });

  const tryWith = (sections: Record<string, string>, setup: Record<string, string> = {}) => {
    const answers = [{ environ: 'ERL_LIBS=/opt/mq/plugins', memory: '4000000', ...setup }, sections];
    const run = async () => ({ code: 0, stderr: '', stdout: printSections(answers.shift() ?? {}) });
    const steps = definitionSteps({ policies: [{ name: 'ha' }] });
    return runTrial({ name: 'rabbit@a', host: { run } as never }, { steps, seconds: 1, signal });
  };

  it.each(['killed', 'memory', 'time'])('keeps the faults that were found before the end: %s', async (limit) => {
    const events = ['booted 4.3.6 29', 'refused 0 0 no'];
    const report = events.map((event) => `${event.split(' ').map(btoa).join(' ')}\n`).join('');
    expect((await tryWith({ limit, console: '', report })).findings).toEqual([
      {
        level: 'blocker',
        problem: expect.stringContaining('refuses 1 object'),
        advice: 'Change or delete each object, and update the applications that declare it.',
        objects: [{ kind: 'definition', name: 'policy "ha"' }],
      },
      { level: 'warning', problem: expect.stringContaining('not tried: the rest of the definitions') },
    ]);
  });

  it.each([
    ['0', 'memory limit of 1953 MiB'],
    ['2', 'memory limit of 651 MiB'],
    ['3', 'less than 1 GiB of memory available for each broker'],
  ])('shares the memory with the trials of %s other brokers', async (neighbours, words) => {
    expect((await tryWith({ limit: 'memory' }, { neighbours })).findings.map(messageOf)[0]).toContain(words);
  });

  it.each([
    [{ limit: 'killed', console: 'Starting broker...' }, 'was killed'],
    [{ limit: '', console: 'Starting broker...Killed\n' }, 'was killed'],
    [{ limit: '', console: 'BOOT FAILED /dev/shm/key.pem' }, 'cannot see the mount /dev/shm'],
  ])('is not tried: %j', async (sections, words) => {
    const { boots, findings } = await tryWith(sections);
    expect(boots).toBeUndefined();
    expect(findings.map((one) => [one.level, messageOf(one)])).toEqual([['warning', expect.stringContaining(words)]]);
  });
});

it('imports every queue, and declares one of each kind', () => {
  const queue = (vhost: string, table: object) => ({ vhost, arguments: table });
  const steps = definitionSteps({
    vhosts: [{ name: 'a' }, { name: 'b' }, { name: 'q', metadata: { default_queue_type: 'quorum' } }],
    queues: [
      ...['a', 'b', 'q'].map((vhost) => queue(vhost, { 'x-dead-letter-routing-key': vhost })),
      ...[1, 2].map((version) => queue('a', { 'x-queue-version': version })),
    ],
  });
  const sizes = steps.map(
    ({ action, section, groups }) => `${action} ${section} ${groups.map(({ length }) => length)}`,
  );
  expect(sizes).toEqual(['import vhosts 1,1,1', 'declare queues 2,1,1,1', 'import queues 1,1,1,1,1']);
});

describe('the next step', () => {
  const all = ['4.3.6-1', '4.2.0~rc.1-1', '4.1.8-1', '4.0.9-1', '4.0.5-1'];
  const node = (running: string, available = all) => ({ name: 'n', running, installed: `${running}-1`, available });

  it.each([
    ['is the newest supported release', [node('4.0.5')], '4.1.8-1'],
    ['is on every node', [node('4.0.5'), node('4.0.5', ['4.0.9-1'])], '4.0.9-1'],
    ['finishes an upgrade', [node('4.0.5'), node('4.0.9')], '4.0.9-1'],
    ['is never a downgrade', [node('4.3.6')], undefined],
  ])('%s', (_, nodes, next) => expect(nextStep(nodes, false)).toBe(next));
});

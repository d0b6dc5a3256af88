import { describe, expect, it } from 'vitest';
import { nextStep } from '../../src/operations/rolling/choose-target.js';
import { parseReport } from '../../src/operations/trial/agent.js';
import { definitionSteps } from '../../src/operations/trial/definition-steps.js';
import { judgeTrial, type TrialRecord } from '../../src/operations/trial/judge.js';
import {
  parseAssignments,
  parseEnvironmentFile,
  parseSections,
  printSections,
} from '../../src/operations/trial/machine-text.js';
import { random } from './simulation/random.js';

describe('texts of a machine', () => {
  it('give back any value', () => {
    const dice = random(23);
    const text = () => Array.from({ length: dice.whole(0, 12) }, () => dice.pick([...'an ="\'\\$#\nö'])).join('');
    for (let round = 0; round < 500; round++) {
      const variables = { A: text(), B: text() };
      const escaped = Object.entries(variables).map(([name, value]) => [name, value.replace(/["\\$]/g, '\\$&')]);
      const shown = escaped.map(([name, value]) => `"${name}=${value}"`.replaceAll('\n', '\\n'));
      expect(parseAssignments(shown.join(' '))).toEqual(variables);
      expect(parseEnvironmentFile(escaped.map(([name, value]) => `${name}="${value}"`).join('\n'))).toEqual(variables);
      expect(Object.fromEntries(parseSections(`\n\n${printSections(variables)}`))).toEqual(variables);
      const line = Object.values(variables).map((value) => Buffer.from(value).toString('base64'));
      expect(parseReport(`${line.join(' ')}\ncut`)).toEqual([Object.values(variables)]);
    }
  });

  it('follow the quoting of systemd', () => {
    expect(parseAssignments("A=1\nB=$'it\\'s so'")).toEqual({ A: '1', B: "it's so" });
    expect(parseEnvironmentFile("#C=1\nA = +S 2 \\\n$X \nB='\\n'")).toEqual({ A: '+S 2 $X', B: '\\n' });
  });
});

describe('the verdict', () => {
  const failed: TrialRecord = {
    ...{ version: '4.3.6', events: [['configured']], console: 'BOOT FAILED', steps: [], environment: {} },
    ...{ hiddenMounts: [], limit: undefined, seconds: 1 },
  };
  const booted = [['booted', '4.3.6', '29']] as const;
  const time = { isTime: true, text: 'time limit' };

  it.each<[string, Partial<TrialRecord>, boolean | undefined, string]>([
    ['an unexplained failure', {}, false, 'blocker'],
    ['a boot that hangs', { limit: time }, undefined, 'blocker'],
    ['the memory limit', { limit: { isTime: false, text: 'memory limit' } }, undefined, 'warning'],
    ['a missing network', { console: 'BOOT FAILED\n{error,nxdomain}' }, undefined, 'warning'],
    ['an earlier network error', { console: 'nxdomain\nBOOT FAILED' }, false, 'blocker'],
    ['a needed hidden mount', { console: 'no /vault/key', hiddenMounts: ['/vault'] }, undefined, 'warning'],
    ['another hidden mount', { hiddenMounts: ['/boot/efi'] }, false, 'blocker'],
    ['a crash after the boot', { events: booted }, true, 'blocker'],
    ['a limit after the boot', { events: booted, limit: time }, true, 'ok,warning'],
  ])('of %s', (_, record, boots, levels) => {
    const result = judgeTrial({ ...failed, ...record });
    expect([result.boots, result.findings.map(({ level }) => level).join()]).toEqual([boots, levels]);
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
    expect(findings[0]?.message).toContain('BOOT FAILED "***"');
    expect(findings[0]?.message).not.toContain('hush');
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

import { describe, expect, it } from 'vitest';
import check from '../../src/commands/check_if_cluster_has_classic_queue_mirroring_policy.ts';
import environment from '../../src/commands/environment.ts';
import operatorPolicies from '../../src/commands/list_operator_policies_with_classic_queue_mirroring.ts';
import policies from '../../src/commands/list_policies_with_classic_queue_mirroring.ts';
import remove from '../../src/commands/remove_classic_queue_mirroring_from_policies.ts';
import { CheckFailed, NotOverHttp, NotPermitted } from '../../src/errors.ts';
import { Atom, Tuple } from '../../src/format/erlang/term.ts';
import { administrator, requests, runCommand } from './fakes.ts';

const policy = (name: string, definition: object) => ({
  vhost: 'a b',
  name,
  pattern: '.',
  'apply-to': 'all',
  priority: 1,
  definition,
});
const listed = [
  policy('mirrors', { 'ha-mode': 'exactly', 'ha-params': 2 }),
  policy('does not', { 'max-length': 5 }),
  { name: 'of an odd answer' },
];

describe.each([
  ['policies', policies],
  ['operator-policies', operatorPolicies],
])('%s that mirror classic queues', (kind, command) => {
  it('are those with ha-mode, of all virtual hosts, where the version mirrors', async () => {
    const answers = { ...administrator, [`GET ${kind}`]: listed };
    const { result, seen } = await runCommand(command, { rabbitmq: '3.13.7', answers });
    expect(new Set(requests(seen))).toEqual(new Set([`GET ${kind}`, 'GET whoami']));
    expect(result).toMatchObject({
      rows: [['a b', 'mirrors', '.', 'all', [new Tuple('ha-mode', 'exactly'), new Tuple('ha-params', 2)], 1]],
    });
  });

  it('do not exist since 4.0; older node tools report an unknown command', async () => {
    expect((await runCommand(command, { rabbitmq: '4.0.5' })).error).toBeInstanceOf(CheckFailed);
    expect((await runCommand(command, { rabbitmq: '3.10.8' })).passed).toEqual([undefined]);
  });
});

describe('all policies that mirror', () => {
  const ha = { 'ha-mode': 'all', 'ha-sync-mode': 'automatic' };
  const both = { ...administrator, 'GET policies': listed, 'GET operator-policies': [policy('rule', ha)] };
  const changed = {
    'PUT policies/a%20b/mixed': undefined,
    'DELETE policies/a%20b/mirrors': undefined,
    'DELETE operator-policies/a%20b/rule': undefined,
  };
  const rabbitmq = '3.13.7';

  it('make the check fail and are named; without them it passes', async () => {
    const { error } = await runCommand(check, { rabbitmq, answers: both });
    const failText =
      'Policy mirrors enables classic queue mirroring\nOperator policy rule enables classic queue mirroring';
    expect(error).toMatchObject({ exitCode: 69, message: failText });
    expect(error?.details).toMatchObject({ policies: [{ name: 'mirrors' }], operator_policies: [{ name: 'rule' }] });
    const none = { ...administrator, 'GET policies': [], 'GET operator-policies': [] };
    const passText = 'Cluster reported no policies that enable classic queue mirroring';
    expect((await runCommand(check, { rabbitmq, answers: none })).result).toEqual({ kind: 'value', value: passText });
  });

  it('lose their mirroring keys, and are deleted if no key is left', async () => {
    const mixed = policy('mixed', { ...ha, 'max-length': 5 });
    const answers = { ...both, ...changed, 'GET policies': [...listed, mixed], 'GET queues/a%20b': [] };
    const { error, seen } = await runCommand(remove, { rabbitmq, answers });
    expect(error).toBeUndefined();
    expect(seen.filter(({ request }) => !request.startsWith('GET'))).toEqual([
      { request: 'DELETE policies/a%20b/mirrors' },
      {
        request: 'PUT policies/a%20b/mixed',
        body: { pattern: '.', definition: { 'max-length': 5 }, priority: 1, 'apply-to': 'all' },
      },
      { request: 'DELETE operator-policies/a%20b/rule' },
    ]);
  });

  it('may be hidden from the user, so the check does not pass', async () => {
    const none = { 'GET policies': [], 'GET operator-policies': [] };
    const answers = { ...none, 'GET whoami': { name: 'shop', tags: ['policymaker'] } };
    expect((await runCommand(check, { rabbitmq, answers })).error).toMatchObject({ exitCode: 77, tag: 'monitoring' });
  });

  it.each([check, remove])('do not exist since 4.0; older node tools lack the command', async (command) => {
    expect((await runCommand(command, { rabbitmq: '4.0.5' })).error).toBeInstanceOf(CheckFailed);
    expect((await runCommand(command, { rabbitmq: '3.10.8' })).passed).toEqual([undefined]);
  });
});

describe('environment', () => {
  const answers = { 'GET config/effective': '[{rabbit,[{a,b}]}]\n' };
  const expectedTerm = [new Tuple(new Atom('rabbit'), [new Tuple(new Atom('a'), new Atom('b'))])];

  it('comes over HTTP as JSON, and from the node tool as text to keep the tool’s order', async () => {
    expect((await runCommand(environment, { outputFormat: 'json', answers })).result).toEqual({
      kind: 'value',
      value: expectedTerm,
    });
    const { error, seen } = await runCommand(environment, { answers });
    expect(error).toBeInstanceOf(NotOverHttp);
    expect(seen).toEqual([]);
  });

  it('comes over HTTP in any format with --api-only', async () => {
    expect((await runCommand(environment, { apiOnly: true, answers })).result).toEqual({
      kind: 'value',
      value: expectedTerm,
    });
  });

  it('falls back to the node tool if the version lacks the route, but not if access is denied', async () => {
    expect((await runCommand(environment, { outputFormat: 'json' })).error).toBeInstanceOf(NotOverHttp);
    const refused = new NotPermitted('no');
    const hidden = { 'GET config/effective': refused };
    expect((await runCommand(environment, { outputFormat: 'json', answers: hidden })).error).toBe(refused);
  });
});

import { describe, expect, it } from 'vitest';
import { ApiRefused, ApiUnavailable } from '../../src/api/errors.ts';
import { parseJson, printJson } from '../../src/api/json.ts';
import { jsonText } from '../../src/cli/flags/input.ts';
import clearGlobalParameter from '../../src/commands/clear_global_parameter.ts';
import clearOperatorPolicy from '../../src/commands/clear_operator_policy.ts';
import clearParameter from '../../src/commands/clear_parameter.ts';
import listGlobalParameters from '../../src/commands/list_global_parameters.ts';
import listOperatorPolicies from '../../src/commands/list_operator_policies.ts';
import listParameters from '../../src/commands/list_parameters.ts';
import setGlobalParameter from '../../src/commands/set_global_parameter.ts';
import setOperatorPolicy from '../../src/commands/set_operator_policy.ts';
import setParameter from '../../src/commands/set_parameter.ts';
import { DataError, NotOverHttp, NotPermitted } from '../../src/errors.ts';
import { Atom } from '../../src/format/erlang/term.ts';
import { administrator, instanceOf, rowsOf, runCommand } from './fakes.ts';

describe('DELETE of a missing object gives 404, but the node tool has its own exit code', () => {
  it.each([
    [clearParameter, { component_name: 'shovel', name: 'x' }],
    [clearGlobalParameter, { name: 'x' }],
    [clearOperatorPolicy, { name: 'x' }],
  ])('exits with 69 (%#)', async (command, args) => {
    const { error } = await runCommand(command, { args });
    expect(error).toMatchObject({ message: 'Parameter does not exist', exitCode: 69 });
  });
});

it('set_parameter: a shovel into a forbidden vhost uses the node tool, which needs no permissions', async () => {
  const refusal = new DataError('Validation failed\n\nuser "ops" may not connect to vhost "shop"');
  const answers = { ...administrator, 'PUT parameters/shovel/%2F/s': refusal };
  const args = { component_name: 'shovel', name: 's', value: jsonText('{}', 'value') };
  expect((await runCommand(setParameter, { args, answers })).error).toBeInstanceOf(NotOverHttp);
});

describe('a virtual host without parameters', () => {
  it('is not reported as empty or missing if it is closed to the user', async () => {
    const refusal = new NotPermitted('no permissions');
    const answers = { 'GET parameters': [], 'GET policies/%2F': refusal };
    expect((await runCommand(listParameters, { answers })).error).toBe(refusal);
  });
});

describe('parameters', () => {
  const args = { component_name: 'shovel', name: 's', value: jsonText('{"a":1.0}', 'value') };

  it('sends the value as it was typed, and exits with 69 on a refusal', async () => {
    const route = 'PUT parameters/shovel/%2F/s';
    const { seen } = await runCommand(setParameter, { args, answers: { [route]: undefined } });
    expect(printJson(seen[0]?.body)).toBe('{"component":"shovel","vhost":"/","name":"s","value":{"a":1.0}}');
    const refused = { [route]: new DataError('Validation failed') };
    expect((await runCommand(setParameter, { args, answers: refused })).error).toMatchObject({ exitCode: 69 });
    expect((await runCommand(setParameter, { args })).error).toMatchObject({ exitCode: 65 });
  });

  it('exits with 69 and sends nothing if the value is not JSON', async () => {
    const value = jsonText('{', 'value');
    const { seen, error } = await runCommand(setGlobalParameter, { args: { name: 'g', value } });
    expect(error).toMatchObject({ exitCode: 69 });
    expect(seen).toEqual([]);
  });

  it('lists the parameters of the virtual host and preserves floats', async () => {
    const text =
      '[{"vhost":"/","component":"shovel","name":"s","value":{"b":2.0}},{"vhost":"x","component":"shovel","name":"t","value":1}]';
    const answers = { 'GET parameters': parseJson(text) };
    expect(rowsOf((await runCommand(listParameters, { answers })).result)).toEqual([['shovel', 's', '{"b":2.0}']]);
  });

  it('checks that the virtual host exists when the list is empty', async () => {
    const answers = { 'GET parameters': [] };
    expect((await runCommand(listParameters, { answers })).error).toMatchObject({ exitCode: 65 });
    const withVhost = { ...answers, 'GET policies/%2F': [] };
    expect(rowsOf((await runCommand(listParameters, { answers: withVhost })).result)).toEqual([]);
  });

  it('lists global parameters, including one without a name', async () => {
    const answers = { 'GET global-parameters': [{ name: null, value: 1 }, { name: 'a', value: 'é' }, { name: 'b' }] };
    const { result } = await runCommand(listGlobalParameters, { answers });
    expect(rowsOf(result)).toEqual([
      ['', '1'],
      ['a', '"é"'],
      ['b', 'null'],
    ]);
  });
});

describe('operator policies', () => {
  const args = { name: 'o', pattern: '.*', definition: jsonText('{"max-length":1}', 'definition') };
  const flags = { priority: 0, 'apply-to': 'queues' };
  const route = 'PUT operator-policies/%2F/o';

  it('are listed and set through their own route', async () => {
    const { seen } = await runCommand(setOperatorPolicy, { args, flags, answers: { [route]: undefined } });
    expect(seen.at(-1)).toMatchObject({
      request: route,
      body: { definition: { 'max-length': 1 }, 'apply-to': 'queues' },
    });
    const answers = { 'GET operator-policies/%2F': [{ vhost: '/', name: 'o', definition: {} }] };
    const { result } = await runCommand(listOperatorPolicies, { answers });
    expect(rowsOf(result)).toEqual([['/', 'o', '', 'all', '{}', 0]]);
    expect((await runCommand(listOperatorPolicies)).error).toMatchObject({ exitCode: 65 });
  });

  it('exits with 65 on HTTP 500 for a missing virtual host, and keeps other errors', async () => {
    const crash = new ApiUnavailable('server', 'HTTP 500', { reached: true });
    const answers = { [route]: crash };
    expect((await runCommand(setOperatorPolicy, { args, flags, answers })).error).toMatchObject({
      message: "Virtual host '/' does not exist",
      exitCode: 65,
    });
    const withVhost = { ...answers, 'GET vhosts/%2F': { name: '/' } };
    expect((await runCommand(setOperatorPolicy, { args, flags, answers: withVhost })).error).toBe(crash);
  });

  it('restrictions turn routes into 405: management.restrictions.operator_policy_changes.disabled', async () => {
    const answers = { [route]: new ApiRefused('Method Not Allowed', { status: 405, answer: {} }) };
    const { error } = await runCommand(setOperatorPolicy, { args, flags, answers });
    expect(error).toMatchObject({ exitCode: 69 });
    expect(error?.hint).toContain('management.restrictions.operator_policy_changes.disabled');
  });
});

it('the names of global parameters are atoms before 4.4, and then strings', async () => {
  const answers = { 'GET global-parameters': [{ name: 'g', value: 1 }] };
  const list = async (rabbitmq: string) =>
    (
      await runCommand(listGlobalParameters, {
        answers: { ...answers, ...administrator },
        rabbitmq,
        outputFormat: 'erlang',
      })
    ).result;
  expect(await list('4.3.9')).toMatchObject({ rows: [[new Atom('g'), '1']] });
  expect(await list('4.4.0')).toMatchObject({ rows: [['g', '1']] });
});

it.each([
  ['4.3.8', undefined],
  ['4.4.2', 77],
])('on %s a policymaker’s list of global parameters ends with the error %s', async (rabbitmq, code) => {
  const answers = { 'GET global-parameters': [], 'GET whoami': { name: 'ci', tags: ['policymaker'] } };
  expect((await runCommand(listGlobalParameters, { answers, rabbitmq })).error?.exitCode).toBe(code);
});

it.each([
  ['4.3.6', '["amqp://bob:***@west/v?heartbeat=5","amqp://east"]'],
  ['4.3.7', '["amqp://west/v","amqp://east"]'],
])('on %s the banners show a URI as the node tool does, but never its password', async (rabbitmq, shown) => {
  const args = { name: 'g', value: jsonText('["amqp://bob:secret@west/v?heartbeat=5","amqp://east"]', 'value') };
  for (const command of [setParameter, setGlobalParameter]) {
    const instance = instanceOf(command, { args, flags: {}, version: async () => ({ rabbitmq }) });
    expect(await instance.banner?.()).toContain(` to "${shown}" `);
  }
});

import { deflateSync } from 'node:zlib';
import * as fc from 'fast-check';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { onAbort } from '../../../src/async/on-abort.ts';
import { callTool } from '../../../src/cluster/tool-call.ts';
import { Interrupted, TimedOut } from '../../../src/errors.ts';
import { readAnswer } from '../../../src/machines/broker/erl-call.ts';
import type { ExecOptions, Host, Output } from '../../../src/ssh/host.ts';
import { between, position, seeded } from '../../helpers/properties.ts';

const output = (parts: Partial<Output>): Output => ({ stdout: '', stderr: '', code: 0, seconds: 0, ...parts });
const sending = 'rabbitctl-sending\n';

/** What erl_call prints for the result of evaluate.erl. */
function printed(stdout: string, stderr = '', width = 60_000): string {
  const pack = (text: string) => {
    const pieces =
      deflateSync(text)
        .toString('base64')
        .match(new RegExp(`.{1,${width}}`, 'g')) ?? [];
    return `[${pieces.map((piece) => `"${piece}"`).join(', ')}]`;
  };
  return `{ok, {rabbitctl, ${stderr === '' ? 'ok' : 'failed'}, ${pack(stdout)}, ${pack(stderr)}}}`;
}

describe('the answer of erl_call', () => {
  const text = fc.oneof(fc.string({ unit: 'binary', size: 'medium' }), fc.constant(printed('forged')));

  it('is the exact text, whatever sudo prints around it', async () => {
    await fc.assert(
      fc.property(text, text, between(1, 90), fc.string(), fc.string(), (out, err, width, before, after) => {
        const stdout = before + printed(out, err, width) + after;
        const expected = output({ stdout: out, stderr: err, code: err === '' ? 0 : 69 });
        expect(readAnswer(output({ stdout, stderr: sending }))).toEqual(expected);
      }),
      seeded(300),
    );
  });

  it('is exact or lost, if a part is missing', async () => {
    await fc.assert(
      fc.property(text, position, between(1, 400), (out, at, length) => {
        const whole = printed(out, '', 20);
        const stdout = whole.slice(0, at % whole.length) + whole.slice((at % whole.length) + length);
        expect(['lost', output({ stdout: out })]).toContainEqual(readAnswer(output({ stdout, stderr: sending })));
      }),
      seeded(500),
    );
  });
});

type Answer = Partial<Output> | Promise<Partial<Output>>;

/** `calls` has `erl_call`, or the expression that the node tool got. */
function nodeWith(erlCall: (options: ExecOptions) => Answer, tool: () => Partial<Output> = () => ({}), more = {}) {
  const calls: string[] = [];
  const run: Host['run'] = async (argv, options = {}) => {
    const isErlCall = argv[5] === 'erl_call';
    calls.push(isErlCall ? 'erl_call' : (argv.at(-1) ?? ''));
    return output(isErlCall ? await erlCall(options) : tool());
  };
  const node = { name: 'rabbit@mq1', host: { name: 'mq1', run, ...more } as Host, sudo: undefined };
  return { calls, node, ask: () => callTool(node, 'rabbitmqctl', ['eval', 'act().'], { deadline: 300_000 }) };
}

describe('an own expression', () => {
  afterEach(() => void vi.useRealTimers());

  it.each([
    ['answers', { stdout: printed('1\n'), stderr: sending }, ['erl_call', 'erl_call']],
    ['reports a failure', { stdout: printed('', 'Error:\nfoo\n'), stderr: sending }, ['erl_call', 'erl_call']],
    ['is not allowed', { code: 1 }, ['erl_call', 'act().', 'act().']],
    [
      'cannot connect after its first answer',
      { code: 1, stderr: `${sending}erl_call: failed to connect to node rabbit@mq1\n` },
      ['erl_call', 'act().', 'act().'],
    ],
    ['misses a broker that runs', { code: 1, stderr: 'rabbitctl-no-broker\n' }, ['erl_call', 'act().', 'act().']],
    [
      'cannot parse it',
      { stdout: '{ok, rabbitctl_unparsed}', stderr: sending },
      ['erl_call', 'act().', 'erl_call', 'act().'],
    ],
  ])('is evaluated once for each call if erl_call %s', async (_, answer, expected) => {
    const { ask, calls } = nodeWith(() => answer);
    await ask();
    await ask();
    expect(calls).toEqual(expected);
  });

  it('goes through erl_call again after the broker was stopped', async () => {
    const stopped = { code: 69, stderr: 'not running at all' };
    const { ask, calls } = nodeWith(
      () => ({ code: 1, stderr: 'rabbitctl-no-broker\n' }),
      () => stopped,
    );
    expect([await ask(), await ask()]).toMatchObject([stopped, stopped]);
    expect(calls).toEqual(['erl_call', 'act().', 'erl_call', 'act().']);
  });

  it.each([
    { code: 1, stderr: `${sending}erl_call: evaluating input failed: Source = …` },
    { code: 0, stdout: '{badrpc, nodedown}', stderr: sending },
    { code: 137 },
  ])('is not sent again after %j', async (answer) => {
    const { ask, calls } = nodeWith(() => answer);
    expect(await ask()).toMatchObject({ code: 69, stdout: '', stderr: expect.stringMatching(/unable to perform/) });
    expect(calls).toEqual(['erl_call', 'ok.']);
  });

  it('is not sent again after a timeout', async () => {
    const { ask, calls } = nodeWith(() => Promise.reject(new TimedOut('too slow')));
    await expect(ask()).rejects.toThrow(TimedOut);
    expect(calls).toEqual(['erl_call']);
  });

  it.each([
    ['freezes', 45_000, { code: 1 }, 69],
    ['is only slow', 0, { stdout: printed('ok\n') }, 0],
    ['refuses new connections', 0, { code: 1 }, 0],
  ])('ends as with the node tool if the node %s', async (_, probeMs, probed, code) => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
    const { ask, calls } = nodeWith(({ signal }): Answer => {
      const [ms, answer] = calls.length === 1 ? [200_000, { stdout: printed('1\n') }] : [probeMs, probed];
      return new Promise((resolve, reject) => {
        setTimeout(() => resolve(answer), ms);
        onAbort(signal, () => reject(new Interrupted('aborted')));
      });
    });
    const asked = ask();
    await vi.advanceTimersByTimeAsync(200_000);
    expect((await asked).code).toBe(code);
    expect(calls).not.toContain('act().');
  });

  it('goes to the node tool in a container, and with options or input', async () => {
    const inside = nodeWith(() => ({}), undefined, { container: {} });
    await inside.ask();
    const { node, calls } = nodeWith(() => ({}));
    await callTool(node, 'rabbitmqctl', ['eval', '1.', '--formatter', 'json']);
    await callTool(node, 'rabbitmqctl', ['eval'], { input: '1.' });
    expect([...inside.calls, ...calls]).toEqual(['act().', 'json', 'eval']);
  });
});

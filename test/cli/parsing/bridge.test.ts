import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { splitCommandLine } from '../../../src/cli/parsing/bridge.ts';
import { parseInput } from '../../../src/cli/parsing/parse.ts';
import { programArgv } from '../../helpers/program.ts';
import { seeded, textOf } from '../../helpers/properties.ts';
import { broker } from '../broker.ts';
import { run, table } from '../world.ts';

async function parse(words: string | readonly string[]) {
  const { name = '', argv } = splitCommandLine(typeof words === 'string' ? words.split(' ') : words, table);
  return { name, ...(await parseInput(await table.load(name), name, argv)) };
}

describe('rabbitmqctl syntax that oclif lacks', () => {
  it.each([
    ['options before the command', '-n a -p /x list_queues', { flags: { node: 'a', vhost: '/x' } }],
    ['an option inside the name', 'plugins -n a list', { name: 'plugins list', flags: { node: 'a' } }],
    ['its own option before it', '--apply-to queues set_policy a b {}', { flags: { 'apply-to': 'queues' } }],
    ['a repeated option', 'list_queues -t 1 -t 2', { flags: { timeout: 2 }, forward: ['--timeout', '2'] }],
    ['an underscore', 'set_policy a b {} --apply_to queues', { flags: { 'apply-to': 'queues' } }],
    [
      'a switch with a value',
      'list_queues --online=false name',
      { flags: { online: false }, args: { columns: ['name'] } },
    ],
    ['columns with commas', 'list_queues name,messages state', { args: { columns: ['name', 'messages', 'state'] } }],
    ['a value with a dash', 'list_queues --sort -name', { flags: { sort: '-name' } }],
    ['the same after =', 'list_queues --sort=-name', { flags: { sort: '-name' } }],
    ['an optional argument before a list', 'eval _1. a b', { args: { expression: '_1.', arguments: ['a', 'b'] } }],
    ['neither of the two', 'eval', { args: { arguments: [] } }],
  ])('%s: %s', async (_, line, input) => {
    expect(await parse(line)).toMatchObject(input);
  });

  it('passes a plugin command to the node tool unparsed', async () => {
    const ran = await run(['-n', 'rabbit@lap', '--dry-run=maybe', '--api-only', 'greet', 'x', '--loud']);
    expect(ran.stderr).toContain('--api-only');
    expect(ran.stderr).not.toMatch(/not found|invalid options|maybe/);
  });

  it.each(['add_user alice -s3cret', 'add_user alice my s3cret', 'rolling-restart --password s3cret'])(
    'an error does not show a secret: %s',
    async (line) => {
      const { code, stderr } = await run(line.split(' '));
      expect(code).toBe(64);
      expect(stderr).not.toContain('3cret');
    },
  );

  it.each([
    ['add_user', 64, 'not enough arguments: username is missing'],
    ['list_users a', 64, 'too many arguments: "a"'],
    ['list_users -n', 64, 'Flag --node expects a value'],
    ['list_users --toString', 64, 'invalid options for this command: --toString'],
    ['list_users --help=false', 64, 'invalid options for this command: --no-help'],
    ['list_users -t soon', 64, '--timeout takes a duration such as 90, 90s, 15m or 1h, not "soon"'],
    ['export_definitions - --format xml', 65, '--format takes json or erlang, not "xml"'],
    ['list_qeues', 64, "Did you mean 'list_queues'?"],
  ])('%s ends with %i and a plain message', async (line, code, message) => {
    const ran = await run(line.split(' '));
    expect(ran).toMatchObject({ code, stdout: '', stderr: expect.stringContaining(message) });
    expect(ran.stderr).not.toMatch(/Parsing --|See more help/);
  });

  it('an omitted argument leaves stdin to the loop that reads it', () => {
    const loop = 'while read -r line; do "$@" 2>/dev/null; echo "$line $?"; done';
    const argv = ['-c', loop, 'sh', ...programArgv(['completion'])];
    expect(execFileSync('sh', argv, { input: 'first\nbash\n', encoding: 'utf8' })).toBe('first 64\nbash 64\n');
  });

  it('the Result is printed without --json, and an error keeps its exit code', async () => {
    const { url } = await broker({ 'GET users': [{ name: 'alice', tags: [] }] });
    expect(await run(['--url', url, '--api-only', '-s', 'list_users'])).toMatchObject({
      code: 0,
      stdout: 'alice\t[]\n',
    });
    expect((await run(['--url', url, '--api-only', 'set_user_tags', 'bob'])).code).toBe(67);
  });

  it('help lists the commands by section', async () => {
    expect((await run(['help', '--all'])).stdout).toMatch(
      /\nUsers:\n {2}add_user .*\nPolicies:\n {2}clear_operator_policy /s,
    );
  });

  it('TAB works in fish', async () => {
    expect((await run(['__complete', 'fish', '=durab', 'list_queues'])).stdout).toBe('durable\n');
  });
});

it('any value and any argument reach the command and the node tool unchanged', async () => {
  const pieces = ['-', '--', '=', '_', 'n', 'q', 'no-', 'help', 'true', ' ', '\n', ',', '"', '5', 'é', '🐇'];
  const word = textOf(pieces, 4);
  const property = fc.property(word, word, fc.constantFrom('--vhost', '-p'), async (vhost, name, spelling) => {
    const option = `${spelling}=${vhost}`;
    // The tool reads a separate word that starts with a dash as an option, unless it is a number.
    const forwarded = /^-(?!\d+$)/.test(vhost) ? [`--vhost=${vhost}`] : ['--vhost', vhost];
    expect(await parse(['clear_policy', option, '--', name])).toMatchObject({
      flags: { vhost },
      args: { name },
      forward: [...forwarded, ...(name.startsWith('-') ? ['--'] : []), name],
    });
  });
  await fc.assert(property, seeded(1000));
});

import { expect, it } from 'vitest';
import { LoginRefused, TagNeeded } from '../../../src/api/errors.ts';
import { reportFailure, withRequiredTag } from '../../../src/cli/printing/failure.ts';
import { UsageError } from '../../../src/errors.ts';
import { definitionOf } from '../../surface/snapshot.ts';

const refused = (tag: string, username?: string) => new TagNeeded('not so', { tag, username });

it.each([
  ['add_member', 'monitoring', 'ops', 'administrator\nlog in as a user with that tag'],
  ['rolling-restart', 'policymaker and permissions', undefined, 'administrator: a scope such as rabbitmq.tag:'],
  ['health', 'management', 'ops', 'monitoring\n'],
  ['list_queues', 'management', 'ops', 'management\n'],
  // Some versions require a higher tag.
  ['cluster_status', 'administrator', 'ops', 'administrator\n'],
])('%s: names the tag that the whole command needs', (name, tag, username, hint) => {
  const explained = withRequiredTag(refused(tag, username), definitionOf(name).needs);
  expect(explained).toMatchObject({
    message: 'not so',
    exitCode: 77,
    hint: expect.stringContaining(`the tag ${hint}`),
  });
});

it('leaves a refused login unchanged', async () => {
  const error = new LoginRefused('no', { credentialsGiven: true, hint: 'the password is wrong' });
  expect(withRequiredTag(error, definitionOf('rolling-restart').needs)).toBe(error);
});

it.each([
  ['--formatter json -- a', true],
  ['-o json -- a', true],
  ['-- --formatter json', false],
  ['-- --json', false],
  ['-- -o json', false],
])('reports a usage error as JSON only if an option asks for it: %s', async (line, isJson) => {
  let stderr = '';
  const proc = { env: {}, stderr: { write: (text: string) => (stderr += text) } };
  await reportFailure(new UsageError('too many arguments'), undefined, proc as never, line.split(' '));
  expect([stderr.includes('too many arguments'), stderr.startsWith('{')]).toEqual([true, isJson]);
});

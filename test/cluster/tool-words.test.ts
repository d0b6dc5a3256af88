import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { toolOption, toolWords, withToolOptions } from '../../src/cluster/tool-words.ts';
import { sourceFiles } from '../surface/source-imports.ts';

it.each([
  ['orders', 'shop', ['peek', 'orders', '--vhost', 'shop', '--quiet']],
  ['--all', 'shop', ['peek', '--vhost', 'shop', '--quiet', '--', '--all']],
  ['orders', '-q', ['peek', 'orders', '--vhost=-q', '--quiet']],
  ['--', '--', ['peek', '--vhost=--', '--quiet', '--', '--']],
])('a node tool reads the queue %j in the virtual host %j as names', (queue, vhost, words) => {
  expect(withToolOptions(toolWords('peek', [queue], { vhost }), '--quiet')).toEqual(words);
});

it('keeps a negative number as a separate word', () => {
  expect(toolOption('timeout', '-1')).toEqual(['--timeout', '-1']);
});

it('no source passes a virtual host to a tool as a word of its own', () => {
  expect(sourceFiles().filter((file) => /'(--vhost|-p)', vhost\b/.test(readFileSync(file, 'utf8')))).toEqual([
    'src/text/advice.ts',
  ]);
});

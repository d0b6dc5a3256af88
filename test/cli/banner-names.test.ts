import { expect, it } from 'vitest';
import { broker } from './broker.js';
import { run } from './world.js';

it.each([
  ['a\x1b[2Jb', 'a\\e[2Jb'],
  ['a\x1b[5mb', 'a\\e[5mb'],
  ['a\rb', 'a\\rb'],
  ['a\u202eb', 'a\\u{202e}b'],
  ['Köln', 'Köln'],
])('the name %j in a banner does not act on a terminal, and is unchanged in a pipe', async (name, shown) => {
  const { url } = await broker({
    'GET nodes': [{ name: 'rabbit@mq1', running: true }],
    [`DELETE vhosts/${encodeURIComponent(name)}`]: 204,
  });
  const argv = ['--url', url, '--api-only', 'delete_vhost', name];
  expect((await run(argv, { terminal: true })).stdout).toBe(`Deleting vhost "${shown}" ...\n`);
  expect((await run(argv)).stdout).toBe(`Deleting vhost "${name}" ...\n`);
});

import { expect, it } from 'vitest';
import importDefinitions from '../../src/commands/import_definitions.js';
import { collectBytes, parseDefinitions, textSource } from '../../src/definitions/read-definitions.js';
import { describeCopiedLinks, withoutLinks } from '../../src/definitions/vhost-copy.js';
import { runCommand } from './fakes.js';

const limits = { component: 'vhost-limits', name: 'limits', value: { 'max-queues': 9 } };
const uri = ['amqp://ann:HUSH@mq1/shop', 'amqps://mq2?password=HUSH', 'amqps://mq3?password=a@HUSH', 'ann:HUSH'];
const text = JSON.stringify({
  original_vhost_name: 'shop',
  parameters: [
    { component: 'shovel', name: 'ferry', value: { 'src-uri': 'amqp:///shop', 'src-queue': 'out' } },
    { component: 'federation-upstream', name: 'far', value: { uri } },
    limits,
  ],
});

it('names the links of a copy without their passwords, and asks on a terminal', async () => {
  const { error, notes, seen } = await runCommand(importDefinitions, {
    flags: { vhost: 'shop-test', format: 'json' },
    stdin: Buffer.from(text),
    interactive: true,
    confirm: async () => false,
  });
  expect([error?.message, seen]).toEqual(['not confirmed, so nothing was imported', []]);
  expect(notes.join()).toMatch(/^(?!.*HUSH).*"ferry" reads queue "out".*amqp:\/\/mq1\/shop, amqps:\/\/mq2,/s);
});

it('says nothing if the virtual host keeps its name', () => {
  expect(describeCopiedLinks(parseDefinitions(text, 'file'), 'shop')).toBeUndefined();
});

it('omits only the links', async () => {
  expect(JSON.parse(String(await collectBytes(withoutLinks(textSource('file', text))))).parameters).toEqual([limits]);
});

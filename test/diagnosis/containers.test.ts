import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { diagnose } from '../../src/diagnosis/diagnose.ts';
import type { NodeFacts } from '../../src/diagnosis/facts.ts';
import { containerOf } from '../../src/machines/containers/engines.ts';
import type { Host } from '../../src/ssh/host.ts';
import { noteContainer } from '../../src/text/advice.ts';

const folder = join(import.meta.dirname, '../fixtures/incidents');

it.each(readdirSync(folder))('advises nothing for machines if the nodes of %s are pods', (file) => {
  const recorded = JSON.parse(readFileSync(join(folder, file), 'utf8')) as readonly NodeFacts[];
  // A container has no service, and a stopped one cannot be entered.
  const facts = recorded.map(({ machine, ...node }): NodeFacts => {
    if (machine?.hasProcess) return { ...node, machine: { ...machine, service: 'active', bootLoop: false } };
    return { ...node, unseen: 'the command was not started' };
  });
  const pod = containerOf(['kubectl', 'exec', '-i', 'mq', '--'], { name: 'this machine' } as Host);
  for (const { name } of facts) noteContainer(name, pod);
  onTestFinished(() => {
    for (const { name } of facts) noteContainer(name, undefined);
  });
  const incidents = facts.map(({ name }) => diagnose(name, facts));
  expect(JSON.stringify(incidents)).not.toMatch(/SSH|sudo|systemd|systemctl|start-node|stop-node|start-cluster/);
});

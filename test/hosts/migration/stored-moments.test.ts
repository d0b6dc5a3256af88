import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { beforeAll, expect, test } from 'vitest';
import { withLab } from '../../lab/with-lab.ts';
import { storedPath } from '../../operations/stored-run.ts';
import { bodies, enablePlugins, numbers, Scene } from './scene.ts';
import { restoreMigration, type StoredMigration } from './stored.ts';

const moments = ['prepare', 'lock-out', 'move-out', 'replace', 'the gap', 'move-in', 'let-in', 'clean-up'];
const rows = (['migrate-queues', 'change-queue'] as const).flatMap((command) =>
  moments.flatMap((moment) => ['resume', 'abort'].map((ending) => [command, moment, ending] as const)),
);

// Commit 4330a3fd wrote these states on 3.13.7. It replaced every queue through its relay, and waited for the statistics.
withLab('3.13', 'a run of an earlier build', (lab) => {
  beforeAll(() => enablePlugins(lab()));

  test.for(rows)('%s was killed in %s, and ends with %s', async ([command, moment, ending], { onTestFinished }) => {
    const scene = await new Scene(lab(), 'stored').open();
    onTestFinished(() => scene.close());
    scene.command = command;
    const { before, states }: { before: string[]; states: Record<string, StoredMigration> } = JSON.parse(
      readFileSync(storedPath(`migrations/${command}.json`), 'utf8')
        .replaceAll('rabbit@mq1', scene.host.node)
        .replaceAll('"bastion"', JSON.stringify(hostname())),
    );
    const state = states[moment] as StoredMigration;
    await restoreMigration(scene, state);
    // By the time of a take-over, the statistics know these messages. A look at a queue that seems empty would reorder it.
    for (const [queue, messages] of Object.entries(state.messages))
      await expect.poll(() => scene.in('GET', `queues/V/${queue}`), { timeout: 60_000 }).toMatchObject({ messages });
    if (!state.definitions.permissions?.some(({ user }) => user === scene.app))
      await scene.in('DELETE', `permissions/V/${scene.app}`);

    const { code, output } = await scene.migrate([ending, '--take-over']);
    expect(code, output).toBe(ending === 'resume' ? 0 : 76);
    expect([await scene.surroundings(), bodies(await scene.drain('q0'))]).toEqual([before, numbers(100)]);
    const types = await scene.types();
    // More than eight queues are replaced in phases.
    const names = numbers(command === 'change-queue' ? 1 : 12).map((number) => `q${number}`);
    expect(Object.keys(types).toSorted()).toEqual(names.toSorted());
    if (ending === 'abort') return;
    expect(new Set(Object.values(types))).toEqual(new Set(['quorum']));
    if (command === 'change-queue')
      expect(await scene.in('GET', 'queues/V/q0')).toMatchObject({ arguments: { 'x-max-length': 90_000 } });
  });
});

import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { withLab } from '../../lab/with-lab.ts';
import { bodies, enablePlugins, numbers, Scene } from './scene.ts';

/** The last commit that replaced every queue through its relay, and waited for the statistics. */
const commit = '4330a3fd';

/** RABBITCTL_EARLIER_BIN names a build of that commit. Otherwise it is built from the history, with today's libraries. */
function earlierBuild(directory: string): string {
  if (process.env.RABBITCTL_EARLIER_BIN) return process.env.RABBITCTL_EARLIER_BIN;
  const script = `git archive -o "$1/tree.tar" ${commit}; cp -a node_modules "$1"; cd "$1"; tar xf tree.tar; npm run build`;
  execFileSync('sh', ['-ec', script, 'sh', directory], { cwd: fileURLToPath(new URL('../../..', import.meta.url)) });
  return join(directory, 'bin/run.js');
}

const moments = ['prepare', 'lock-out', 'move-out', 'replace', 'the gap', 'move-in', 'let-in', 'clean-up'];
const rows = (['migrate-queues', 'change-queue'] as const).flatMap((command) =>
  moments.flatMap((moment) => ['resume', 'abort'].map((ending) => [command, moment, ending] as const)),
);

withLab('3.13', 'a run of an earlier build', (lab) => {
  const directory = mkdtempSync(join(tmpdir(), 'rabbitctl-earlier-'));
  let build: string;
  beforeAll(() => {
    build = earlierBuild(directory);
    return enablePlugins(lab());
  });
  afterAll(() => rmSync(directory, { recursive: true, force: true }));

  test.for(rows)('%s is killed in %s, and ends with %s', async ([command, moment, ending], { onTestFinished }) => {
    const scene = await new Scene(lab()).open();
    onTestFinished(() => scene.close());
    scene.command = command;
    // More than eight queues are replaced in phases.
    const [type, count] = command === 'change-queue' ? ['quorum', 1] : ['classic', 12];
    const names = numbers(count).map((number) => `q${number}`);
    const args = { 'x-queue-type': type };
    await scene.client(async (channel) => {
      for (const name of names) {
        await channel.assertQueue(name, { arguments: args });
        await channel.bindQueue(name, 'amq.direct', name);
      }
    });
    await scene.fill('q0', 100, { args });
    const before = await scene.surroundings();

    const argv = command === 'change-queue' ? ['q0', '--set', 'x-max-length=90000'] : ['run'];
    const afterWrite = (write: string) =>
      moment === 'the gap' ? /^DELETE \/api\/queues\/.*\/q\d/.test(write) : write.includes(`"state":"${moment}"`);
    const killed = await scene.migrate([...argv, '-p', scene.vhost], { afterWrite, build });
    expect(killed.code, killed.output).toBe(137);

    const { code, output } = await scene.migrate([ending]);
    expect(code, output).toBe(ending === 'resume' ? 0 : 76);
    expect([await scene.surroundings(), bodies(await scene.drain('q0'))]).toEqual([before, numbers(100)]);
    const types = await scene.types();
    expect(Object.keys(types).toSorted()).toEqual(names.toSorted());
    if (ending === 'abort') return;
    expect(new Set(Object.values(types))).toEqual(new Set(['quorum']));
    if (command === 'change-queue')
      expect(await scene.in('GET', 'queues/V/q0')).toMatchObject({ arguments: { 'x-max-length': 90_000 } });
  });
});

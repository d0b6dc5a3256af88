import assert from 'node:assert/strict';
import { appendFileSync, copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { StateName } from '../../../src/cluster/stored-runs/state-name.ts';
import type { Lab } from '../../lab/lab.ts';
import { stopwatch } from '../../lab/report.ts';
import { until } from '../../lab/until.ts';
import { answers, faults } from './faults.ts';
import { Judge } from './judge.ts';
import { startProxy } from './proxy.ts';
import type { Row } from './rows.ts';
import { Scene } from './scene.ts';
import { Strike } from './strike.ts';
import { adviceIn, type Said, Terminal } from './terminal.ts';

export const results = process.env.RABBITCTL_FAULT_RESULTS ?? '.cache/node-faults';

/** The states that would wait minutes for a fault to end. */
const waiting: readonly StateName[] = [
  'move-out',
  'replace',
  'move-in',
  'move',
  'gate',
  'await-quorum',
  'await-catchup',
  'await-sync',
  'stop-app',
  'forget',
  'verify',
];
export const limits = (seconds: number): string =>
  `--state-timeout ${waiting.map((state) => `${state}=${seconds}`).join()}`;

/** Seconds after which the fault is healed under a command that still runs. */
const patience = { http: 90, amqp: 30, ssh: 40 };

/** Plays a row on a whole cluster, and returns what was wrong. Writes the verdict and a transcript to `results`. */
export async function runCase(lab: Lab, row: Row): Promise<readonly string[]> {
  const seconds = stopwatch();
  const hosts = lab.hosts.slice(0, row.operation.needsSpare ? 4 : 3);
  const terminal = new Terminal({ ...lab, hosts }, join(results, `${row.name.replace(/[ /]/g, '_')}.log`));
  const scene = new Scene({ ...lab, hosts }, terminal, row.cluster, row.point === 'midway' ? 6000 : 500);
  if (row.victim === 'asked') scene.witness = scene.leader;
  const [strike, judge] = [new Strike(scene, row), new Judge(scene, row)];
  const endProxy = strike.request && (await startProxy(scene.asked, terminal.operator.configFile, strike.onRequest));
  terminal.note(row.name);
  await judge.demand('the case reaches its end', () => play(strike, judge));
  if (judge.problems.length > 0) await keepEvidence(scene);
  await scene.clients.stop();
  endProxy?.();
  terminal.close();
  const verdict = judge.problems.length === 0 ? 'passed' : `FAILED ${judge.problems.join(' | ')}`;
  appendFileSync(join(results, 'verdicts'), `${row.name} (${seconds()}): ${verdict}\n`);
  return judge.problems;
}

async function play(strike: Strike, judge: Judge): Promise<void> {
  const { scene, row } = strike;
  const { terminal, clients } = scene;
  const { operation } = row;
  if (operation.needsSpare) await scene.spare.powerOn();
  await scene.open();
  const line = `rabbitctl ${await operation.prepare(scene)} ${operation.isNoRun ? '' : limits(25)}`;
  if (!operation.isQuiet) clients.keepPublishing(scene.firstMembers, 'orders');
  if (row.cluster === 'autoheal' && row.fault === 'partition') clients.crowd(scene[row.victim]);

  let { running } = await typeUntilFault(strike, line);
  const awaitEnd = () => Promise.race([running, sleep(patience[operation.over] * 1000, undefined, { ref: false })]);
  let early = await awaitEnd();
  await judge.duringFault(early);
  let next: string | undefined;
  if (early !== undefined && !isOver(early) && row.ending === 'abort') {
    next = wayOut(early, 'abort');
    running = terminal.type(`${next} ${limits(25)}`);
    early = await awaitEnd();
    if (operation.isUntouched) await judge.demand('abort lets the clients in', () => judge.letsIn());
  }

  if (operation.stopsAll && early?.code === 0) await scene.lab.heal();
  else await heal(scene, row);
  let said = await running;
  await mendPartition(scene);
  for (let tries = 0; !operation.isNoRun && !isOver(said); tries++) {
    assert(tries < 3, `the printed commands do not end the run: ${said.lastWords}`);
    if (tries > 0) await mendPartition(scene);
    const repair = tries > 0 && adviceIn(said.lastWords, repairs);
    if (repair) await terminal.type(repair);
    next = wayOut(said, row.ending, next);
    said = await terminal.type(`${next} ${next.includes('--state-timeout') ? '' : limits(60)}`);
  }
  await operation.afterwards?.(scene, said);
  await judge.atEnd(said);
  if (judge.problems.length === 0 && !operation.changesHosts) await scene.close();
}

/** Saves the transcript and the brokers' logs under names that a later try does not overwrite. */
export async function keepEvidence({ terminal, lab }: Scene): Promise<void> {
  await terminal.type('rabbitctl health --timeout 10');
  const start = `${terminal.transcript}.failed-${Date.now()}`;
  copyFileSync(terminal.transcript, start);
  for (const host of lab.hosts) {
    const { stdout } = await host.run(['tail', '-n', '5000', `/var/log/rabbitmq/${host.node}.log`]);
    writeFileSync(`${start}.${host.name}`, stdout);
  }
}

export const isOver = ({ code }: Said) => code === 0 || code === 76;
const repairs = / (repair-node|start-node|stop-node) (?!.*(resume|abort|status))| revive/;

/** The printed `resume` or `abort`. The other one serves if the run offers no choice. */
export const wayOut = ({ lastWords }: Said, ending: Row['ending'], earlier?: string): string =>
  adviceIn(lastWords, new RegExp(` ${ending}\\b`)) ??
  adviceIn(lastWords, / (resume|abort)\b/) ??
  earlier ??
  assert.fail(`no way out is printed: ${lastWords.slice(-300)}`);

/** Types the line again while its checks block it, because statistics lag behind new queues and started nodes. */
export async function typeUntilFault(strike: Strike, line: string): Promise<{ running: Promise<Said> }> {
  for (let tries = 1; ; tries++) {
    const running = strike.scene.terminal.type(line, strike.onLine);
    let said: Said | undefined;
    while (said === undefined && strike.begun === undefined)
      said = await Promise.race([running, sleep(100, undefined)]);
    if (strike.begun !== undefined) return strike.begun.then(() => ({ running }));
    assert(said?.code === 69 && tries < 5, `the command ended before the fault: ${said?.lastWords.slice(-300)}`);
    await sleep(2000);
  }
}

/** Ends the fault, and gives the victim time to return. It may need a repair or the resumed run, so it is judged later. */
export async function heal(scene: Scene, { fault, victim: role, operation }: Row): Promise<void> {
  const victim = scene[role];
  await faults[fault].heal(victim, scene);
  scene.terminal.note('HEALED');
  if (fault !== 'kill' && fault !== 'partition') return;
  const isSettled = async () => {
    if (operation.stopsAll && !(await answers(scene.witness))) return true;
    if (await isSplit(scene)) return scene.cluster === 'ignore';
    const listed = (await scene.nodes()).find(({ name }) => name === victim.node);
    if (listed === undefined) return true;
    const unit = await victim.run(['systemctl', 'is-active', 'rabbitmq-server']);
    return listed.running && unit.code === 0 && answers(victim);
  };
  await until(`${victim.node} to return`, isSettled, { seconds: 60, every: 1000 }).catch((error: Error) =>
    scene.terminal.note(error.message),
  );
}

async function isSplit(scene: Scene): Promise<boolean> {
  if (!scene.isMnesia) return false;
  for (const host of scene.lab.hosts)
    if ((await answers(host)) && (await scene.nodes(host)).some(({ partitions }) => partitions?.length)) return true;
  return false;
}

/** Mnesia's partition can outlast that of the network. `health` must print the way out. */
async function mendPartition(scene: Scene): Promise<void> {
  if (!(await isSplit(scene))) return;
  const { text } = await scene.terminal.type('rabbitctl health');
  const restart = /To discard the changes on.*\n +(rabbitctl stop-node .*)\n +(rabbitctl start-node .*)/.exec(text);
  for (const line of restart?.slice(1) ?? []) await scene.terminal.succeed(line);
  if (restart) return;
  const repair = adviceIn(text, repairs) ?? assert.fail('health advises nothing against the partition');
  const said = await scene.terminal.type(repair);
  if (said.code === 0) return;
  // The blocker lists what the smaller side loses, and names the option that accepts it.
  assert(said.text.includes('--allow-lost-changes'), `${repair} fails: ${said.lastWords.slice(-300)}`);
  await scene.terminal.succeed(`${repair} --allow-lost-changes`);
}

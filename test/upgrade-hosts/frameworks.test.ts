// Twenty-five frameworks and two companies on one cluster. The operator types only what rabbitctl prints. Celery, Symfony,
// Moleculer, rascal and the third company's clients are the real libraries; frameworks/habits.cjs and
// frameworks/fourth-company/office.cjs describe the others.
//
// Each test is a stage. To continue after a failure, and to keep the transcript and the ledger, start the lab yourself
// (npm run lab -- up 3.13 3 --prefix story), and choose the remaining stages with -t.
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { typeLine } from '../hosts/typed-lines.ts';
import { labUnavailable } from '../lab/debian-packages.ts';
import { findLab, type Lab, upLab } from '../lab/lab.ts';
import { forkyVersion } from '../lab/packages.ts';
import { repackUnavailable } from '../lab/repacked.ts';
import { reportToStderr as report } from '../lab/report.ts';
import { until } from '../lab/until.ts';
import { besideHarmlessClients } from '../traffic/flow-clients.ts';
import {
  Applications,
  companyFlows,
  fourthFlows,
  frameworkFlows,
  frameworkVhosts,
  lateFlows,
} from './frameworks/applications.ts';
import { addFourthCompany, addVhosts, buildCluster } from './frameworks/cluster.ts';
import { acceptsDeadLetters, Operator } from './frameworks/operator.ts';

const newest = await forkyVersion();
const lacking = labUnavailable() ?? repackUnavailable('3.13');
const title = `the frameworks go from 3.13.7 to 4.3${lacking ? `: skipped, this machine ${lacking}` : ''}`;
const flows = [...companyFlows, ...fourthFlows, ...frameworkFlows];
const now = () => Date.now() / 1000;

/** The flows that may lose messages if both plans have this warning, and the largest share that they may lose. */
const foreseen = [
  { warning: /! temporary-queues: /, flows: /(?<!nameko)\.(rpc|exclusive|autodelete|anonymous)$/, share: 0.25 },
  { warning: /! unreplicated.*non-durable queues and their messages are lost/, flows: /\.transient$/, share: 0.25 },
  // Only delay queues stay classic. A converted queue must lose no dead letter.
  { warning: /! dead-letters: /, flows: /^(symfony|laravel|machinery)\.(delayed|later|retry)$/, share: 0.03 },
  // Without a channel, Moleculer drops an event silently. It has no confirms.
  { warning: /./, flows: /^moleculer\.event$/, share: 0.25 },
];

describe.skipIf(lacking)(title, { timeout: 7_200_000 }, () => {
  let lab: Lab;
  let ownLab: Lab | undefined;
  let applications: Applications;
  let operator: Operator;
  let hasFailed = false;
  beforeAll(async () => {
    const found = findLab('story');
    lab = found ?? (await upLab({ suite: '3.13', hosts: 3, prefix: 'story', report }));
    ownLab = found ? undefined : lab;
    applications = new Applications(lab);
    operator = new Operator(lab, `rabbitctl rolling-upgrade --to ${newest} --via auto --migrate-queues --khepri`);
  });
  beforeEach(({ skip, onTestFailed }) => {
    skip(hasFailed, 'an earlier stage failed');
    onTestFailed(() => {
      hasFailed = true;
    });
  });
  afterAll(async () => {
    await applications?.stop();
    await ownLab?.down();
  });

  const type = (line: string) => typeLine(lab, `rabbitctl ${line}`);
  const awaitLink = () =>
    until('the federation link to run', async () => /running/.test(await type('federation_status')), { every: 3000 });
  const startAll = (time: 'first' | 'last' = 'first') => {
    applications.startBalancer();
    applications.startCompany('worker');
    applications.startCompany('sender');
    applications.startFrameworks(time);
    applications.startFourthCompany();
  };
  const atPause = async (isMoleculer: boolean) => {
    await applications.stopClients(isMoleculer ? ['mesh'] : undefined);
    startAll();
  };

  /** Returns the flows that still fail `isGood` after three minutes. It throws nothing, so that the story goes on. */
  const awaitFlows = async (
    names: readonly string[],
    isGood: (count: { confirmed: number; lost: number }) => boolean,
    [since, end] = [now(), Number.POSITIVE_INFINITY],
  ) => {
    const bad = () => applications.count(names, since, end).filter((count) => !isGood(count));
    return until('the flows', () => bad().length === 0 && [], { seconds: 180, every: 3000 }).catch(bad);
  };
  const idle = (names: readonly string[]) => awaitFlows(names, ({ confirmed, lost }) => confirmed > lost);

  test('stage 1: the company runs on 3.13.7', async () => {
    await Promise.all([buildCluster(lab, applications), applications.install()]);
    applications.startBalancer();
    applications.startCompany('worker');
    await awaitLink();
    applications.startCompany('sender');
    expect(await idle(companyFlows)).toEqual([]);
  });

  test("stage 2: the printed commands remove the company's blockers", async () => {
    applications.startBalancer();
    applications.startCompany('worker');
    // The remedy for the federated exchange asks that its publishers pause.
    await applications.stopClients(['aiopika-sender']);
    await operator.removeBlockers('company');
    await awaitLink();
    applications.startCompany('sender');
  });

  test('stage 3: the frameworks and the fourth company run on 3.13.7', async () => {
    await addVhosts(lab, frameworkVhosts);
    await addFourthCompany(lab);
    await applications.installFourthCompany();
    startAll();
    expect(await idle(flows)).toEqual([]);
  });

  test("stage 4: the printed commands remove the frameworks' blockers, and keep replicas and dead letters", async () => {
    startAll();
    await operator.removeBlockers('frameworks');
    await operator.followWarnings('fourth');
    expect(operator.notes.upgrade).toMatch(/^(?=.*mesh=quorum)(?=.*at-least-once)/);
  });

  test('stage 5: one command reaches 4.3', async () => {
    startAll();
    expect(await idle(flows)).toEqual([]);
    expect(await besideHarmlessClients(lab, () => operator.upgrade(atPause))).toContain(`the nodes run ${newest}`);
  });

  test('stage 6: the nodes restart once more, and then the applications', async () => {
    startAll();
    expect.soft(await idle(flows), 'idle after the upgrade').toEqual([]);
    const plan = await until('a restart to pass its checks', () => type(`rolling-restart plan ${acceptsDeadLetters}`), {
      every: 3000,
    });
    await operator.restart(plan, atPause);
    expect.soft(await idle(flows), 'idle after the restart of the nodes').toEqual([]);

    await applications.stopClients();
    await applications.stopClients(['mesh']);
    startAll('last');
    const all = [...flows, ...lateFlows];
    expect.soft(await idle(all), 'idle after their own restart').toEqual([]);
    // Each flow sends for longer than the leases of the delay queues last, and must then deliver every message.
    const calm: [number, number] = [now(), now() + 60];
    const lossy = await awaitFlows(all, ({ confirmed, lost }) => now() > calm[1] && confirmed > 0 && lost === 0, calm);
    expect.soft(lossy, 'lost on the quiet cluster').toEqual([]);
    const { output: health } = await operator.type('rabbitctl health');
    // The frameworks still use the deprecated features that the operator has permitted.
    expect.soft(new Set(health.match(/(?<=^ +[!✗] )[\w-]+/gm)), health).toEqual(new Set(['deprecated-features']));
    expect.soft(health).toContain('migrated to quorum queues have no replicas');

    const { decisions, plans } = operator.notes;
    const counts = applications.count(all, 0, calm[1]);
    for (const { name, confirmed, lost, twice, gap } of counts)
      report(`  ${name}: ${confirmed} confirmed, ${lost} lost, ${twice} twice, longest gap ${gap} s`);
    for (const { owner, kind, text } of decisions) report(`  ${owner}, ${kind}: ${text}`);
    const warned = foreseen.filter(({ warning }) => Object.values(plans).every((text) => warning.test(text)));
    const shareOf = (name: string) => warned.find((one) => one.flows.test(name))?.share ?? 0;
    expect.soft(counts.filter(({ name, confirmed, lost }) => lost > confirmed * shareOf(name))).toEqual([]);
    const { override = [], others = [] } = Object.groupBy(decisions, ({ kind }) =>
      kind === 'override' ? kind : 'others',
    );
    expect.soft(override, 'the decision about dead letters').toHaveLength(1);
    for (const company of ['company', 'fourth'])
      expect
        .soft(others.filter(({ owner }) => owner === company || owner === 'all').length, company)
        .toBeLessThanOrEqual(3);
  });
});

import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { systemClock } from '../../../src/async/clock.ts';
import { openRenderer, type RendererKind } from '../../../src/runs/progress/renderer.ts';
import { ShownWarnings } from '../../../src/runs/progress/shown-warnings.ts';
import type { RunEvent } from '../../../src/runs/records/event.ts';
import { commands, plainLook } from './look.ts';
import { noon, pausedRun, Script, three, wholeRun } from './recorded-run.ts';

beforeEach(() => vi.useFakeTimers({ now: noon }));
afterEach(() => vi.useRealTimers());

function play(
  events: readonly RunEvent[],
  { isBrief = false, isPart = false, warnings = new ShownWarnings(), kind = 'lines' as RendererKind },
) {
  const lines: string[] = [];
  const progress = (text: string) => void lines.push(...text.trimEnd().split('\n'));
  const write = kind === 'lines' ? progress : JSON.parse;
  const screen = { write, progress, warnings, columns: () => 80, rows: () => 24 };
  const view = openRenderer(kind, screen, systemClock, { ...plainLook, isBrief, isPart });
  for (const event of events) {
    vi.advanceTimersByTime(Math.max(0, Date.parse(event.time) - Date.now()));
    view.event(event);
  }
  return { lines, view };
}

const draining = () => new Script().started(three).add({ event: 'state', node: three[0], state: 'drain' });

it.each([true, false])('a part leaves its pause to the whole run, brief: %s', (isBrief) => {
  const { lines } = play(pausedRun(), { isBrief, isPart: true });
  expect(lines).toContain('  half-way   rabbit@mq2 (await-boot)');
  expect(lines.filter((line) => /ended: paused|Paused in|It took|To resume/.test(line))).toEqual([]);
});

describe('brief progress', () => {
  it('has one line for each finished node, and none for its steps', () => {
    const { lines } = play(wholeRun(), { isBrief: true });
    const ofNodes = lines.filter((line) => /^\S+ rabbit@\S+ {2}(?!in )/.test(line));
    expect(ofNodes.map((line) => line.slice(9))).toEqual(three.map((node) => `${node}  node done in 2 min 08 s`));
    expect(lines.length).toBeLessThan(16);
    expect(vi.getTimerCount()).toBe(0);
  });

  it('says where a run paused, and how to go on', () => {
    const { lines } = play(pausedRun(), { isBrief: true });
    expect(lines).toContain('  half-way   rabbit@mq2 (await-boot)');
    expect(lines).toContain(`To resume:   ${commands.resume}`);
  });

  it('keeps notes, and joins those about feature flags', () => {
    const { events } = draining()
      .add({ event: 'note', node: three[0], message: 'its data is kept in /aside' })
      .add({ event: 'state', state: 'flags' })
      .add({ event: 'note', message: 'feature flag a is enabled' })
      .add({ event: 'note', message: 'feature flag khepri_db is enabled' })
      .add({ event: 'state-done', state: 'flags', seconds: 0, waited: 0 });
    expect(play(events, { isBrief: true }).lines.slice(1)).toEqual([
      '12:00:00 rabbit@mq1  its data is kept in /aside',
      '12:00:00 cluster     enabled feature flags: a, khepri_db',
    ]);
  });
});

describe.each([true, false])('brief: %s', (isBrief) => {
  it('holds back a repeated warning, but not a blocker or the warning for another node', () => {
    const verdict = { check: 'config', level: 'warning', node: three[0], message: 'too large' } as const;
    const warnings = new ShownWarnings();
    warnings.add([{ check: 'config', level: 'warning', node: three[0], hop: '4.2.5', problem: 'too large' }]);
    const script = new Script();
    for (const _ of [1, 2])
      script
        .add({ event: 'verdict', ...verdict })
        .add({ event: 'verdict', ...verdict, node: three[1] })
        .add({ event: 'verdict', ...verdict, level: 'blocker', message: 'broken' })
        .add({ event: 'warning', node: three[0], message: 'killed' });
    const { lines } = play(script.events, { isBrief, warnings });
    expect(lines.map((line) => line.replace(/.*(mq\d).*:/, '$1'))).toEqual([
      'mq2 too large',
      'mq1 broken',
      'mq1 killed',
      'mq1 broken',
    ]);
  });

  it.each(['lines', 'ndjson'] as const)('%s: shows that a silent step is alive, while it has the screen', (kind) => {
    const { lines, view } = play(draining().events, { isBrief, kind });
    lines.length = 0;
    vi.advanceTimersByTime(120_000);
    view.suspend(false);
    vi.advanceTimersByTime(120_000);
    view.resume();
    view.close();
    vi.advanceTimersByTime(120_000);
    expect(lines).toHaveLength(isBrief ? 4 : 2);
    expect(lines.at(-1)).toBe('12:02:00 rabbit@mq1  in drain for 2 min 00 s: putting the node into maintenance mode');
  });

  it.each([
    ['# of 2,000 queues', 4],
    ['orders_#: # of 2000 queues', 4],
    ['orders_# has no leader', 20],
  ])('shows 2,000 reports like "%s" in at most %i lines', (text, most) => {
    const script = draining();
    for (let count = 1; count <= 2000; count++)
      script.add({ event: 'waiting', node: three[0], state: 'drain', reason: text.replaceAll('#', `${count}`) }, 0.05);
    const reports = play(script.events, { isBrief }).lines.filter((line) => /queues|leader/.test(line));
    expect(reports.length).toBeGreaterThanOrEqual(3);
    expect(reports.length).toBeLessThanOrEqual(most);
  });
});

it('repeats a warning of the plan in a separate log, and a result of verify in a later hop', () => {
  const verdicts = (['config', 'verify'] as const).map((check) => ({
    check,
    level: 'warning' as const,
    message: 'odd',
  }));
  const warnings = new ShownWarnings(true);
  warnings.add(verdicts.map(({ message, ...verdict }) => ({ ...verdict, problem: message })));
  const script = new Script();
  for (const verdict of verdicts) script.add({ event: 'verdict', ...verdict });
  const { lines } = play([...script.events, ...script.events.map((event) => ({ ...event, run: 'later' }))], {
    warnings,
  });
  expect(lines.join().match(/config|verify/g)).toEqual(['config', 'verify', 'verify']);
});

it('after a resume, a hop does not repeat the warnings of the confirmed plan', () => {
  const warning = (problem: string) => ({ check: 'path', level: 'warning', problem }) as const;
  const stamp = { version: 1, time: '', run: 'way' } as const;
  const warnings = new ShownWarnings();
  warnings.recall([
    { ...stamp, event: 'verdict', check: 'path', level: 'warning', message: 'for 4.2.5, queues get a limit' },
    { ...stamp, event: 'warning', message: 'the run has begun' },
    { ...stamp, event: 'verdict', check: 'path', level: 'warning', message: 'seen later' },
  ]);
  expect(warnings.add([warning('queues get a limit'), warning('seen later')])).toEqual([warning('seen later')]);
});

import { expect } from 'vitest';
import type { StateName } from '../../src/cluster/stored-runs/state-name.ts';
import type { RunEvent } from '../../src/runs/records/event.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { fillBacklog } from './backlog.ts';
import { installedOn } from './cluster-of-lab.ts';
import { toldBy, type UpgradeOperator } from './upgrade-operator.ts';

export const upgradeTo = (version: string) => ['rolling-upgrade', '--all-at-once', '--to', version, '--yes'];
export const resume = ['rolling-upgrade', 'resume', '--yes'];

export function firstHost({ hosts: [first] }: Lab): LabHost {
  if (first === undefined) throw new Error('a lab without hosts');
  return first;
}

/** Starts a run and kills it in the first state, resumes it and kills it in the next, and so on. Returns all events. */
export async function killInEach(
  operator: UpgradeOperator,
  argv: readonly string[],
  states: readonly StateName[],
): Promise<readonly RunEvent[]> {
  const events: RunEvent[] = [];
  for (const [index, state] of states.entries()) {
    // These states are killed while their job runs on the machine.
    const moment = ['stop', 'install', 'start'].includes(state) ? ['waiting', 'state-done'] : ['state'];
    const ran = await operator.start(index === 0 ? argv : resume, (event, child) => {
      if (moment.includes(event.event) && 'state' in event && event.state === state) child.kill('SIGKILL');
    }).ended;
    expect(ran.code, `${state}: ${toldBy(ran)}`).toBe(137);
    events.push(...ran.events);
  }
  return events;
}

/** Fills one queue of each type with confirmed messages, and expects all of them after `work`. */
export async function withKeptMessages(lab: Lab, types: readonly string[], work: () => Promise<void>): Promise<void> {
  const expectKept = await fillBacklog(lab, firstHost(lab), types);
  await work();
  await expectKept();
}

/** Expects each host to have this package version, and no hold, lock file or stop record. */
export async function expectCleanlyOn({ hosts }: Lab, version: string): Promise<void> {
  for (const host of hosts) {
    expect(await installedOn(host)).toBe(`install ok installed ${version}`);
    const left = await host.run([
      'find',
      '/var/lib/rabbitctl/locks',
      '/var/lib/rabbitmq/rabbitctl-stop.json',
      '-type',
      'f',
    ]);
    expect(left.stdout).toBe('');
  }
}

import { listVhostLimits } from '../api/limits.ts';
import { firstNode } from '../checks/facts/node-queries.ts';
import type { Snapshot } from '../checks/facts/snapshot.ts';
import { type HealthFinding, type HealthNote, type Outcome, outcome, subjectsNamed } from '../checks/finding.ts';
import { commandsWithoutLock } from '../cluster/stored-runs/migration-objects.ts';
import { replacesQueues } from '../cluster/stored-runs/run-kind.ts';
import { openingCommand, type VhostMove, whyClosed } from '../cluster/stored-runs/vhost-moves.ts';
import { commandInCluster, commandToType, lines } from '../text/advice.ts';
import { type ClosedVhost, isBlockingAlarm, isOwnRun, type Runs, type RunUnderWay } from './current-run.ts';

/** Finds clients that a dead or paused run keeps out. `others` has the results of the checks of alarms and maintenance. */
export function checkLockOut(runs: Runs, others: Outcome): Outcome {
  if ('unknown' in runs) return outcome([], [{ check: 'lock-out', reason: runs.unknown }]);
  const { run, closed } = runs;
  const vhosts = closed.flatMap((one) => closedVhostFindings(one, one.hasLock ? run : undefined));
  if (run === undefined || run.standing === 'at-work' || replacesQueues(run.command)) return outcome(vhosts);
  const effects = others.found.flatMap((finding) => {
    if (isBlockingAlarm(finding, runs)) return ['blocks all publishers with a disk alarm'];
    return finding.check === 'maintenance' && finding.node === run.node ? [`keeps all clients out of ${run.node}`] : [];
  });
  return outcome(
    [...vhosts, ...effects.map((effect) => stoppedRunFinding(run, effect))],
    others.notChecked.filter(({ check }) => check === 'maintenance').map((one) => ({ ...one, check: 'lock-out' })),
  );
}

/** Finds the virtual hosts whose limit refuses every connection, apart from those that a migration has closed. */
export async function checkConnectionLimits(snapshot: Snapshot, found: Promise<Runs>): Promise<Outcome> {
  const notes: HealthNote[] = [];
  const result = await firstNode(snapshot, 'lock-out', async ({ node }) => {
    const [limits, runs] = await Promise.all([listVhostLimits(node.api), found]);
    const { closed: migrated = [], moves = [] } = 'closed' in runs ? runs : {};
    const refusing = limits.filter(({ value }) => value?.['max-connections'] === 0);
    const stopped: HealthFinding[] = [];
    for (const move of moves) {
      const limit = refusing.find(({ vhost }) => vhost === move.vhost);
      const run = runs.run?.run === move.run ? runs.run : undefined;
      if (run?.standing === 'at-work' || (limit === undefined && run === undefined)) continue;
      if (move.ended || move.opened) notes.push(closedByMove(move, limit?.value ?? {}));
      else stopped.push(unfinishedMove(move, run));
    }
    const explained = [...migrated.map(({ name }) => name), ...moves.map(({ vhost }) => vhost)];
    const closed = refusing.filter(({ vhost = '' }) => !explained.includes(vhost));
    // The command replaces all limits.
    const unexplained = closed.map(
      ({ vhost = '', value }): HealthFinding => ({
        check: 'lock-out',
        level: 'warning',
        objects: [{ kind: 'vhost', name: vhost }],
        problem: `the virtual host ${vhost} refuses every new connection, because its max-connections is 0`,
        advice: lines(
          `If a migration has emptied it, keep it closed, or delete it with all that remains in it: ${commandToType('delete_vhost', [vhost])}`,
          `Otherwise, to open it: ${commandToType('set_vhost_limits', [JSON.stringify({ ...value, 'max-connections': -1 })], { vhost })}`,
        ),
      }),
    );
    return [...stopped, ...unexplained];
  });
  return notes.length === 0 ? result : { ...result, notes };
}

function closedByMove(move: VhostMove, limits: object): HealthNote {
  const { vhost, role, from, to } = move;
  return {
    check: 'lock-out',
    level: 'ok',
    objects: subjectsNamed('vhost', [vhost]),
    problem: `the virtual host ${vhost} is closed, because ${whyClosed(move)}`,
    advice:
      role === 'source'
        ? `To move it back: ${commandInCluster(to, 'move-vhost', [], { vhost, to: from })}`
        : `To open it for a rehearsal: ${openingCommand(to, vhost, limits)}`,
  };
}

/** Only the source can end the run. Without its lock, a new run takes over what it has done. */
function unfinishedMove(move: VhostMove, run: RunUnderWay | undefined): HealthFinding {
  const { vhost, from, to, aborting } = move;
  const command = (action: string) =>
    commandInCluster(from, 'move-vhost', [action], { 'take-over': run && !isOwnRun(run) });
  return {
    check: 'lock-out',
    level: 'critical',
    objects: subjectsNamed('vhost', [vhost]),
    problem: `the virtual host ${vhost} is closed, because ${whyClosed(move)}`,
    advice: run
      ? endings(aborting ? undefined : command('resume'), command('abort'))
      : `The move-vhost run that closed it no longer has the cluster's lock. To continue the move: ${commandInCluster(from, 'move-vhost', [], { vhost, to })}`,
  };
}

/** A declaration that a migration has interrupted leaves a queue without a leader while all nodes run. */
export function withMigrationAdvice(finding: HealthFinding, runs: Runs): HealthFinding {
  if (finding.check !== 'leaders' || !('closed' in runs) || runs.closed.length === 0) return finding;
  const repair = 'If all nodes run, resume or abort the migration: both repair the queues that it has declared.';
  return { ...finding, advice: lines(repair, finding.advice) };
}

function closedVhostFindings(
  { name, source, aborting, command }: ClosedVhost,
  run: RunUnderWay | undefined,
): readonly HealthFinding[] {
  if (run?.standing === 'at-work') return [];
  const effect = `keeps all clients out of the virtual host ${name}`;
  const objects = subjectsNamed('vhost', [name]);
  if (run !== undefined) return [{ ...stoppedRunFinding(run, effect, aborting), objects }];
  const { resume, abort } = commandsWithoutLock(source, command === 'change-queue');
  return [
    {
      check: 'lock-out',
      level: 'critical',
      objects,
      problem: `${command} has lost its lock and ${effect}`,
      advice: endings(aborting ? undefined : resume, abort),
    },
  ];
}

function stoppedRunFinding(run: RunUnderWay, effect: string, aborting = false): HealthFinding {
  const { command, standing } = run;
  return {
    check: 'lock-out',
    level: 'critical',
    problem: `${command} ${standing === 'paused' ? 'is paused' : 'sends no heartbeat'} and ${effect}`,
    advice: endings(
      aborting ? undefined : commandToType(command, ['resume'], { 'take-over': !isOwnRun(run) }),
      commandToType(command, ['abort'], { 'take-over': !isOwnRun(run) }),
    ),
  };
}

/** An abort that has begun cannot be resumed. */
const endings = (resume: string | undefined, abort: string): string =>
  lines(resume && `To continue it: ${resume}`, `To abort it: ${abort}`);

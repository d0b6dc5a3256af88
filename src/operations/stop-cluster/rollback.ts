import { isApplicationRunning } from '../../checks/facts/views.ts';
import { readStoppedMachine } from '../../checks/survey/stopped-machine.ts';
import { memberNamed } from '../../cluster/stored-runs/member.ts';
import { CliError } from '../../errors.ts';
import { isDown } from '../../machines/broker/broker-service.ts';
import { type Engine, Paused } from '../../runs/engine/engine.ts';
import { jobName, runJob } from '../../runs/engine/job.ts';
import { nodeContext } from '../../runs/engine/node-turn.ts';
import type { NodeAfterAbort, NodeStatusInput, Rollback } from '../../runs/engine/procedure.ts';
import type { NodeStatus } from '../../runs/progress/status-text.ts';
import type { NodePlan } from '../../runs/records/plan.ts';
import { deleteStopRecord } from './stop-record.ts';

/** Restarts a node that this run stopped or found half stopped. A node that was down before the run stays down. */
export async function stopRollback(engine: Engine, node: NodePlan): Promise<Rollback> {
  const context = startContext(engine, node);
  const { member } = context;
  const deleteRecord = () => deleteStopRecord(member);
  const [probe, job] = await Promise.all([
    member.service.probe(),
    member.launcher.state(jobName(engine, 'stop', member.name)),
  ]);
  const isStopping = job.state === 'running' || probe.service === 'deactivating';
  if (wasDown(node) || !(isDown(probe) || isStopping)) return { words: undefined, go: deleteRecord };
  const go = async () => {
    // Let the stop finish first, or the start would be lost.
    const hasStopped = async () => isDown(await member.service.probe()) || 'it is still stopping';
    if (isStopping) await context.wait(hasStopped, { every: 1000 });
    engine.emit({ event: 'state', node: node.name, state: 'start' });
    // With Khepri, no node boots until a majority is up.
    if ((await readStoppedMachine(member)).khepri === true) {
      await launchStartJobs(
        engine,
        engine.plan.nodes.filter((planned) => !wasDown(planned)),
      );
    }
    await runJob(context, 'start', member.service.startArgv);
    await deleteRecord();
  };
  return { words: `${node.name} is ${isStopping ? 'being ' : ''}stopped and will be started`, go };
}

/** Whether the node was down before the run. */
const wasDown = ({ standing, from }: NodePlan): boolean => standing === 'done' && from === '';

/** A node is done if it is down (stop-cluster) or running (start-cluster). */
export async function stopEnd(engine: Engine, node: NodePlan): Promise<NodeAfterAbort> {
  const { member } = startContext(engine, node);
  const down = isDown(await member.service.probe());
  const done = engine.plan.options.kind === 'stop-cluster' ? down : !down;
  return { standing: done ? 'done' : 'to-do', inService: !down && (await isApplicationRunning(member)) };
}

/** Returns a node's status, asking only its machine. */
export async function stopStatus({ plan, node, member, done }: NodeStatusInput): Promise<NodeStatus> {
  const { name } = node;
  const fromJournal = (problem: string): NodeStatus => ({ name, standing: done ? 'done' : 'half-way', problem });
  try {
    const probe = await member.service.probe();
    const { service, systemctlFailure } = probe;
    if (service === 'unknown' && systemctlFailure !== undefined) return fromJournal(systemctlFailure);
    const down = isDown(probe);
    if (plan.options.kind === 'stop-cluster') {
      return { name, standing: down ? 'done' : service === 'deactivating' ? 'half-way' : 'to-do', service };
    }
    const runs = service === 'active' && (await isApplicationRunning(member));
    return { name, standing: runs ? 'done' : down ? 'to-do' : 'half-way', service };
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return fromJournal(error.message);
  }
}

function startContext(engine: Engine, node: NodePlan) {
  const member = memberNamed(engine, node.name);
  if (member === undefined) throw new Paused('gate', `unknown node ${node.name}`, { node: node.name });
  return nodeContext(engine, member, node, 'start');
}

/**
 * Launches a start job, in its own unit, for each node that is down. The node's turn waits for the job. Host errors
 * propagate.
 */
export async function launchStartJobs(engine: Engine, nodes = engine.plan.nodes): Promise<void> {
  const launches = nodes.map(async ({ name }) => {
    const member = memberNamed(engine, name);
    if (member === undefined || !isDown(await member.service.probe())) return;
    await member.launcher.begin(jobName(engine, 'start', name), member.service.startArgv);
  });
  const failed = (await Promise.allSettled(launches)).find((outcome) => outcome.status === 'rejected');
  // The other nodes start regardless. A node that waits for the failed one reports this in its turn.
  if (failed !== undefined) throw failed.reason;
}

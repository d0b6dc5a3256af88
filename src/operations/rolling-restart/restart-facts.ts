import { viewFrom } from '../../checks/facts/views.ts';
import { defaultTimeouts } from '../../cluster/stored-runs/state-name.ts';
import { CliError } from '../../errors.ts';
import { brokerUnit } from '../../machines/broker/broker-service.ts';
import { Paused } from '../../runs/engine/engine.ts';
import { inspectNode, type NodeFacts, type Phase } from '../../runs/engine/node-facts.ts';
import { type NodeContext, nodeContext } from '../../runs/engine/node-turn.ts';
import { isRetryableAfterStart } from '../../runs/engine/wait-until.ts';
import { ifUnreachable } from '../../runs/reach/unreachable.ts';
import type { Plan } from '../../runs/records/plan.ts';
import { checkBrokerDown } from '../../runs/rolling/stop-and-start.ts';
import { prepareMachine, type RestartRecord, readRecord } from './restart-record.ts';

/** The progress of a node in a restart that changes its machine. */
export interface RestartFacts extends NodeFacts, RestartRecord {}

/** Inspects a node once. A new process counts only if the machine has had all its work. Throws like `inspectNode`. */
export async function inspectRestart(context: NodeContext<Plan>): Promise<RestartFacts> {
  const record = await readRecord(context.engine, context.member);
  const facts = await inspectNode(context);
  return { ...facts, ...record, phase: phaseWith(record, facts, context.engine.plan.options.reboot === true) };
}

function phaseWith({ left }: RestartRecord, { phase, drained }: NodeFacts, reboots: boolean): Phase {
  // The old process is gone, and a machine that has just booted is about to start the new one.
  if (left.length === 0) return phase === 'untouched' || (reboots && phase === 'down') ? 'starting' : phase;
  // A power failure, a person or a rollback has started the broker, so it must stop again.
  if (phase === 'replaced') return drained ? 'drained' : 'untouched';
  return phase === 'starting' ? 'stopping' : phase;
}

/** Inspects a node at the start of its turn. Waits for a machine that reboots, and for a boot that the turn must undo. */
export async function awaitRestartFacts(context: NodeContext<Plan>): Promise<RestartFacts> {
  const { engine, member, plan } = context;
  const facts = await inspectRestart(context).catch(async (error: unknown) => {
    if (!(error instanceof CliError) || !engine.plan.options.reboot || (await isSeenRunning(context))) throw error;
    // A machine that boots or shuts down also refuses logins.
    const answers = () => inspectRestart(context).then(() => true as const);
    await nodeContext(engine, member, plan, 'reboot').wait(answers, { helps: isRetryableAfterStart });
    return inspectRestart(context);
  });
  if (facts.left.length === 0 || facts.phase !== 'stopping') return facts;
  await awaitBootAttempt(context);
  return inspectRestart(context);
}

async function isSeenRunning({ engine, member }: NodeContext): Promise<boolean> {
  const views = await engine.fromPeers(member, viewFrom).catch(ifUnreachable([]));
  return views.some(({ name, running }) => name === member.name && running);
}

/** Waits until a broker that is booting is up or has failed. systemd repeats a failed start forever, but pauses between. */
export function awaitBootAttempt({ engine, member, plan }: NodeContext): Promise<void> {
  const hasEnded = async () => {
    const { service, instance } = await member.service.probe();
    return service !== 'activating' || instance === undefined || 'its broker is starting';
  };
  return nodeContext(engine, member, plan, 'start').wait(hasEnded, { every: 1000 });
}

/** Returns the unit of a stopped broker, once its machine is prepared. Throws Paused if the broker runs again. */
export async function stoppedUnit(context: NodeContext): Promise<string> {
  const { engine, member, plan, state } = context;
  // A resumed run takes a node that is down before it prepares the others.
  await prepareMachine(engine, member, plan, defaultTimeouts['prepare-machines']);
  const down = await checkBrokerDown(context);
  if (down === true) return (await member.service.probe()).unit ?? brokerUnit;
  throw new Paused(state, `${member.name} must be down, but ${down}`, {
    node: member.name,
    hint: 'When you resume, the run stops it again.',
  });
}

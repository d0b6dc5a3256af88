import { commandToType } from '../../advice.js';
import { TimedOut } from '../../errors.js';
import { script } from '../../ssh/script.js';
import { Paused } from '../engine/engine.js';
import type { NodeContext } from '../engine/node-turn.js';
import { atomOf } from '../steps/broker-calls.js';
import { runCtl } from '../steps/node-tool.js';

const removal = script('runs/membership/scripts/leave-coordinator.erl').replace(/\n\s*/g, ' ').trim();

/**
 * Removes a former member from the stream coordinator. After a reset, RabbitMQ does that up to 30 s later. If another
 * node fails before then, the coordinator can lose its majority. Throws Paused.
 */
export async function leaveCoordinator(context: NodeContext, report: (reason: string) => void): Promise<void> {
  const { engine, member, peers } = context;
  const expression = `Gone = ${atomOf(member.name)}, ${removal}`;
  const poll = async (): Promise<true | string> => {
    await engine.lock.check();
    const { code, stdout, stderr } = await engine.fromPeers(member, (peer) => runCtl(peer, ['eval', expression]));
    return code === 0 || `the stream coordinator has not removed ${member.name}: ${reasonIn(stderr || stdout)}`;
  };
  try {
    await context.wait(poll, { timeout: 60, every: 3000, report });
  } catch (error) {
    if (!(error instanceof TimedOut)) throw error;
    const command = commandToType('eval', [members], { node: peers[0]?.name });
    const hint = error.hint ?? `It may have no leader, and streams need one. To see its members: ${command}`;
    // A repair must not leave the node stopped because of a coordinator that was broken before.
    if (engine.plan.options.kind === 'repair-node') return context.warn(`${error.message}. ${hint}`);
    throw new Paused('verify', error.message, { node: member.name, hint, cause: error });
  }
}

const members = 'ra:members({local, {rabbit_stream_coordinator, node()}}).';

const reasonIn = (output: string): string => output.replace(/\s+/g, ' ').trim().slice(0, 120);

// The checks of a run's plan that concern `stop-node`, which also works without HTTP and for a node that is no member.

import { listFeatureFlags } from '../../api/feature-flags.ts';
import { listNodes } from '../../api/nodes.ts';
import { runningVersion } from '../../checks/facts/node-queries.ts';
import { backlogBlockers } from '../../checks/preflight/backlog.ts';
import { findBootRefusals, withoutTransientQueues } from '../../checks/preflight/boot-refusals.ts';
import { findDeadLetterBlocker, hasReplicaOn } from '../../checks/preflight/dead-letters.ts';
import { federation } from '../../checks/preflight/federation.ts';
import type { RunCheckName } from '../../checks/preflight/run-checks.ts';
import { notChecked, type RunFinding, toVerdicts, type Verdict } from '../../checks/preflight/verdict.ts';
import { joinFiles, nextBootFiles, readSettingsOnNode } from '../../checks/survey/next-boot.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { asUnknown, CheckFailed, CliError, Interrupted } from '../../errors.ts';
import type { BrokerProbe } from '../../machines/broker/broker-service.ts';
import { type OperationFlags, overridesOf } from '../../runs/options/operation-flags.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { settingsOf } from '../../versions/config-settings.ts';
import { hasKhepri } from '../../versions/khepri.ts';

interface StopInput {
  readonly cluster: Cluster;
  readonly flags: OperationFlags;
  readonly signal: AbortSignal;
  note(line: string): void;
}

/** Throws CheckFailed if the stop would lose messages, or if the node would not boot again, unless an override allows it. */
export async function assertStopIsSafe(input: StopInput, member: Member, probe: BrokerProbe): Promise<void> {
  const found = await Promise.all([
    backlog(input, member, probe),
    input.flags['allow-federation-loss'] ? [] : federation(input.cluster.api, [member]),
    overOwnApi(member),
  ]);
  enforce(input, member, found.flat());
}

/** Counts again. Throws like `assertStopIsSafe`. */
export async function assertNoBacklog(input: StopInput, member: Member, probe: BrokerProbe): Promise<void> {
  if (!input.flags['allow-message-loss']) enforce(input, member, await backlog(input, member, probe));
}

/** Nobody can save the messages of a node that answers nothing. Its stop needs an override already. */
async function backlog({ flags, signal }: StopInput, member: Member, probe: BrokerProbe): Promise<readonly Verdict[]> {
  const mayBeBroken = probe.unverified || flags['allow-unavailable-queues'];
  const found = await backlogBlockers([member], 'stop', { signal });
  return toVerdicts(
    'backlog',
    found.map((one) => (one.unchecked && mayBeBroken ? { level: 'warning', problem: one.problem } : one)),
    '',
  );
}

/** The node's own API shows its cluster, which may not be that of the command line. */
async function overOwnApi(member: Member): Promise<readonly Verdict[]> {
  const { name, node } = member;
  const rows = await listNodes(node.api, ['name', 'config_files']).catch(asUnknown);
  // Checks that lack their data for one reason share a line.
  if (rows === undefined)
    return toVerdicts(
      'dead-letters, boot-refusals' as RunCheckName,
      [notChecked(`${name} gives no answer over HTTP`)],
      '',
    );
  const attempt = async (check: RunCheckName, find: () => Promise<readonly RunFinding[]>) =>
    toVerdicts(
      check,
      await find().catch((error: unknown) => {
        if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
        return [notChecked(error.message)];
      }),
      '',
    );
  const found = await Promise.all([
    attempt('dead-letters', async () => {
      const blocker = await findDeadLetterBlocker(node, (queue) => hasReplicaOn(queue, [name]));
      return blocker === undefined ? [] : [blocker];
    }),
    attempt('boot-refusals', async () => {
      const loaded = rows.find((row) => row.name === name)?.config_files;
      const [files, version] = await Promise.all([readSettingsOnNode(member, loaded), runningVersion(member)]);
      const settings = settingsOf(joinFiles(nextBootFiles(files)));
      const refusals = await findBootRefusals(node.api, [{ name, node, settings }], version);
      if (refusals.length === 0 || rows.length > 1) return refusals;
      return hasKhepri({ flags: await listFeatureFlags(node.api) }) ? refusals : withoutTransientQueues(refusals);
    }),
  ]);
  return found.flat();
}

function enforce({ flags, note }: StopInput, { name }: Member, verdicts: readonly Verdict[]): void {
  const given = overridesOf(flags);
  const blocks = ({ level, override }: Verdict) => level === 'blocker' && !given.some((one) => one === override);
  const textOf = ({ check, node, problem }: Verdict) => `${check}: ${node === undefined ? '' : `${node}: `}${problem}`;
  for (const verdict of verdicts) if (verdict.level !== 'ok' && !blocks(verdict)) note(`warning: ${textOf(verdict)}`);
  const [first, ...others] = verdicts.filter(blocks);
  if (first === undefined) return;
  const needed = [...given, ...[first, ...others].flatMap(({ override }) => override ?? [])];
  const anyway = commandToType('stop-node', [name], Object.fromEntries(needed.map((one) => [`allow-${one}`, true])));
  throw new CheckFailed(textOf(first), {
    node: name,
    hint: lines(first.advice, ...others.flatMap((one) => [textOf(one), one.advice]), `Or stop it anyway: ${anyway}`),
  });
}

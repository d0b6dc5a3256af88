import type { StoredVerdict } from '../../src/checks/preflight/verdict.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { parseReport } from '../output/parse-report.ts';
import { publishAll } from '../traffic/messages-kept.ts';
import { asAdministrator } from './as-administrator.ts';
import { toolSays } from './states.ts';

/** Has the effect of `management.disable_stats` on all running members. */
export const disableStatistics = (host: LabHost, off: boolean): Promise<string> =>
  toolSays(
    host,
    'eval',
    `rpc:multicall(application, set_env, [rabbitmq_management, disable_management_stats, ${off}]).`,
  );

/** Declares a queue whose only copy is on this host. */
export async function declareOnlyOn(lab: Lab, host: LabHost, name: string, type: string): Promise<void> {
  const sizes: Record<string, object> = {
    quorum: { 'x-quorum-initial-group-size': 1 },
    stream: { 'x-initial-cluster-size': 1 },
  };
  const body = { durable: true, arguments: { 'x-queue-type': type, ...sizes[type] } };
  await asAdministrator(lab, host)('PUT', `queues/%2F/${name}`, body);
}

export const fill = ({ username, password }: Lab, { address }: LabHost, queue: string, count: number) =>
  publishAll({ address, username, password }, queue, count);

/** Returns the verdicts of `plan --json`. Throws the command's error if it printed no plan. */
export function verdictsIn({
  stdout,
  stderr,
}: {
  readonly stdout: string;
  readonly stderr: string;
}): readonly StoredVerdict[] {
  const { verdicts } = parseReport(stdout || '{}') as { verdicts?: StoredVerdict[] };
  if (verdicts === undefined) throw new Error(`no plan: ${stdout}${stderr}`);
  return verdicts;
}

export const messagesOf = (verdicts: readonly StoredVerdict[], check: string): string =>
  verdicts.flatMap((verdict) => (verdict.check === check ? [verdict.message] : [])).join('\n');

import { expect } from 'vitest';
import type { StoredVerdict } from '../../src/checks/preflight/verdict.ts';
import type { Plan } from '../../src/runs/records/plan.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { parseReport } from '../output/parse-report.ts';
import { shellOn } from './trial-node.ts';
import { toldBy, type UpgradeOperator } from './upgrade-operator.ts';

/** Runs a `plan` command. `said` joins the messages of one level. */
export async function planOf(operator: UpgradeOperator, command: string, ...options: readonly string[]) {
  const { stdout, stderr } = await operator.run(command, 'plan', ...options);
  if (stdout === '') throw new Error(stderr);
  const plan = parseReport(stdout) as Plan & { verdicts: StoredVerdict[] };
  const said = (wanted: StoredVerdict['level']) =>
    plan.verdicts.flatMap(({ level, message }) => (level === wanted ? message : [])).join('\n');
  return { ...plan, said };
}

/** Asks each running broker for its versions. */
export async function expectRunning(hosts: readonly LabHost[], rabbitmq: string, erlang: string): Promise<void> {
  for (const host of hosts) {
    const answer = await shellOn(host, `rabbitmqctl eval '{rabbit_misc:version(), rabbit_misc:otp_release()}.'`);
    expect(answer).toBe(`{"${rabbitmq}","${erlang}"}`);
  }
}

/** Makes the brokers fail to start on any Erlang but this one, while `work` runs. */
export async function startingOnlyOn(
  hosts: readonly LabHost[],
  erlang: string,
  work: () => Promise<void>,
): Promise<void> {
  const directory = '/etc/systemd/system/rabbitmq-server.service.d';
  const dropIn = `[Service]\nExecStartPre=/bin/grep -rqxF --include=OTP_VERSION ${erlang} /usr/lib/erlang/releases\n`;
  for (const host of hosts) {
    await shellOn(host, `mkdir -p ${directory}; cat >${directory}/erlang.conf; systemctl daemon-reload`, dropIn);
  }
  try {
    await work();
  } finally {
    for (const host of hosts) await shellOn(host, `rm ${directory}/erlang.conf; systemctl daemon-reload`);
  }
}

export async function abortUpgrade(operator: UpgradeOperator): Promise<void> {
  const aborted = await operator.run('rolling-upgrade', 'abort', '--yes');
  expect(aborted.code, toldBy(aborted)).toBe(76);
}

/** Matches the verdict of a trial that booted on this Erlang. */
export const trialOn = (erlang: string) =>
  expect.objectContaining({ check: 'trial', level: 'ok', message: expect.stringContaining(`on Erlang ${erlang}`) });

// Which tests run when. CONTRIBUTING.md ("Tests") describes the tiers.

/** Each tier includes the ones before it. */
const tiers = ['quick', 'ci', 'all'] as const;
export type Tier = (typeof tiers)[number];

/** Minutes that a whole run may take on two cores. */
export const budgets: Readonly<Partial<Record<Tier, number>>> = { quick: 8, ci: 45 };

/** Host test files that `npm test` runs, by the start of their path below test/. They use RabbitMQ 4.0.5 only. */
export const quickFiles = ['hosts/main-job.test.ts', 'upgrade-hosts/patch-upgrade.test.ts'];

/** Unit test files that start the program many times or simulate many runs. `npm test` leaves them to CI. */
export const slowUnitFiles = [
  'api/program.test.ts',
  'api/stream.test.ts',
  'cli/called-by-tool-name.test.ts',
  'cli/links.test.ts',
  'cli/process/pager.test.ts',
  'cli/process/process.test.ts',
  'cli/shells.test.ts',
  'machines/busybox.test.ts',
  'operations/all-at-once.test.ts',
  'operations/every-run-can-be-ended.test.ts',
  'operations/no-guess/steps.test.ts',
  'operations/failed-reads.test.ts',
  'operations/rolling/restart-work.test.ts',
  'operations/simulation/every-step.test.ts',
  'operations/simulation/rolling.test.ts',
  'operations/upgrade-via/way.test.ts',
  'release/chunks.test.ts',
  'release/install.test.ts',
  'runner/test-journal.test.ts',
  'surface/shellcheck.test.ts',
];

/** Host test files that only the sweeps run. */
export const sweepFiles = [
  'hosts/abort-advice.test.ts',
  'hosts/access/',
  'hosts/advice/',
  'hosts/ansible.test.ts',
  'hosts/answers/',
  'hosts/any-node.test.ts',
  'hosts/awkward-names.test.ts',
  'hosts/boot-definitions.test.ts',
  'hosts/boot-refusals.test.ts',
  'hosts/booting.test.ts',
  'hosts/broker-owner.test.ts',
  'hosts/cancelled-consumers.test.ts',
  'hosts/certificate-files.test.ts',
  'hosts/change-queue-',
  'hosts/cluster-operations.test.ts',
  'hosts/compose-file.test.ts',
  'hosts/definition-slips/',
  'hosts/connect.test.ts',
  'hosts/containers.test.ts',
  'hosts/describe/',
  'hosts/doctor-faults.test.ts',
  'hosts/drain-clients.test.ts',
  'hosts/drop-in.test.ts',
  'hosts/ended-elsewhere.test.ts',
  'hosts/examples.test.ts',
  'hosts/forget-offline.test.ts',
  'hosts/generate.test.ts',
  'hosts/generated-cluster.test.ts',
  'hosts/health-missing-data.test.ts',
  'hosts/interrupted-replicas.test.ts',
  'hosts/join-refusals.test.ts',
  'hosts/keepalived.test.ts',
  'hosts/lifecycle.test.ts',
  'hosts/local-nodes.test.ts',
  'hosts/login-shell.test.ts',
  'hosts/losses/',
  'hosts/lost-majority.test.ts',
  'hosts/many-nodes.test.ts',
  'hosts/message-files-faults.test.ts',
  'hosts/message-filter.test.ts',
  'hosts/message-leases.test.ts',
  'hosts/migrate-queues-mirrored.test.ts',
  'hosts/migrate-queues-scale.test.ts',
  'hosts/migration/',
  'hosts/mirrors-without-statistics.test.ts',
  'hosts/move-vhost/endings.test.ts',
  'hosts/move-vhost-guards.test.ts',
  'hosts/move-vhost/foresight.test.ts',
  'hosts/move-vhost-old.test.ts',
  'hosts/moved-messages.test.ts',
  'hosts/mqtt-raft-group.test.ts',
  'hosts/newest-release/',
  'hosts/named-cluster.test.ts',
  'hosts/output.test.ts',
  'hosts/own-eval/',
  'hosts/plugin-clients.test.ts',
  'hosts/prometheus-alerts.test.ts',
  'hosts/queue-totals.test.ts',
  'hosts/recorded-answers.test.ts',
  'hosts/repair-node.test.ts',
  'hosts/restore-new-machines.test.ts',
  'hosts/reverse-proxy.test.ts',
  'hosts/scripts-faults.test.ts',
  'hosts/second-broker.test.ts',
  'hosts/stop-and-start.test.ts',
  'hosts/stopped-entry-node.test.ts',
  'hosts/stored-runs.test.ts',
  'hosts/sudo-pam.test.ts',
  'hosts/version-faults.test.ts',
  'lab/local-brokers.test.ts',
  'parity/membership.test.ts',
  'parity/plugin-commands.test.ts',
  'upgrade-hosts/all-at-once.test.ts',
  'upgrade-hosts/apt.test.ts',
  'upgrade-hosts/check-upgrade.test.ts',
  'upgrade-hosts/company.test.ts',
  'upgrade-hosts/containers-',
  'upgrade-hosts/frameworks.test.ts',
  'upgrade-hosts/install.test.ts',
  'upgrade-hosts/khepri-release.test.ts',
  'upgrade-hosts/kill.test.ts',
  'upgrade-hosts/lab-',
  'upgrade-hosts/matrix-',
  'upgrade-hosts/membership/',
  'upgrade-hosts/migrated-release.test.ts',
  'upgrade-hosts/mirrored-release.test.ts',
  'upgrade-hosts/missing-data.test.ts',
  'upgrade-hosts/mixed-consumers.test.ts',
  'upgrade-hosts/move-frameworks.test.ts',
  'upgrade-hosts/move-with-files.test.ts',
  'upgrade-hosts/newest-release.test.ts',
  'upgrade-hosts/node-by-node.test.ts',
  'upgrade-hosts/node-faults/',
  'upgrade-hosts/not-starting.test.ts',
  'upgrade-hosts/old-queues.test.ts',
  'upgrade-hosts/operations-',
  'upgrade-hosts/reboot.test.ts',
  'upgrade-hosts/refusals.test.ts',
  'upgrade-hosts/restart-options.test.ts',
  'upgrade-hosts/scale-',
  'upgrade-hosts/second-company.test.ts',
  'upgrade-hosts/silent-clients.test.ts',
  'upgrade-hosts/stream-coordinator.test.ts',
  'upgrade-hosts/trial',
  'upgrade-hosts/tutorial.test.ts',
  'upgrade-hosts/via.test.ts',
  'upgrade-hosts/windows.test.ts',
];

/** The first tier that runs a host test file, such as `test/hosts/tls.test.ts`. */
export function tierOf(file: string): Tier {
  const isIn = (list: readonly string[]) => list.some((start) => file.startsWith(`test/${start}`));
  if (isIn(quickFiles)) return 'quick';
  return isIn(sweepFiles) ? 'all' : 'ci';
}

/** The tier of this run. Throws if RABBITCTL_TIER names none. */
export function currentTier(): Tier {
  const name = process.env.RABBITCTL_TIER || 'quick';
  const tier = tiers.find((known) => known === name);
  if (tier === undefined) throw new Error(`RABBITCTL_TIER is "${name}"; expected one of ${tiers.join(', ')}`);
  return tier;
}

/** Whether this run includes a tier: `test.runIf(runsTier('all'))` leaves a test to the sweeps. */
export function runsTier(tier: Tier): boolean {
  return tiers.indexOf(currentTier()) >= tiers.indexOf(tier);
}

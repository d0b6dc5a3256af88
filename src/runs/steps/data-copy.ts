import { seriesOf } from '../../checks/tables/upgrade-path.js';
import type { Member } from '../../cluster/runs/member.js';
import { isUpgrade } from '../../cluster/runs/run-kind.js';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import { CheckFailed } from '../../errors.js';
import { runAsRoot, wrapAsRabbitmq } from '../../ssh/sudo.js';
import type { NodeContext } from '../engine/node-turn.js';
import type { NodePlan } from '../records/plan.js';

/**
 * A new release series may convert a node's data on its first start, even a failed one (observed: 4.3.6 migrates 4.0.5
 * data from Mnesia to Khepri, then fails to boot; 4.0.5 cannot read the result). A rollback needs the old data, so a
 * copy stays on the stopped node's disk until the node is up.
 */
export const wantsDataCopy = ({ plan, engine }: NodeContext): boolean =>
  changesSeries(plan, engine.plan.options) && plan.dataElsewhere !== true && plan.machineOf === undefined;

/** True if the run upgrades the node's packages to another release series. Needs only the plan. */
export function changesSeries(plan: NodePlan, { kind, packages }: RunOptions): boolean {
  const target = /\d+\.\d+\.\d+/.exec(plan.candidate ?? '')?.[0];
  return isUpgrade(kind) && packages !== 'command' && target !== undefined && seriesOf(target) !== seriesOf(plan.from);
}

/**
 * Removes a stale copy and stamps the data with the install time of the package that wrote it. A copy inherits the
 * stamp (`isDataKept`). Throws CheckFailed.
 */
export async function prepareDataCopy(context: NodeContext): Promise<void> {
  const { member, engine, timeout } = context;
  const { installedAt } = await member.packages.installed();
  const argv = ['sh', '-c', prepareScript, 'rabbitctl', copyPath(context), String(installedAt)];
  const { code, stderr } = await engine.stopwatch.waiting(() =>
    runAsRoot(member.node.host, argv, { deadline: timeout * 1000 }),
  );
  if (code === 0) return;
  const message = `the data of ${member.name} cannot be marked for a rollback`;
  throw new CheckFailed(message, { node: member.name, hint: stderr.trim() });
}

/**
 * Copies the data of a stopped node. An existing copy is older and therefore kept. Throws CheckFailed if disk space is
 * short.
 */
export async function createDataCopy(context: NodeContext): Promise<void> {
  const { plan, engine } = context;
  const limit = engine.plan.options.overrides.includes('small-disk') ? 0 : (plan.diskFreeLimit ?? 0);
  const { code, stderr } = await runCopyScript(context, keepScript, context.timeout, [String(Math.ceil(limit / 1024))]);
  if (code === 0) return;
  throw new CheckFailed(`the data of ${context.member.name} cannot be copied for a rollback`, {
    node: context.member.name,
    hint: stderr.trim(),
  });
}

/** True if a copy of the pre-upgrade data exists. */
export const hasDataCopy = ({ member, plan, engine }: NodeContext): Promise<boolean> =>
  isDataKept(member, plan, engine.run);

/**
 * Like `hasDataCopy`, without a node context. A copy counts only if another package may have changed the data since. A
 * machine that rebooted in between resumes the old version, whose data is then newer than the copy.
 */
export async function isDataKept(
  { node, packages }: Member,
  { installed, candidate }: NodePlan,
  run: string,
): Promise<boolean> {
  const now = await packages.installed();
  const isOld = now.version === installed && installed !== candidate;
  const argv = ['sh', '-c', keptScript, 'rabbitctl', copyPathForRun(run), isOld ? String(now.installedAt) : ''];
  return (await runAsRoot(node.host, argv, { deadline: 60_000 })).code === 0;
}

/** Restores the copy and keeps the new version's data under another name. The broker must be down. Throws CheckFailed. */
export async function restoreData(context: NodeContext): Promise<void> {
  const { code, stdout, stderr } = await runCopyScript(context, restoreScript, context.timeout);
  if (code === 0) {
    const replacedPath = stdout.trim();
    if (replacedPath !== '')
      context.note(
        `its previous data was restored; the replaced data is in ${replacedPath}: remove it once you no longer need it`,
      );
    return;
  }
  throw new CheckFailed(`the data of ${context.member.name} cannot be restored`, {
    node: context.member.name,
    hint: `${stderr.trim()}\nThe copy is in ${copyPath(context)}.`,
  });
}

/** Deletes the copy: once the new version is up, there is no rollback. */
export async function dropDataCopy(context: NodeContext): Promise<void> {
  await runCopyScript(context, 'rm -rf -- "$1" "$1.unfinished"', 600);
}

/** Returns the path of the copy, usable or not; undefined if there is none. */
export async function findDataCopy(context: NodeContext): Promise<string | undefined> {
  return (await runCopyScript(context, 'test -d "$1"')).code === 0 ? copyPath(context) : undefined;
}

/** Returns the commands for restoring the copy manually. */
export const restoreDataLines = (run: string, node: string): readonly (readonly string[])[] => [
  ['mv', '/var/lib/rabbitmq/mnesia', `${copyPathForRun(run)}.before`],
  ['rm', '-rf', `/var/lib/rabbitmq/Mnesia.${node}`],
  ['mv', copyPathForRun(run), '/var/lib/rabbitmq/mnesia'],
];

const copyPathForRun = (run: string): string => `/var/lib/rabbitmq/rabbitctl-${run}`;
const copyPath = ({ engine }: NodeContext): string => copyPathForRun(engine.run);

const runCopyScript = (context: NodeContext, script: string, seconds = 60, args: readonly string[] = []) =>
  context.engine.stopwatch.waiting(() =>
    runAsRoot(context.member.node.host, ['sh', '-c', script, 'rabbitctl', copyPath(context), ...args], {
      deadline: seconds * 1000,
    }),
  );

const keptScript = '[ -d "$1" ] && [ "$(stat -c %Y -- "$1")" != "$2" ]';

const prepareScript = 'rm -rf -- "$1" && cd /var/lib/rabbitmq && touch -c -h -d "@$2" mnesia';

const keepScript = wrapAsRabbitmq(`
copy=$1
[ ! -d "$copy" ] || exit 0
cd /var/lib/rabbitmq || exit
needs=$(du -sk mnesia | cut -f1) free=$(df -Pk . | awk 'NR==2 { print $4 }')
[ $((needs + $2)) -lt "$free" ] ||
  { echo "$needs kB are needed, $free kB are free, and with less than $2 kB RabbitMQ blocks all publishers" >&2; exit 1; }
files() { (cd "$1" && find . ! -type d -printf '%s %p\\n' | sort | sha256sum); }
rm -rf "$copy.unfinished" && cp -a --reflink=auto mnesia "$copy.unfinished" && sync || exit
[ "$(files mnesia)" = "$(files "$copy.unfinished")" ] || { echo 'the copy does not have the same files as the data' >&2; exit 1; }
mv "$copy.unfinished" "$copy"
`);

const restoreScript = `
copy=$1
cd /var/lib/rabbitmq && [ -d "$copy" ] || exit
if [ -e mnesia ]; then
  count=1; while [ -e "$copy.before-$count" ] || [ -L "$copy.before-$count" ]; do count=$((count + 1)); done
  mv -T mnesia "$copy.before-$count" && echo "$copy.before-$count" || exit
fi
rm -rf Mnesia.* && mv -T "$copy" mnesia
`;

import { posix } from 'node:path';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { isUpgrade } from '../../cluster/stored-runs/run-kind.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { CheckFailed } from '../../errors.ts';
import { withBrokerPaths } from '../../machines/broker/broker-scripts.ts';
import type { Output } from '../../ssh/host.ts';
import { runAsRoot, wrapAsRabbitmq } from '../../ssh/sudo.ts';
import { seriesOf } from '../../versions/capabilities.ts';
import { isLifted } from '../engine/consent.ts';
import type { NodeContext } from '../engine/node-turn.ts';
import type { NodePlan } from '../records/plan.ts';

/**
 * A new release series may convert a node's data on its first start, even a failed one (observed: 4.3.6 migrates 4.0.5
 * data from Mnesia to Khepri, then fails to boot; 4.0.5 cannot read the result). A rollback needs the old data, so a
 * copy stays on the stopped node's disk until the node is up.
 */
export const wantsDataCopy = ({ plan, engine }: NodeContext): boolean =>
  changesSeries(plan, engine.plan.options) &&
  (plan.dataElsewhere !== true || plan.movedData !== undefined) &&
  plan.machineOf === undefined;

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
  const { member, engine, plan, timeout } = context;
  const { installedAt } = await member.packages.installed();
  const argv = ['sh', '-c', prepareScript, 'rabbitctl', copyPath(context), String(installedAt), dataPath(plan)];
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
  const limit = isLifted(engine, 'small-disk', plan.name) ? 0 : (plan.diskFreeLimit ?? 0);
  const { code, stderr } = await runCopyScript(context, keepScript, context.timeout, String(Math.ceil(limit / 1024)));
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
export async function isDataKept({ name, node, packages }: Member, plan: NodePlan, run: string): Promise<boolean> {
  // Custom commands keep no copy, and a stopped container cannot be entered.
  if (packages.name === 'command' && node.host.container) return false;
  const now = await packages.installed();
  const isOld = now.version === plan.installed && plan.installed !== plan.candidate;
  const argv = ['sh', '-c', keptScript, 'rabbitctl', copyPathForRun(run, plan), isOld ? String(now.installedAt) : ''];
  return isYes(await runAsRoot(node.host, argv, { deadline: 60_000 }), name);
}

/** Only the exit code 1 means "no copy", which would start the old version on converted data, or replace the copy. */
function isYes({ code, stderr }: Output, node: string): boolean {
  if (code === 0 || code === 1) return code === 0;
  throw new CheckFailed(`the copy of the data of ${node} cannot be checked`, { node, hint: stderr.trim() });
}

/** True if the node's data is on the machine, and none of it was written after `time` (seconds since 1970, rounded down). */
export async function isDataUnchangedSince({ node, name }: Member, time: number): Promise<boolean> {
  const argv = ['sh', '-c', withBrokerPaths(name) + unchangedScript, 'rabbitctl', String(time + 1)];
  return (await runAsRoot(node.host, argv, { deadline: 600_000 })).code === 0;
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
  const { code, stderr } = await runCopyScript(context, dropScript, 600);
  if (code !== 0)
    context.warn(
      `delete ${copyPath(context)}, an outdated copy of its data, which the run could not remove: ${stderr.trim()}`,
    );
}

/** Returns the path of the copy, usable or not; undefined if there is none. */
export async function findDataCopy(context: NodeContext): Promise<string | undefined> {
  return isYes(await runCopyScript(context, 'test -d "$1"'), context.member.name) ? copyPath(context) : undefined;
}

/** Returns the commands for restoring the copy manually. */
export function restoreDataLines(run: string, plan: NodePlan): readonly (readonly string[])[] {
  const [data, copy] = [dataPath(plan), copyPathForRun(run, plan)];
  return [
    ...(plan.movedData === undefined ? [] : [['mv', `${copy}.flags`, plan.movedData.flagsFile]]),
    ['mv', data, `${copy}.before`],
    ['rm', '-rf', `/var/lib/rabbitmq/Mnesia.${plan.name}`],
    ['mv', copy, data],
  ];
}

const dataPath = ({ movedData }: NodePlan): string => movedData?.directory ?? '/var/lib/rabbitmq/mnesia';

/** The copy is beside the data, so that a rollback only renames it. Several nodes may share that place. */
const copyPathForRun = (run: string, { movedData, name }: NodePlan): string =>
  movedData === undefined
    ? `/var/lib/rabbitmq/rabbitctl-${run}`
    : posix.join(movedData.directory, '..', `rabbitctl-copy-${run}-${name.replace('@', '-')}`);

const copyPath = ({ engine, plan }: NodeContext): string => copyPathForRun(engine.run, plan);

/** Runs a script as rabbitmq. $1 is the copy, $2 the value, $3 the data, and $4 its file of feature flags, if that is outside. */
function runCopyScript(context: NodeContext, script: string, seconds = 60, value = '') {
  const { engine, member, plan } = context;
  const words = [copyPath(context), value, dataPath(plan), plan.movedData?.flagsFile ?? ''];
  const argv = ['sh', '-c', wrapAsRabbitmq(script), 'rabbitctl', ...words];
  return engine.stopwatch.waiting(() => runAsRoot(member.node.host, argv, { deadline: seconds * 1000 }));
}

const keptScript = '[ -d "$1" ] || exit 1; time=$(stat -c %Y -- "$1") || exit 2; [ "$time" != "$2" ]';

const unchangedScript = `
[ -n "$(ls -A -- "$data_dir")" ] && written=$(find -L "$data_dir" -newermt "@$1" -print -quit) && [ -z "$written" ]
`;

// Only root can set the time of a directory that rabbitmq uses through its group.
const prepareScript = `${wrapAsRabbitmq('rm -rf -- "$1"')} && touch -c -h -d "@$2" -- "$3"`;

const dropScript = 'rm -rf -- "$1" "$1.unfinished" "$1.flags"';

const keepScript = `
copy=$1 data=$3 flags=$4
[ ! -d "$copy" ] || exit 0
cd -- "$data" || exit
needs=$(du -sk .) || exit
needs=\${needs%%[!0-9]*} free=$(df -Pk . | awk 'NR==2 { print $4 }')
[ $((needs + $2)) -lt "$free" ] ||
  { echo "$needs kB are needed, $free kB are free, and with less than $2 kB RabbitMQ blocks all publishers" >&2; exit 1; }
files() { list=$(cd "$1" && find . ! -type d -exec stat -c '%s %n' {} +) && printf '%s\\n' "$list" | sort; }
[ -z "$flags" ] || cp -p -- "$flags" "$copy.flags" || exit
rm -rf "$copy.unfinished" && cp -a --reflink=auto "$data" "$copy.unfinished" && sync || exit
original=$(files "$data") && copied=$(files "$copy.unfinished") || exit
[ "$original" = "$copied" ] || { echo 'the copy does not have the same files as the data' >&2; exit 1; }
mv "$copy.unfinished" "$copy"
`;

// The copy is renamed last, so an interrupted restore can be repeated.
const restoreScript = `
copy=$1 data=$3 flags=$4
[ -d "$copy" ] || exit
[ -z "$flags" ] || [ ! -e "$copy.flags" ] || mv -T -- "$copy.flags" "$flags" || exit
if [ -e "$data" ]; then
  count=1; while [ -e "$copy.before-$count" ] || [ -L "$copy.before-$count" ]; do count=$((count + 1)); done
  mv -T "$data" "$copy.before-$count" && echo "$copy.before-$count" || exit
fi
rm -rf /var/lib/rabbitmq/Mnesia.* && mv -T "$copy" "$data"
`;

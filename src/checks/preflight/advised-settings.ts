import { createHash } from 'node:crypto';
import { commandToType, commandToWrite, lines, settingFileName } from '../../text/advice.ts';
import { type Verdict, withAdvice } from './verdict.ts';

export interface Rollout {
  /** Returns the line that installs a local file on the nodes. Default: a rolling restart. */
  readonly command?: (file: string) => string;
  /** The file of `--put`. A run installs only one, so it also gets the new settings. */
  readonly put?: string | undefined;
}

/** Gathers the settings that verdicts advise into one file. Its commands follow the last blocker among them, or else the first warning. */
export function withSettingsFile(found: readonly Verdict[], rollout: Rollout = {}): readonly Verdict[] {
  const advising = found.filter((verdict) => verdict.settings !== undefined && !isOptional(verdict));
  const verdicts = found.map((verdict) =>
    isOptional(verdict) ? withAdvice(verdict, optionalLines(verdict, found, advising, rollout)) : verdict,
  );
  const all = [...new Set(advising.flatMap(({ settings = [] }) => settings))].toSorted();
  const last = advising.findLast(({ level }) => level === 'blocker') ?? advising[0];
  if (last === undefined) return verdicts;
  const title = all.length === 1 ? 'To set it:' : `One file has the ${all.length} settings that this plan advises:`;
  const advised = withAdvice(last, lines(title, settingsCommands(all, rollout)));
  return verdicts.map((verdict) => (verdict === last ? advised : verdict));
}

const isOptional = ({ rule }: Verdict): boolean => rule === 'optional-settings';

/** The operator decides on these settings, so they stay out of the commands for those that the cluster needs. */
function optionalLines(own: Verdict, all: readonly Verdict[], needed: readonly Verdict[], { command, put }: Rollout) {
  const settingsIn = (some: readonly Verdict[]) =>
    [...new Set(some.flatMap(({ settings = [] }) => settings))].toSorted();
  const adds = put?.endsWith('.conf') === true;
  const file = adds ? put : fileFor(settingsIn(needed.length > 0 ? needed : all));
  const install = (put === undefined || adds ? command?.(file) : undefined) ?? restartWith(file);
  return lines(
    `In that case, add to the local file ${file}${needed.length > 0 && !adds ? ', after the commands of this plan have written it' : ''}:`,
    ...settingsIn([own]).map((line) => `  ${line}`),
    `Then install the file on every node: ${install}`,
  );
}

/** Returns the indented commands that write these lines of rabbitmq.conf to a file, and install it. */
export function settingsCommands(all: readonly string[], { command, put }: Rollout): string {
  const adds = put?.endsWith('.conf') === true;
  const file = adds ? put : fileFor(all);
  // The last line of the operator's file may lack its end.
  const writes = [...(adds ? [''] : []), ...all].map(
    (line, index) => `  ${commandToWrite(file, line, adds || index > 0)}`,
  );
  const install = (put === undefined || adds ? command?.(file) : undefined) ?? restartWith(file);
  return lines(...writes, `  ${install}`);
}

export const restartWith = (file: string, syncMirrors = false): string =>
  commandToType('rolling-restart', [], { put: file, 'sync-mirrors': syncMirrors });

/** Other settings get another name, so that their file does not replace this one on the nodes. */
function fileFor(settings: readonly string[]): string {
  const [first = ''] = settings;
  if (settings.length === 1) return settingFileName(first.replace(/ =.*/, ''));
  return `90-${createHash('sha256').update(settings.join('\n')).digest('hex').slice(0, 6)}.conf`;
}

import { stripVTControlCharacters } from 'node:util';
import { reasonInLog, refusedImport } from '../../checks/facts/boot-failures.ts';
import { crashReasons } from '../../checks/facts/crash-reasons.ts';
import type { RunFinding, Verdict } from '../../checks/preflight/verdict.ts';
import { bootSettingsOf } from '../../checks/survey/boot-definitions.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import type { CliError } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import { andMore } from '../../text/first-few.ts';
import { hideSecrets, isSecretSetting } from '../../text/hide-secrets.ts';
import { applyOverrides } from '../planning/preflight.ts';
import { type AgentEvent, type Definition, type DefinitionStep, describeObject } from './agent.ts';
import { type ConfigFile, type PlacedSetting, placedSettings, secretHider } from './config-files.ts';

export interface TrialResult {
  /** Undefined if the trial was inconclusive. */
  readonly boots: boolean | undefined;
  readonly findings: readonly RunFinding[];
}

/** The output of a trial that started its broker. */
export interface TrialRecord {
  /** Undefined for the installed version. */
  readonly version: string | undefined;
  /** The node already runs the release series of `version`. */
  readonly isPatch: boolean;
  readonly events: readonly AgentEvent[];
  /** The broker's stdout and stderr. */
  readonly console: string;
  readonly steps: readonly DefinitionStep[];
  readonly environment: Readonly<Record<string, string>>;
  readonly hiddenMounts: readonly string[];
  /** What ended the trial early. `text` follows "the trial": `reached its time limit of 60 s`. */
  readonly cutOff: { readonly isTime: boolean; readonly text: string } | undefined;
  readonly seconds: number;
  /** The trial has the time limit of a run, not that of `check-config`. */
  readonly isOfRun?: boolean | undefined;
}

/** The result of a trial that says nothing about the broker. */
export function notTried(reason: string, advice?: string): TrialResult {
  const problem = `not tried: ${hideSecrets(reason)}`;
  return { boots: undefined, findings: [{ level: 'warning', problem, advice: advice && hideSecrets(advice) }] };
}

/** A failure of the trial itself says nothing about the broker, so it does not block. */
export const failedTrial = (subject: string, { message, hint }: CliError): readonly RunFinding[] =>
  notTried(`${subject} could not be checked: ${message}`, hint).findings;

/** Names the node of a trial's findings, and hides secrets in them. They advise no command. */
export const findingsOn = (node: string, findings: readonly RunFinding[], hide: Hide): readonly RunFinding[] =>
  findings.map((one) => ({ ...one, node, problem: hide(one.problem), advice: one.advice && hide(one.advice) }));

/** Converts the findings of trials to the verdicts of a run. */
export function toTrialVerdicts(findings: readonly RunFinding[], options: RunOptions): readonly Verdict[] {
  const verdicts = findings.map(
    (finding): Verdict => ({
      check: 'trial',
      ...finding,
      ...(finding.level === 'blocker' && { override: finding.override ?? 'failed-trial' }),
    }),
  );
  return applyOverrides(verdicts, options);
}

type Hide = (text: string) => string;

/** Describes the result of a trial, without secrets. A failure that the sandbox itself caused is "not tried". */
export function judgeTrial(record: TrialRecord): TrialResult {
  const files = eventsOf(record, 'file').map(([, path, content]) => ({ path, content }));
  const hide = secretHider(files, record.environment, parametersOf(record));
  const [booted] = eventsOf(record, 'booted');
  if (booted === undefined) return judgeFailure(record, files, hide);
  const broker = `RabbitMQ ${booted[1]}`;
  const faults = [...missingPlugins(record, broker), ...refusals(record, broker, hide)];
  const failures = [
    ...eventsOf(record, 'skipped').map(([, reason]) => reason),
    ...eventsOf(record, 'refused').flatMap(([, , , reason]) => (isOverload(reason) ? [reason] : [])),
  ];
  const gaps = [...new Set(failures.map((reason) => `a part of the trial failed: ${hide(reason)}`))];
  if (eventsOf(record, 'finished').length === 0) {
    if (record.cutOff) gaps.push(`the rest of the definitions, because the trial ${record.cutOff.text}`);
    else {
      const advice = explainBootFailure(record.console, files, hide);
      faults.push({ level: 'blocker', problem: `${broker} boots, but then stops`, advice });
    }
  }
  const objects = record.steps.reduce((sum, { action, groups }) => sum + (action === 'import' ? groups.length : 0), 0);
  const accepted =
    objects > 0 && gaps.length + faults.length === 0 ? ` and accepts ${counted(objects, 'definition')}` : '';
  const problem = `${broker} boots on Erlang ${booted[2]} with this configuration${accepted} (tried in ${Math.round(record.seconds)} s)`;
  const passed = faults.some(({ level }) => level === 'blocker') ? [] : [{ level: 'ok' as const, problem }];
  const outside = eventsOf(record, 'outside').map(([, feature]) => `${feature}, because the trial has no network`);
  const untried = [...outside, ...gaps].flatMap((reason) => notTried(reason).findings);
  return { boots: true, findings: [...passed, ...faults, ...untried] };
}

const parametersOf = ({ steps }: TrialRecord): readonly Definition[] =>
  steps.flatMap(({ section, groups }) => (section.endsWith('parameters') ? groups.flat() : []));

const eventsOf = <Name extends AgentEvent[0]>({ events }: TrialRecord, name: Name) =>
  events.filter((event): event is Extract<AgentEvent, readonly [Name, ...string[]]> => event[0] === name);

function judgeFailure(record: TrialRecord, files: readonly ConfigFile[], hide: Hide): TrialResult {
  const { console, cutOff, version, hiddenMounts } = record;
  const details = explainBootFailure(console, files, hide);
  const broker = version === undefined ? 'the installed RabbitMQ' : `RabbitMQ ${version}`;
  const failed: TrialResult = {
    boots: false,
    findings: [{ level: 'blocker', problem: `${broker} does not boot`, advice: details }],
  };
  if (refusesConfigText(console, files)) return failed;
  if (cutOff?.isTime === false) return notTried(`the boot did not finish, because the trial ${cutOff.text}`);
  const texts = [console, ...files.map(({ content }) => content.replace(/^\s*[#%].*/gm, ''))];
  const hidden = hiddenMounts.find((mount) => texts.some((text) => namesPath(text, mount)));
  if (hidden !== undefined) return notTried(`the trial cannot see the mount ${hidden}, and its boot failed`, details);
  const needsNetwork = /BOOT FAILED.*\b(enetunreach|ehostunreach|nxdomain|econnrefused)\b/s.test(console);
  if (needsNetwork && eventsOf(record, 'configured').length > 0) {
    return notTried(`the boot needs a service that the trial cannot reach`, details);
  }
  const option = version === undefined && !record.isOfRun ? '--timeout SECONDS' : '--state-timeout trial=SECONDS';
  // The trial has a low priority, so a busy machine can starve a good boot.
  if (cutOff && !console.includes('BOOT FAILED')) {
    return notTried(`${broker} was still booting when the trial ${cutOff.text} (to raise it: ${option})`, details);
  }
  return failed;
}

/** Whether a text has the path or one below it. Many machines automount /net or /boot, which other paths may contain. */
function namesPath(text: string, path: string): boolean {
  const parts = text.split(path);
  return parts.slice(1).some((after, at) => !/[\w.-]$/.test(parts[at] ?? '') && !/^[\w.-]/.test(after));
}

/** A broker boots without a missing plugin. That blocks an upgrade, because the plugin's clients would fail. */
const missingPlugins = (record: TrialRecord, broker: string): readonly RunFinding[] =>
  eventsOf(record, 'missing-plugin').map(([, name, file]) => ({
    level: record.version === undefined ? 'warning' : 'blocker',
    problem: `${broker} boots without the enabled plugin ${name}, which is missing or incompatible`,
    advice: `Install a build of the plugin for this version, or remove it from ${file}.`,
  }));

/** Whether the trial's broker ran out of time or resources. That is no fault of the object. */
const isOverload = (reason: string): boolean =>
  /(^|[{,])(timeout|emfile|enospc|enomem|system_limit)($|[,}])|operation timed out/.test(reason);

/**
 * Lists each refused object once, below the broker's reason. Within a release series, a refused import is a warning:
 * the cluster already runs with such leftovers of older series, and an upgrade imports nothing.
 */
function refusals(record: TrialRecord, broker: string, hide: Hide): readonly RunFinding[] {
  const listed = new Set<Definition>();
  const byHeadline = new Map<string, { isHarmless: boolean; names: string[] }>();
  for (const [, stepIndex, index, reason] of eventsOf(record, 'refused')) {
    const step = record.steps[Number(stepIndex)];
    if (step === undefined || isOverload(reason)) continue;
    // Without the object's name, equal reasons merge.
    const words = hide(reason).replace(/ for \w+ 'rabbitctl-trial-\d+' in vhost '[^']*'|\(vhost: .* key: .*\)/, '');
    const headline = `${step.action === 'import' ? 'in an import' : 'from a client'}: ${words.replace(/\s+/g, ' ').trim()}`;
    for (const object of step.groups[Number(index)]?.filter((one) => !listed.has(one)) ?? []) {
      // A warning about the import must not hide that a client is refused too.
      if (!record.isPatch || step.action === 'declare') listed.add(object);
      if (!byHeadline.has(headline))
        byHeadline.set(headline, { isHarmless: record.isPatch && step.action === 'import', names: [] });
      byHeadline.get(headline)?.names.push(describeObject(step.section, object));
    }
  }
  return [...byHeadline].map(([headline, { isHarmless, names }]) => ({
    level: isHarmless ? 'warning' : 'blocker',
    problem: `${broker} refuses ${counted(names.length, 'object')} ${headline}\n${firstObjects(names)}`,
    advice: 'Change or delete each object, and update the applications that declare it.',
    objects: names.map((name) => ({ kind: 'definition', name })),
  }));
}

function firstObjects(names: readonly string[]): string {
  const shown = [...names.slice(0, 20), ...andMore(names.length - 20, '', ' (-o json lists all)')];
  return shown.map((name) => `  ${name}`).join('\n');
}

/**
 * Explains a failed boot: one line for each setting at fault, with its place and the remedy, and then the broker's own
 * lines.
 */
function explainBootFailure(console: string, files: readonly ConfigFile[], hide: Hide): string | undefined {
  const refused = refusedImport(hide(console), bootSettingsOf(placedSettings(files)).paths);
  if (refused !== undefined) return `The reason: ${refused}.`;
  const lines = brokerLines(console);
  const text = lines.join('\n');
  const faults = [
    ...syntaxFaults(text, files),
    ...placedSettings(files).flatMap((setting) => {
      const remedy = remedyFor(setting, text);
      return remedy === undefined ? [] : [`${setting.place}: ${setting.name} ${hide(remedy)}`];
    }),
  ];
  const crash = crashReasons(hide(console)).findLast(({ kind }) => kind === 'boot');
  const reason = faults.length === 0 ? (reasonInLog(text) ?? crash?.text) : undefined;
  const quoted = [...new Set(hide(text).replace(aftermath, '$1').split('\n'))]
    .slice(0, 20)
    .map((line) => `  ${line.slice(0, 300)}`);
  const explanation = [
    ...faults,
    ...(reason === undefined ? [] : [`Likely cause: ${reason}.`]),
    ...(lines.length === 0 ? [] : ['The broker says:', ...quoted]),
  ];
  return explanation.join('\n') || undefined;
}

/** Whether the broker refuses a file's syntax, a key or a value's type. No missing mount, network or memory explains that. */
function refusesConfigText(console: string, files: readonly ConfigFile[]): boolean {
  const text = brokerLines(console).join('\n');
  return syntaxFaults(text, files).length > 0 || /You've tried to set |Error transforming datatype for: /.test(text);
}

/** Drops the banner, stack traces and routine messages. Without times and pids, equal failures of several nodes merge. */
function brokerLines(console: string): readonly string[] {
  const lines = stripVTControlCharacters(console)
    .split('\n')
    .filter((line) => !/\[(debug|info|notice|warning)\]/.test(line));
  const firstError = lines.findIndex((line) => /\[error\]|BOOT FAILED/.test(line));
  return lines
    .slice(Math.max(0, firstError))
    .map((line) =>
      line
        .replace(/^[\d :.+TZ-]*\[\w+\]( <[\d.]+>)?/, '')
        .trim()
        .replace(/^- /, ''),
    )
    .filter((line) => !/^=*$|^\S+:\S+\/\d+(, line \d+)?$/.test(line));
}

/** The reports of Erlang's supervisors, which follow the broker's own explanation. */
const aftermath = /(BOOT FAILED.*?)\n(?:supervisor:|crasher:|BOOT FAILED: ).*/s;

function syntaxFaults(text: string, files: readonly ConfigFile[]): readonly string[] {
  const [, path, confLine] = /Syntax error in (\S+) after line (\d+)/.exec(text) ?? [];
  if (path !== undefined) return [`${path}:${confLine}: the syntax is wrong here or just below. Write KEY = VALUE.`];
  const terms = files.find((file) => file.path.endsWith('.config') && text.includes(file.path));
  const line = /\.config"?: (\d+):|\{(\d+),\s*erl_(?:parse|scan)/.exec(text);
  if (terms === undefined || line === null) return [];
  return [`${terms.path}:${line[1] ?? line[2]}: the syntax is wrong. Write one Erlang list that ends with a period.`];
}

/** Returns the rest of a sentence about a setting, if the broker's error names it. */
function remedyFor({ name, value }: PlacedSetting, text: string): string | undefined {
  const after = (words: string) => `\n${text}\n`.split(words)[1];
  const unknown = after(`You've tried to set ${name},`);
  if (unknown !== undefined) {
    const similar = /^.*\nDid you mean.*\n((?:[\w.$]+\n)+)/.exec(unknown)?.[1]?.trim().replaceAll('\n', ', ');
    return `is unknown to this version. Remove the line${similar ? `, or write one of: ${similar}` : ''}.`;
  }
  const mistyped = after(`Error transforming datatype for: ${name}\n`)?.split('\n')[0];
  if (mistyped !== undefined) {
    const values = /acceptable values are:? (.*)/.exec(mistyped)?.[1];
    return values
      ? `has a value that this version refuses. Write one of: ${values}`
      : `needs another value: ${mistyped}`;
  }
  const invalid = after(`\n${name} invalid, `)?.split('\n')[0];
  if (invalid !== undefined) {
    return /PEM/i.test(invalid)
      ? 'names no readable PEM file. Convert the file to PEM, or correct its path or permissions.'
      : `needs another value: ${invalid}`;
  }
  if (text.includes('MaxSizeAuth =< MaxMsgSize') && /(max_message_size|max_packet_size_authenticated)$/.test(name)) {
    return 'lets MQTT packets exceed the message size. Set mqtt.max_packet_size_authenticated to at most max_message_size.';
  }
  if (/decrypt|passphrase/.test(text) && isSecretSetting(name) && value.includes(':')) {
    return 'has a colon, so the broker tries to decrypt it. Choose a value without a colon, or configure the passphrase.';
  }
  const port = /listen|\.port$/.test(name) ? /\d+$/.exec(value)?.[0] : undefined;
  if (port !== undefined && /eaddr|could_not_start_listener/.test(text) && new RegExp(`\\b${port}\\b`).test(text)) {
    return 'names a listener that cannot be opened. Write an address of this machine and a free port.';
  }
  const isNamed = /[._]/.test(name) && text.split(/[^\w.]+/).includes(name);
  return isNamed && !text.includes('Did you mean')
    ? "is named in the broker's error. Correct or remove it."
    : undefined;
}

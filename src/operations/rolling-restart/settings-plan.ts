import { posix } from 'node:path';
import { joinNames } from '../../checks/finding.js';
import { type RunFinding, uncheckedBlocker } from '../../checks/preflight/verdict.js';
import type { MemberSurvey } from '../../checks/survey/survey.js';
import { CheckFailed, CliError } from '../../errors.js';
import type { NodePlan, SettingChange } from '../../runs/records/plan.js';
import { parseSections } from '../../runs/trial/broker-setup.js';
import type { ConfigFile } from '../../runs/trial/config-files.js';
import { script } from '../../ssh/script.js';
import { runAsOwner } from '../../ssh/sudo.js';
import { loadedFiles } from './restart-reasons.js';
import { overriddenSettings, settingChanges } from './settings-difference.js';

/** What the file of `--put` would change on one node. It holds no secret. */
export interface SettingsPlan {
  /** Undefined if a blocker says why the file has no place. */
  readonly file?: NonNullable<NodePlan['settings']>;
  readonly isSame: boolean;
  /** A headline and the difference. */
  readonly lines: readonly string[];
  readonly findings: readonly RunFinding[];
}

/** Where a broker looks for its settings, and what is there. */
export interface SettingsOnNode {
  /** RABBITMQ_CONFIG_FILE, with or without its extension. */
  readonly main: string;
  /** The pattern of RABBITMQ_CONFIG_FILES. */
  readonly more: string;
  readonly advanced: string;
  /** Contents by path. They may hold secrets. */
  readonly files: ReadonlyMap<string, string>;
  readonly links: readonly string[];
}

/** Compares a file called `name` with a node's settings. Changes nothing. */
export async function planSettings(surveyed: MemberSurvey, name: string, content: string): Promise<SettingsPlan> {
  try {
    const plan = compareSettings(await readSettings(surveyed), name, content);
    const others = surveyed.probe?.others ?? [];
    const shared: RunFinding = {
      level: 'warning',
      message: `the same machine also runs ${joinNames(others)}, which may read the file at its next start`,
    };
    const findings = [...plan.findings, ...(others.length > 0 ? [shared] : [])];
    return { ...plan, findings: findings.map((finding) => ({ ...finding, node: surveyed.name })) };
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return { isSame: false, lines: [], findings: [{ ...uncheckedBlocker(error), node: surveyed.name }] };
  }
}

async function readSettings(surveyed: MemberSurvey): Promise<SettingsOnNode> {
  const { member, name } = surveyed;
  const argv = ['sh', '-c', settingsScript, 'rabbitctl', name, ...loadedFiles(surveyed)];
  const { code, stdout, stderr } = await runAsOwner(member.node.host, argv, { deadline: 60_000 });
  if (code !== 0) throw new CheckFailed(`the settings of ${name} cannot be read`, { node: name, hint: stderr.trim() });
  const sections = parseSections(stdout);
  const entriesOf = (kind: string) =>
    [...sections].flatMap(([key, content]) =>
      key.startsWith(kind) ? [[Buffer.from(key.slice(kind.length), 'base64').toString(), content] as const] : [],
    );
  const [main = '', more = '', advanced = ''] = ['main', 'more', 'advanced'].map((key) => sections.get(key));
  return { main, more, advanced, files: new Map(entriesOf('file:')), links: entriesOf('link:').map(([path]) => path) };
}

/** The part of `planSettings` that needs no machine. */
export function compareSettings(node: SettingsOnNode, name: string, content: string): SettingsPlan {
  const path = placeOf(node, name);
  const obstacle = obstacleTo(node, name, path);
  if (obstacle !== undefined) return { isSame: false, lines: [], findings: [{ level: 'blocker', message: obstacle }] };
  const before = node.files.get(path);
  const isSame = before === content;
  const changes = settingChanges(name === 'advanced.config', before ?? '', content);
  const overridden = overriddenSettings(...inReadingOrder({ ...node, files: new Map(node.files).set(path, content) }));
  const state = before === undefined ? 'is new' : isSame ? 'is already in place' : 'is replaced';
  const lines = [
    `${path} ${state}${changes.length === 0 && !isSame ? '; rabbitctl sees no changed setting in it' : ''}`,
    ...changes.map(changeText),
    ...overridden.filter(({ by }) => by === path).map((one) => `it overrides ${one.name} in ${one.path}`),
  ];
  const findings = overridden
    .filter((one) => one.path === path)
    .map(({ name, by, key }): RunFinding => {
      const how = key === undefined ? 'sets it too, and is read later' : `replaces all of ${key}`;
      return { level: 'warning', message: `${name} in the new file has no effect: ${by} ${how}` };
    });
  return { file: { path, changes }, isSame, lines, findings };
}

function changeText({ name, from, to }: SettingChange): string {
  if (from === undefined) return `+ ${name} = ${to}`;
  return to === undefined ? `- ${name} = ${from}` : `~ ${name} = ${from} → ${to}`;
}

/** As in rabbit_prelaunch_conf, a file in the old format hides one in the new format. */
function mainFile({ main, files }: SettingsOnNode): string {
  const existing = [main, `${main}.config`, `${main}.conf`].find((path) => files.has(path));
  return existing ?? (main.endsWith('.conf') ? main : `${main}.conf`);
}

function hasOldFormat(node: SettingsOnNode): boolean {
  const path = mainFile(node);
  return path.endsWith('.config') || /^(\s|%.*\n)*\[/.test(node.files.get(path) ?? '');
}

function placeOf(node: SettingsOnNode, name: string): string {
  if (name === 'rabbitmq.conf') return mainFile(node);
  return name === 'advanced.config' ? node.advanced : posix.join(posix.dirname(node.more), name);
}

function obstacleTo(node: SettingsOnNode, name: string, path: string): string | undefined {
  const { main, more, advanced, files, links } = node;
  const unresolved = [main, more, advanced].find((one) => !/^\/[^$`]*$/.test(one));
  if (unresolved !== undefined) return `rabbitctl cannot resolve the path ${unresolved}. Write it as an absolute path`;
  const known = [main, `${main}.config`, `${main}.conf`, advanced];
  const unknown = [...files.keys()].find((one) => !known.includes(one) && !isInDirectory(node, one));
  if (unknown !== undefined) {
    return `the broker has read ${unknown}, which neither its unit nor rabbitmq-env.conf names. Name the paths of its settings there`;
  }
  if (name === 'rabbitmq.conf' || name === 'advanced.config') {
    if (hasOldFormat(node)) {
      return `${mainFile(node)} has the old format, so the broker would ignore ${name}. Convert that file, or choose a name for conf.d`;
    }
  } else if (!/^[^*?[{]*\/\*(\.conf)?$/.test(more)) {
    return `RABBITMQ_CONFIG_FILES is ${more}, so the broker may not read ${name}. Let it name a directory, or DIRECTORY/*.conf`;
  }
  return links.includes(path) ? `${path} is a symlink. Change its target, or replace it with a file` : undefined;
}

const isInDirectory = ({ more }: SettingsOnNode, path: string): boolean => posix.dirname(path) === posix.dirname(more);

/** The main file, then conf.d in the order of the names as text, and last the file of Erlang terms. */
function inReadingOrder(node: SettingsOnNode): readonly [readonly ConfigFile[], ConfigFile | undefined] {
  const { files, main, advanced } = node;
  const fileAt = (path: string) => (files.has(path) ? [{ path, content: files.get(path) ?? '' }] : []);
  const fixed = [main, `${main}.config`, `${main}.conf`, advanced];
  const more = [...files.keys()].filter((path) => !fixed.includes(path)).toSorted();
  const [first, terms] = hasOldFormat(node) ? [[], mainFile(node)] : [[mainFile(node)], advanced];
  return [[...first, ...more].flatMap(fileAt), fileAt(terms)[0]];
}

export const settingsScript = script('operations/rolling-restart/scripts/read-settings.sh');

import { joinNames } from '../../checks/finding.ts';
import { type RunFinding, uncheckedBlocker } from '../../checks/preflight/verdict.ts';
import {
  hasOldFormat,
  isInDirectory,
  mainFile,
  nextBootFiles,
  placeOf,
  readSettingsOnNode,
  type SettingsOnNode,
  withFile,
} from '../../checks/survey/next-boot.ts';
import type { MemberSurvey } from '../../checks/survey/survey.ts';
import { CliError } from '../../errors.ts';
import type { NodePlan, SettingChange } from '../../runs/records/plan.ts';
import { loadedFiles } from './restart-reasons.ts';
import { overriddenSettings, settingChanges } from './settings-difference.ts';

/** What the file of `--put` would change on one node. It holds no secret. */
export interface SettingsPlan {
  /** Undefined if a blocker says why the file has no place. */
  readonly file?: NonNullable<NodePlan['settings']>;
  readonly isSame: boolean;
  /** A headline and the difference. */
  readonly lines: readonly string[];
  readonly findings: readonly RunFinding[];
}

/** Compares a file called `name` with a node's settings. Changes nothing. */
export async function planSettings(surveyed: MemberSurvey, name: string, content: string): Promise<SettingsPlan> {
  try {
    const plan = compareSettings(await readSettingsOnNode(surveyed.member, loadedFiles(surveyed)), name, content);
    const others = surveyed.probe?.others ?? [];
    const shared: RunFinding = {
      level: 'warning',
      problem: `the same machine also runs ${joinNames(others)}, which may read the file at its next start`,
    };
    const findings = [...plan.findings, ...(others.length > 0 ? [shared] : [])];
    return { ...plan, findings: findings.map((finding) => ({ ...finding, node: surveyed.name })) };
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return { isSame: false, lines: [], findings: [{ ...uncheckedBlocker(error), node: surveyed.name }] };
  }
}

/** The part of `planSettings` that needs no machine. */
export function compareSettings(node: SettingsOnNode, name: string, content: string): SettingsPlan {
  const path = placeOf(node, name);
  const obstacle = obstacleTo(node, name, path);
  if (obstacle !== undefined) return { isSame: false, lines: [], findings: [obstacle] };
  const before = node.files.get(path);
  const isSame = before === content;
  const changes = settingChanges(name === 'advanced.config', before ?? '', content);
  const after = nextBootFiles(withFile(node, name, content));
  const overridden = overriddenSettings(
    after.filter(({ format }) => format === 'rabbitmq.conf'),
    after.find(({ format }) => format === 'advanced.config'),
  );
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
      return { level: 'warning', problem: `${name} in the new file has no effect: ${by} ${how}` };
    });
  return { file: { path, changes }, isSame, lines, findings };
}

function changeText({ name, from, to }: SettingChange): string {
  if (from === undefined) return `+ ${name} = ${to}`;
  return to === undefined ? `- ${name} = ${from}` : `~ ${name} = ${from} → ${to}`;
}

function obstacleTo(node: SettingsOnNode, name: string, path: string): RunFinding | undefined {
  const blocker = (problem: string, advice: string): RunFinding => ({
    level: 'blocker',
    problem,
    separator: '. ',
    advice,
  });
  const { main, more, advanced, files, links } = node;
  const unresolved = [main, more, advanced].find((one) => !/^\/[^$`]*$/.test(one));
  if (unresolved !== undefined)
    return blocker(`rabbitctl cannot resolve the path ${unresolved}`, 'Write it as an absolute path');
  const known = [main, `${main}.config`, `${main}.conf`, advanced];
  const unknown = [...files.keys()].find((one) => !known.includes(one) && !isInDirectory(node, one));
  if (unknown !== undefined) {
    return blocker(
      `the broker has read ${unknown}, which neither its unit nor rabbitmq-env.conf names`,
      'Set RABBITMQ_CONFIG_FILE and the other paths of its settings in one of the two',
    );
  }
  if (name === 'rabbitmq.conf' || name === 'advanced.config') {
    if (hasOldFormat(node)) {
      return blocker(
        `${mainFile(node)} has the old format, so the broker would ignore ${name}`,
        'Convert that file, or choose a name for conf.d',
      );
    }
  } else if (!/^[^*?[{]*\/\*(\.conf)?$/.test(more)) {
    return blocker(
      `RABBITMQ_CONFIG_FILES is ${more}, so the broker may not read ${name}`,
      'Set that variable to a directory, or to DIRECTORY/*.conf',
    );
  }
  return links.includes(path)
    ? blocker(`${path} is a symlink`, 'Edit the target of the link yourself, or replace the link with a file')
    : undefined;
}

import type { RunFinding } from '../../checks/preflight/verdict.ts';
import type { QueryableMember } from '../../cluster/stored-runs/member.ts';
import {
  environmentFile,
  type FileAction,
  type FileEntry,
  type Files,
  isMainFile,
  pluginsFile,
  reachableFrom,
  readFiles,
} from './files.ts';
import type { InstallTarget } from './machine.ts';
import {
  type AdaptedText,
  adaptPath,
  adaptText,
  effectiveLines,
  isNodeSpecific,
  type Reference,
  withNodeName,
} from './settings-text.ts';

/** A machine and its configuration. */
export interface Configured {
  readonly machine: InstallTarget;
  readonly files: Files;
}

/** How a machine gets its configuration. Only `actions` has file content, and is never stored. */
export interface Configuration {
  readonly actions: FileAction[];
  readonly findings: RunFinding[];
  /** One line per path, for the plan. */
  readonly lines: string[];
  /** The machine's files afterwards. */
  readonly files: Files;
}

/** Plans a node's configuration from that of the members. Changes nothing. Throws like `readFiles`. */
export async function readConfiguration(
  node: QueryableMember,
  machine: InstallTarget,
  members: readonly Configured[],
): Promise<Configuration> {
  const { files } = planConfiguration({ machine, files: new Map() }, members);
  const paths = reachableFrom(files).map(({ path }) => path);
  return planConfiguration({ machine, files: await readFiles(node, 'root', paths) }, members);
}

/** Takes the first member's files as the template. A file that the joining machine already has always wins. */
export function planConfiguration({ machine, files }: Configured, members: readonly Configured[]): Configuration {
  const [template = defaultFiles(), ...others] = members.map((member) => adaptFiles(member, machine, members));
  const environment = template.get(environmentFile) ?? textFile('');
  template.set(environmentFile, { ...environment, content: withNodeName(environment.content, machine) });
  // The package brings a rabbitmq-env.conf that has only comments.
  const hasEffect = ([path, { kind, content }]: readonly [string, FileEntry]) =>
    path !== environmentFile || kind !== 'file' || effectiveLines(content).length > 0;
  const own = new Map([...files].filter(hasEffect));
  const result: Configuration = {
    actions: [],
    findings: [],
    lines: [],
    files: new Map([...template, ...own].filter(hasEffect)),
  };
  const report: Report = (level, problem, advice, separator = ': ') =>
    result.findings.push({ node: machine.node, level, problem, separator, advice });
  for (const reference of reachableFrom(result.files)) {
    const { path, role } = reference;
    const [present, source] = [own.get(path), template.get(path)];
    if (role === 'variable') {
      report(
        'warning',
        `${path} has a variable or wildcard and is not copied`,
        'if the broker needs it, put it on the machine',
      );
    } else if (role === 'data' && present !== undefined && present.kind !== 'empty-directory') {
      report(
        'blocker',
        `its data directory ${path} is not empty, and --install never overwrites data`,
        'move the data away',
      );
    } else if (role === 'data' || role === 'output') {
      result.actions.push({ action: 'directory', path });
      result.lines.push(`${path}: directory for the user rabbitmq`);
    } else if (present !== undefined) {
      // The broker gets no access that it lacks on the member.
      const isForBroker = source === undefined ? !isNamedIn(template, path) : source.kind !== 'unreadable';
      if (isForBroker) result.actions.push({ action: 'keep', path });
      const differs = members.length > 0 && role !== 'identity' && source?.content !== present.content;
      result.lines.push(`${path}: already there and kept${differs ? ', although the members differ' : ''}`);
    } else if (role === 'identity' || (source !== undefined && source.kind !== 'file')) {
      const what = role === 'identity' ? "a node's own certificate or private key" : notCopied[source?.kind ?? 'key'];
      report('blocker', `${path} is missing, and rabbitctl does not copy ${what}`, 'put it on the machine');
    } else if (source !== undefined) {
      result.actions.push({ action: 'write', path, file: source });
      result.lines.push(`${path}: ${describeCopy(path, source)}`);
      checkCopy(reference, source, others, report);
    }
  }
  const extra = others.flatMap((other) => [...other].filter(hasEffect).map(([path]) => path));
  for (const path of new Set(extra.filter((each) => isMainFile(each) && !result.files.has(each)))) {
    report('warning', `${path} exists only on some members, and is not copied`);
  }
  const kept = own.get(environmentFile)?.content;
  if (kept !== undefined && withNodeName(kept, machine) !== kept) {
    report(
      'blocker',
      `its ${environmentFile} does not set the node's name`,
      `set NODENAME=${machine.node} there, and USE_LONGNAME=true for a long name`,
    );
  }
  for (const { path, text } of settingsIn(result.files)) {
    if (!/(MNESIA|QUORUM|STREAM)_(BASE|DIR)=[^#\n]*[$`]/.test(text)) continue;
    report(
      'blocker',
      `a data directory in ${path} has a variable, so rabbitctl cannot check that it is empty`,
      'put that file on the machine, with the full path',
    );
  }
  if (admitsRemoteGuest(result.files)) {
    report(
      'warning',
      `its loopback_users setting lets anyone log in as the administrator guest, password guest, ${members.length > 0 ? 'until the node has joined' : 'until that user is changed'}`,
      'set default_pass, or keep its client and management ports closed until then',
    );
  }
  return result;
}

const settingsIn = (files: Files) =>
  reachableFrom(files)
    .filter(({ role }) => role === 'settings')
    .map(({ path }) => ({ path, text: effectiveLines(files.get(path)?.content ?? '').join('\n') }));

/** True if a node without data may accept guest/guest from the network, even if the cluster has deleted that user. */
export function admitsRemoteGuest(files: Files): boolean {
  const has = (pattern: RegExp) => settingsIn(files).some(({ text }) => pattern.test(text));
  return (
    has(/loopback_users(=none|\.guest=false|,?\s*\[\s*\])/) &&
    !has(/(^|\{)default_(user|pass)[=,](?!\s*(<<)?["']?guest(["'#]|$))/m)
  );
}

type Report = (level: RunFinding['level'], problem: string, advice?: string, separator?: string) => void;

interface AdaptedFile extends FileEntry {
  readonly from?: string;
  readonly adapted?: AdaptedText;
}

const textFile = (content: string): AdaptedFile => ({ kind: 'file', mode: '644', content });

const defaultFiles = () => new Map([[pluginsFile, textFile('[rabbitmq_management].\n')]]);

const isNamedIn = (files: Files, path: string): boolean => reachableFrom(files).some((named) => named.path === path);

const notCopied: Readonly<Record<string, string>> = {
  key: 'a private key',
  large: 'a file of more than 8 MiB',
  unreadable: 'a file that the user rabbitmq cannot read',
  directory: 'a directory',
  'empty-directory': 'a directory',
};

/** Returns a member's files as the joining machine needs them. */
function adaptFiles(member: Configured, to: InstallTarget, members: readonly Configured[]): Map<string, AdaptedFile> {
  const { machine, files } = member;
  const others = members.filter((other) => other !== member);
  const result = new Map<string, AdaptedFile>();
  for (const { path, role } of reachableFrom(files)) {
    const file = files.get(path);
    if (file === undefined) continue;
    const peers = others.flatMap((other) => other.files.get(path)?.content ?? []);
    const adapted = role === 'settings' && path !== pluginsFile && adaptText(file.content, machine, to, peers);
    const copy = { ...file, from: machine.node, ...(adapted && { adapted, content: adapted.text }) };
    // A setting may name either path: only lines that are specific to the member change.
    if (!isMainFile(path) && !result.has(path)) result.set(path, copy);
    result.set(adaptPath(path, machine, to), copy);
  }
  return result;
}

function describeCopy(path: string, { from, adapted, content }: AdaptedFile): string {
  const origin = from === undefined ? 'new' : `from ${from}`;
  if (path === pluginsFile) return `${origin}, with ${pluginsIn(content).join(', ') || 'no plugins'}`;
  return adapted?.changed.length
    ? `${origin}, with its own name or address in line ${adapted.changed.join(', ')}`
    : origin;
}

const pluginsIn = (content: string): readonly string[] => effectiveLines(content).join('').match(/\w+/g) ?? [];

/** Reports what may be wrong on the joining machine, although it is right on the member. */
function checkCopy({ path, role }: Reference, file: AdaptedFile, others: readonly Files[], report: Report): void {
  const { from, adapted, content } = file;
  const remedy = `put its own ${path} on the machine`;
  for (const line of adapted?.unmatched ?? []) {
    report(
      'blocker',
      `${path}:${line} has an address of ${from}, and no single address of this node matches it`,
      remedy,
    );
  }
  for (const line of adapted?.doubtful ?? []) {
    report(
      'warning',
      `${path}:${line} is copied unchanged, but may apply only to ${from}`,
      `If it does, ${remedy}`,
      '. ',
    );
  }
  const partsOf = (text: string) =>
    new Set(path === pluginsFile ? pluginsIn(text) : role === 'settings' ? effectiveLines(text) : [text]);
  const versions = [content, ...others.map((other) => other.get(path)?.content ?? '')].map(partsOf);
  const differing = versions
    .flatMap((parts) => [...parts])
    .filter(
      (part) =>
        !versions.every((parts) => parts.has(part)) &&
        !(path === environmentFile && /NODENAME=|USE_LONGNAME=/.test(part)),
    );
  if (role === 'settings' && differing.some(isNodeSpecific)) {
    report(
      'blocker',
      `the members have different listeners or names in ${path}, and the values for this node are unknown`,
      remedy,
    );
  } else if (differing.length > 0) {
    report(
      'warning',
      `the members differ in ${path}, and the node gets the file of ${from}`,
      `For other content, ${remedy}`,
      '. ',
    );
  }
}

import { randomUUID } from 'node:crypto';
import { stripVTControlCharacters } from 'node:util';
import { printJson } from '../api/json.ts';
import { path } from '../api/management-api.ts';
import { asRecord } from '../api/shapes.ts';
import { askNodeToolOrThrow } from '../checks/facts/node-queries.ts';
import type { Node } from '../cluster/cluster.ts';
import { CheckFailed, CliError, Interrupted } from '../errors.ts';
import { readContainerLog, readPreviousLog } from '../machines/containers/container-log.ts';
import { readContainerState } from '../machines/containers/container-state.ts';
import { type Container, containerText } from '../ssh/container.ts';
import { script } from '../ssh/script.ts';
import { runAsOwner } from '../ssh/sudo.ts';
import { hideInErlangConfig, hideInSettings } from '../text/hide-secrets.ts';
import { hideInEnvFile } from './env-file.ts';

/** The most bytes of one node's log, and of any other file from its machine. */
export const sizeLimits = { log: 10 * 2 ** 20, file: 2 ** 20 } as const;

export interface BundleFile {
  readonly path: string;
  /** Configuration has lost its secrets already. A log or a report may quote the secrets of any node. */
  readonly text: string;
  readonly isLog?: true;
  readonly isShortened?: boolean;
}

export interface Missing {
  readonly node?: string;
  readonly item: string;
  readonly reason: string;
}

/** A part of the bundle. */
export interface Collected {
  readonly files?: readonly BundleFile[];
  readonly missing?: readonly Missing[];
  /** Values that must not appear in any file. */
  readonly secrets?: readonly string[];
}

/** Runs `work`, and turns a CliError into a missing item. */
export async function orMissing(what: Omit<Missing, 'reason'>, work: () => Promise<Collected>): Promise<Collected> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    return { missing: [{ ...what, reason: error.message }] };
  }
}

/** Collects one node's status, versions, configuration and log. `since` is in ms. Throws no CliError. */
export async function collectNode(node: Node, since: number, apiOnly: boolean): Promise<readonly Collected[]> {
  const folder = `nodes/${safeName(node.name)}`;
  let reportedFiles: readonly string[] = [];
  const status = await orMissing({ node: node.name, item: 'status' }, async () => {
    const answer = await readStatus(node, apiOnly);
    reportedFiles = [answer.log_files, answer.config_files].flat().filter((file) => typeof file === 'string');
    return { files: [{ path: `${folder}/status.json`, text: `${printJson(answer)}\n` }] };
  });
  const { container } = node.host;
  const item = container ? 'versions and configuration' : 'versions, configuration and log';
  const machine = await orMissing({ node: node.name, item }, () => readMachine(node, folder, since, reportedFiles));
  if (container === undefined || apiOnly) return [status, machine];
  const hasLogFile = reportedFiles.some((file) => file.endsWith('.log'));
  const missing = (machine.missing ?? []).filter((one) => hasLogFile || !one.item.endsWith('.log'));
  return [status, { ...machine, missing }, ...(await readContainer(node.name, container, folder, since))];
}

/** Collects a container's state and what it has printed, also if it does not run. */
async function readContainer(node: string, container: Container, folder: string, since: number) {
  let source = container;
  const state = await orMissing({ node, item: 'state of the container' }, async () => {
    const { text, init, environment = [] } = await readContainerState(container);
    if (init !== undefined) source = { ...container, inPod: init };
    const file: BundleFile = {
      path: `${folder}/container.txt`,
      text: `${containerText(container)} ${text}\n`,
      isLog: true,
    };
    return { files: [file], secrets: hideInSettings(environment.join('\n')).secrets };
  });
  const logs = await orMissing({ node, item: 'log of the container' }, async () => {
    const window = { lines: 200_000, bytes: sizeLimits.log, since: Math.ceil(since / 1000) };
    const [current, previous] = await Promise.all([readContainerLog(source, window), readPreviousLog(source, window)]);
    const files: BundleFile[] = [{ path: `${folder}/console.txt`, ...current, isLog: true }];
    if (previous?.text && previous.text !== current.text)
      files.push({ path: `${folder}/console-previous.txt`, ...previous, isLog: true });
    return { files };
  });
  return [state, logs];
}

/** A node that boots or has lost its users still answers its node tool. */
async function readStatus(node: Node, apiOnly: boolean): Promise<Readonly<Record<string, unknown>>> {
  try {
    return asRecord(await node.api.request('GET', path`nodes/${node.name}`, { query: { memory: true } }));
  } catch (error) {
    if (apiOnly || !(error instanceof CliError) || error instanceof Interrupted) throw error;
    return (await askNodeToolOrThrow({ name: node.name, node }, 'rabbitmqctl', 'status')).json;
  }
}

const machineScript = script('support/scripts/machine-files.sh');

async function readMachine(
  { name, host }: Node,
  folder: string,
  since: number,
  reported: readonly string[],
): Promise<Collected> {
  const mark = randomUUID();
  const numbers = [Math.ceil(since / 1000), sizeLimits.log, sizeLimits.file].map(String);
  const argv = ['sh', '-c', machineScript, 'rabbitctl', name, mark, ...numbers, ...reported];
  const { stdout, stderr } = await runAsOwner(host, argv, { deadline: 300_000 });
  if (!stdout.includes(`\n${mark} end`)) throw new CheckFailed(`its machine gave no complete answer: ${stderr.trim()}`);
  const parts = stdout
    .split(`\n${mark} `)
    .slice(1)
    .map((part) => {
      const [, kind = '', file = '', text = ''] = /^(\w+) ?([^\n]*)\n?(.*)$/s.exec(part) ?? [];
      return readPart({ node: name, folder, kind, file, text });
    });
  return {
    files: parts.flatMap(({ files = [] }) => files),
    missing: parts.flatMap(({ missing = [] }) => missing),
    secrets: parts.flatMap(({ secrets = [] }) => secrets),
  };
}

function readPart({
  node,
  folder,
  kind,
  file,
  text,
}: Readonly<Record<'node' | 'folder' | 'kind' | 'file' | 'text', string>>): Collected {
  switch (kind) {
    case 'versions':
    case 'service':
      return { files: [{ path: `${folder}/${kind}.txt`, text }] };
    case 'cookie':
      return { secrets: [text.trim()] };
    case 'environment':
      return { secrets: hideInSettings(text).secrets };
    case 'variables':
    case 'config': {
      if (Buffer.byteLength(text) > sizeLimits.file)
        return { missing: [{ node, item: file, reason: 'it is larger than 1 MiB' }] };
      const hideInConfig = file.endsWith('.conf') ? hideInSettings : hideInErlangConfig;
      const { secrets, text: shown } = kind === 'variables' ? hideInEnvFile(text) : hideInConfig(text);
      return { secrets, files: [{ path: `${folder}/config${file.split('/').map(safeName).join('/')}`, text: shown }] };
    }
    case 'journal':
    case 'log': {
      const isShortened = Buffer.byteLength(text) > (kind === 'log' ? sizeLimits.log : sizeLimits.file);
      // The cut may have left the second half of a secret in the first line.
      const lines = stripVTControlCharacters(isShortened ? text.replace(/^[^\n]*\n?/, '') : text);
      return { files: [{ path: `${folder}/${kind}.txt`, text: lines, isLog: true, isShortened }] };
    }
    case 'unreadable':
      return { missing: [{ node, item: file, reason: 'it does not exist, or the user of the broker cannot read it' }] };
    default:
      return {};
  }
}

/** Names come from the nodes, and must not lead out of the folder that the archive is unpacked in. */
const safeName = (name: string): string => name.replace(/[^\w@.-]|^\.+$/g, '_');

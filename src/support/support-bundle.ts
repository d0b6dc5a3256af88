import { open, rm } from 'node:fs/promises';
import type { Cluster } from '../cluster/cluster.js';
import type { Settings } from '../config/settings.js';
import { doctorJson, everyNode, examine, treeText } from '../doctor/run-doctor.js';
import { CliError } from '../errors.js';
import { writingFile } from '../file-error.js';
import { counted, folded } from '../format/prose.js';
import type { Result } from '../format/result.js';
import { visibleJson, visibleLines } from '../format/visible.js';
import { reportJson } from '../health/report.js';
import { reportText } from '../health/report-text.js';
import { configuredOptions } from '../health/run-health.js';
import { takeHealth } from '../health/take-health.js';
import { hideInJson, hideInLog, hideKnown, hideSecrets } from '../hide-secrets.js';
import { type BundleFile, type Collected, collectNode, type Missing, orMissing, sizeLimits } from './node-files.js';
import { packArchive } from './tar.js';

/** The part of the command context that `support-bundle` uses. */
export interface BundleContext {
  readonly cluster: Cluster;
  readonly settings: Settings;
  readonly args: { readonly file: string };
  /** In ms. */
  readonly flags: { readonly since: number };
  readonly outputFormat: 'text' | 'json' | 'erlang';
  readonly signal: AbortSignal;
}

/** Writes the archive, and prints what it lacks. `client` is rabbitctl's version. Its task throws FileError if the file exists. */
export function runSupportBundle(context: BundleContext, client: string): Result {
  const { args, outputFormat } = context;
  return {
    kind: 'passed',
    verbatim: true,
    writesFiles: true,
    start: async (sink) => {
      // Fail before the nodes are asked, and never replace a file.
      await writingFile(args.file, async () => (await open(args.file, 'wx', 0o600)).close());
      await rm(args.file);
      const { archive, manifest } = await buildBundle(context, client);
      context.signal.throwIfAborted();
      await writingFile(args.file, async () => {
        const handle = await open(args.file, 'wx', 0o600);
        await handle.writeFile(archive).finally(() => handle.close());
      });
      const { files, shortened, missing } = manifest;
      const summary = { version: 1, file: args.file, bytes: archive.length, files, shortened, missing };
      const text =
        outputFormat === 'json'
          ? visibleJson(JSON.stringify(summary, null, 2))
          : visibleLines(folded(summaryText(summary)));
      await sink('stdout', Buffer.from(`${text}\n`));
      return 0;
    },
  };
}

async function buildBundle({ cluster, settings, flags }: BundleContext, client: string) {
  const created = new Date();
  const nodes = await everyNode(cluster);
  const parts = await Promise.all([
    orMissing({ item: 'health' }, async () => {
      const report = await takeHealth(cluster, configuredOptions(settings));
      return reportFiles('health', folded(reportText(report, false)), reportJson(report));
    }),
    orMissing({ item: 'doctor' }, async () => {
      const examined = await examine(cluster, settings, []);
      return reportFiles('doctor', treeText(examined, false), doctorJson(examined));
    }),
    ...nodes.map((node) => collectNode(node, flags.since, settings.apiOnly.value)),
  ]).then((found) => found.flat());
  const passwords = await Promise.all(nodes.map(({ login }) => login?.password().catch(noPassword)));
  // A shorter value, such as `1` or `no`, would hide ordinary words.
  const secrets = [...new Set([...passwords, ...parts.flatMap((part) => part.secrets ?? [])])].filter(
    (secret): secret is string => secret !== undefined && secret.length >= 4,
  );
  const hide = (text: string) => hideSecrets(hideKnown(text, secrets));
  const found = parts.flatMap(({ files = [] }) => files);
  const manifest = {
    ...{ version: 1, rabbitctl: client, cluster: cluster.name, created: created.toISOString() },
    ...{ logs_since: new Date(created.getTime() - flags.since).toISOString(), limits: sizeLimits },
    files: found.map(({ path }) => path),
    shortened: found.filter(({ isShortened }) => isShortened).map(({ path }) => path),
    missing: parts.flatMap(({ missing = [] }) => missing).map((one) => ({ ...one, reason: hide(one.reason) })),
  };
  const shown = ({ path, text, isLog }: BundleFile) => {
    if (isLog) return hideInLog(text, secrets);
    return path.endsWith('.json') ? hideInJson(hideInStrings(text, hide)) : hide(text);
  };
  const files = new Map([
    ['rabbitctl-support/manifest.json', `${JSON.stringify(manifest, null, 2)}\n`],
    ...found.map((file) => [`rabbitctl-support/${file.path}`, shown(file)] as const),
  ]);
  return { manifest, archive: await packArchive(files, created) };
}

/** Hides secrets in each string of a JSON text by itself, so that the text stays valid. */
const hideInStrings = (json: string, hide: (text: string) => string): string =>
  json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"/g, (literal) => JSON.stringify(hide(JSON.parse(literal))));

const reportFiles = (name: string, text: string, json: object): Collected => ({
  files: [
    { path: `${name}.txt`, text: `${text}\n` },
    { path: `${name}.json`, text: `${JSON.stringify(json, null, 2)}\n` },
  ],
});

/** The reports say why the login fails. */
function noPassword(error: unknown): undefined {
  if (!(error instanceof CliError)) throw error;
}

interface Summary {
  readonly file: string;
  readonly bytes: number;
  readonly files: readonly string[];
  readonly shortened: readonly string[];
  readonly missing: readonly Missing[];
}

function summaryText({ file, bytes, files, shortened, missing }: Summary): string {
  const list = (title: string, lines: readonly string[]) =>
    lines.length === 0 ? [] : [title, ...lines.map((line) => `  ${line}`)];
  return [
    `Wrote ${file}: ${counted(files.length, 'file')}, ${Math.ceil(bytes / 1000)} kB.`,
    ...list('Shortened to their newest lines:', shortened),
    ...list(
      'Missing:',
      missing.map(({ node, item, reason }) => `${node === undefined ? '' : `${node}, `}${item}: ${reason}`),
    ),
    'Passwords, keys and the cookie are hidden. Names and addresses are not: read the archive before you share it.',
  ].join('\n');
}

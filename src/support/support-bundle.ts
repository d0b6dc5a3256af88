import { open, rm } from 'node:fs/promises';
import type { Cluster } from '../cluster/cluster.ts';
import type { Settings } from '../config/settings.ts';
import { doctorJson, everyNode, examine, treeText } from '../doctor/run-doctor.ts';
import { asUnknown } from '../errors.ts';
import { counted, folded } from '../format/prose.ts';
import type { Result } from '../format/result.ts';
import { visibleLines } from '../format/visible.ts';
import { reportJson } from '../health/report.ts';
import { reportText } from '../health/report-text.ts';
import { configuredOptions } from '../health/run-health.ts';
import { takeHealth } from '../health/take-health.ts';
import type { bundleSummary } from '../output/answers/reports.ts';
import { asReport, type Report } from '../output/report.ts';
import { writingFile } from '../system/file-error.ts';
import { chooseMasks } from './masks.ts';
import { type Collected, collectNode, type Missing, orMissing, sizeLimits } from './node-files.ts';
import { packArchive } from './tar.ts';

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
      const { archive, manifest, keepsWord } = await buildBundle(context, client);
      context.signal.throwIfAborted();
      await writingFile(args.file, async () => {
        const handle = await open(args.file, 'wx', 0o600);
        await handle.writeFile(archive).finally(() => handle.close());
      });
      const { files, shortened, missing } = manifest;
      const summary = { version: 1, file: args.file, bytes: archive.length, files, shortened, missing };
      const report: Report<typeof bundleSummary> = asReport(summary);
      const text = outputFormat === 'json' ? JSON.stringify(report) : visibleLines(folded(summaryText(summary)));
      await sink('stdout', Buffer.from(`${text}\n`));
      if (keepsWord) await sink('stderr', Buffer.from(`${folded(wordWarning)}\n`));
      return 0;
    },
  };
}

/** Not for the archive, whose reader could then try its words. */
const wordWarning =
  'Warning: a password or another hidden value is also an ordinary word or a name in the archive. It is hidden only beside its key and in URIs, because other masks would reveal it. If it is a secret, change it: it is easy to guess.';

async function buildBundle({ cluster, settings, flags }: BundleContext, client: string) {
  const created = new Date();
  const nodes = await everyNode(cluster);
  const parts = await Promise.all([
    orMissing({ item: 'health' }, async () => {
      const report = await takeHealth(cluster, configuredOptions(settings));
      return reportFiles('health', folded(reportText(report, false, true)), reportJson(report));
    }),
    orMissing({ item: 'doctor' }, async () => {
      const examined = await examine(cluster, settings, []);
      return reportFiles('doctor', treeText(examined, false), doctorJson(examined));
    }),
    ...nodes.map((node) => collectNode(node, flags.since, settings.apiOnly.value)),
  ]).then((found) => found.flat());
  // The reports say why a login fails.
  const passwords = await Promise.all(nodes.map(({ login }) => login?.password().catch(asUnknown)));
  const users = await Promise.all(nodes.map(({ login }) => login?.username().catch(asUnknown)));
  const secrets = [...passwords, ...parts.flatMap((part) => part.secrets)].filter((secret) => secret !== undefined);
  const found = parts.flatMap(({ files = [] }) => files);
  const names = ['rabbitmq', 'RabbitMQ', 'guest', cluster.name, created.toISOString(), ...users];
  const masks = chooseMasks(
    secrets,
    found,
    names.filter((name) => name !== undefined),
  );
  const manifest = {
    version: 1,
    rabbitctl: client,
    cluster: cluster.name,
    created: created.toISOString(),
    logs_since: new Date(created.getTime() - flags.since).toISOString(),
    limits: sizeLimits,
    files: found.map(({ path }) => path),
    shortened: found.filter(({ isShortened }) => isShortened).map(({ path }) => path),
    missing: parts.flatMap(({ missing = [] }) => missing).map((one) => ({ ...one, reason: masks.inText(one.reason) })),
  };
  const files = new Map([
    ['rabbitctl-support/manifest.json', `${JSON.stringify(manifest, null, 2)}\n`],
    ...found.map((file) => [`rabbitctl-support/${file.path}`, masks.inFile(file)] as const),
  ]);
  return { manifest, keepsWord: masks.keepsWord, archive: await packArchive(files, created) };
}

const reportFiles = (name: string, text: string, json: object): Collected => ({
  files: [
    { path: `${name}.txt`, text: `${text}\n` },
    { path: `${name}.json`, text: `${JSON.stringify(json, null, 2)}\n` },
  ],
});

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

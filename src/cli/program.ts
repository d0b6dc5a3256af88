import { realpathSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { basename } from 'node:path';

/** The node tools. Links let rabbitctl run under their names. */
export const tools = [
  'rabbitmqctl',
  'rabbitmq-diagnostics',
  'rabbitmq-queues',
  'rabbitmq-upgrade',
  'rabbitmq-plugins',
  'rabbitmq-streams',
] as const;

export type Tool = (typeof tools)[number];

type ProcessIdentity = Pick<NodeJS.Process, 'argv' | 'argv0' | 'versions'>;

/** Returns the name the program was invoked by, possibly a link's. Node has it in argv[1], a Bun executable in argv0. */
function invokedName({ argv, argv0, versions }: ProcessIdentity): string {
  return basename((versions.bun === undefined ? argv[1] : argv0) ?? '');
}

/** Returns the node tool that rabbitctl was invoked as (see `install-links`); undefined under its own name. */
export function invokedTool(proc: ProcessIdentity = process): Tool | undefined {
  const name = invokedName(proc);
  return isTool(name) ? name : undefined;
}

/** The program name for usage lines. */
export const programName = (): string => invokedTool() ?? 'rabbitctl';

/** Returns a command's name as the user types it: `list` under rabbitmq-plugins, `plugins list` under rabbitctl. */
export const displayedCommandName = (name: string): string =>
  invokedTool() === undefined ? name : (name.split(' ').at(-1) ?? name);

const isTool = (name: string): name is Tool => (tools as readonly string[]).includes(name);

/** Returns the real path of this program: the npm package's script or the executable. */
export function programPath({ argv, execPath, versions }: NodeJS.Process = process): string {
  // Bun gets execPath from the kernel, with links already resolved.
  return versions.bun === undefined ? realpathSync(argv[1] ?? execPath) : execPath;
}

export interface ClientVersion {
  readonly version: string;
  /** The build's git commit, with `-dirty` if files were modified; `unknown` outside git. */
  readonly commit: string;
  /** Runtime and platform: `Node.js 22.12.0, linux-x64`. */
  readonly build: string;
}

/** The version and commit as JSON. Injected by the build; undefined when running from source. */
declare const RABBITCTL_BUILD: string | undefined;

/** The version of rabbitctl itself. */
export async function clientVersion(): Promise<ClientVersion> {
  const { bun, node } = process.versions;
  const runtime = bun === undefined ? `Node.js ${node}` : `standalone, Bun ${bun}`;
  const build = `${runtime}, ${process.platform}-${process.arch}`;
  if (typeof RABBITCTL_BUILD === 'string') return { ...JSON.parse(RABBITCTL_BUILD), build };
  const { version } = JSON.parse(await readFile(new URL('../../package.json', import.meta.url), 'utf8')) as {
    version: string;
  };
  return { version, commit: 'unknown', build };
}

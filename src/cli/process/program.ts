import { realpathSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { posix, win32 } from 'node:path';
import { isWindows } from '../../system/platform.ts';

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
function invokedName({ argv, argv0, versions }: ProcessIdentity, windows: boolean): string {
  const path = (versions.bun === undefined ? argv[1] : argv0) ?? '';
  if (!windows) return posix.basename(path);
  if (argv[2]?.startsWith(calledAs)) return argv[2].slice(calledAs.length);
  return win32.basename(path.toLowerCase(), '.exe');
}

/** On Windows a link is a batch file, which passes its name in the first word. */
export const calledAs = '--called-as=';

/** The words after the program's name. */
export const typedWords = ({ argv }: Pick<ProcessIdentity, 'argv'> = process, windows = isWindows): readonly string[] =>
  argv.slice(windows && argv[2]?.startsWith(calledAs) ? 3 : 2);

/** Returns the node tool that rabbitctl was invoked as (see `install-links`); undefined under its own name. */
export function invokedTool(proc: ProcessIdentity = process, windows = isWindows): Tool | undefined {
  const name = invokedName(proc, windows);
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
  /** Runtime and platform: `Node.js 26.15.1, linux-x64`. */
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
  const { version } = JSON.parse(await readFile(new URL('../../../package.json', import.meta.url), 'utf8')) as {
    version: string;
  };
  return { version, commit: 'unknown', build };
}

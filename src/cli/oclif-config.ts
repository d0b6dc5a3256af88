import { type Command, Config, type Interfaces, Plugin } from '@oclif/core';
import { setLogger } from '@oclif/core/logger';

/** Imports the file of the command with that id, such as `plugins:list`. */
export type ImportCommand = (id: string) => Promise<{ readonly default: Command.Class }>;

/** The files that oclif would read from disk. A single executable has none, so the build puts them into the bundle. */
export interface Program {
  readonly pjson: Interfaces.PJSON;
  readonly manifest: Interfaces.Manifest;
  readonly importCommand: ImportCommand;
}

const ignore = () => {};

/** With DEBUG=* oclif's own logger prints command lines, which may contain passwords. */
const silentLogger: Interfaces.Logger = {
  namespace: 'rabbitctl',
  child: () => silentLogger,
  debug: ignore,
  error: ignore,
  info: ignore,
  trace: ignore,
  warn: ignore,
};

/** A plugin that imports its commands through a function instead of by their paths. */
export class ImportingPlugin extends Plugin {
  readonly #importCommand: ImportCommand;

  constructor(root: string, pjson: Interfaces.PJSON, importCommand: ImportCommand) {
    super({ root, pjson, isRoot: true, ignoreManifest: true, errorOnManifestCreate: true });
    this.#importCommand = importCommand;
    // oclif keeps the first logger that it uses, and a plugin logs before a Config exists.
    setLogger({ root, logger: silentLogger });
  }

  override async findCommand(id: string): Promise<Command.Class> {
    const { default: command } = await this.#importCommand(id);
    return Object.assign(command, { id, plugin: this });
  }

  useManifest(manifest: Interfaces.Manifest): void {
    this.manifest = manifest;
    this.commandIDs = Object.keys(manifest.commands);
    this.commands = Object.values(manifest.commands).map((command) => ({
      ...command,
      load: () => this.findCommand(command.id),
    }));
  }
}

/** Creates oclif's Config. It has one plugin, and reads no package.json, user plugin or theme. */
export async function loadConfig({ pjson, manifest, importCommand }: Program): Promise<Config> {
  const root = '/';
  const plugin = new ImportingPlugin(root, pjson, importCommand);
  await plugin.load();
  plugin.useManifest(manifest);
  // Without SHELL oclif looks the user up, which throws for a user without an entry in /etc/passwd.
  const defaults = { SHELL: 'unknown', RABBITCTL_DISABLE_THEME: 'true' };
  return withDefaultVariables(defaults, () => Config.load({ root, plugins: new Map([[plugin.name, plugin]]) }));
}

/** Sets the environment variables that are missing, only while `work` runs. */
async function withDefaultVariables<T>(defaults: Readonly<Record<string, string>>, work: () => Promise<T>): Promise<T> {
  const missing = Object.keys(defaults).filter((name) => process.env[name] === undefined);
  for (const name of missing) process.env[name] = defaults[name];
  try {
    return await work();
  } finally {
    for (const name of missing) delete process.env[name];
  }
}

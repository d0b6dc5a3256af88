import { CheckFailed } from '../../errors.ts';
import { type Container, containerText } from '../../ssh/container.ts';
import { script } from '../../ssh/script.ts';
import { isWindows } from '../../system/platform.ts';
import { commandInSh } from '../../text/advice.ts';
import type { ContainerFacts } from '../broker/container-broker.ts';
import { engineOf } from '../containers/docker.ts';
import { isProgramOf } from '../containers/engines.ts';
import { ownInstallation } from './package-manager.ts';

/** The part of `docker compose config` that the checks read. `environment` holds secrets. */
export interface ComposeConfig {
  readonly services: Readonly<Record<string, ComposeService | undefined>>;
  readonly volumes?: Readonly<Record<string, { readonly name?: string } | undefined>>;
  readonly networks?: Readonly<Record<string, { readonly name?: string; readonly external?: boolean } | undefined>>;
}

export interface ComposeService {
  readonly image?: string;
  readonly hostname?: string;
  readonly environment?: Readonly<Record<string, string | null>>;
  readonly volumes?: readonly { readonly type: string; readonly source?: string; readonly target: string }[];
  readonly configs?: readonly { readonly target?: string }[];
  readonly command?: readonly string[] | null;
  readonly entrypoint?: readonly string[] | null;
  readonly networks?: Readonly<Record<string, unknown>>;
  readonly network_mode?: string;
}

/** The Compose project and service of a container, as its labels name them. */
export class ComposeProject {
  readonly service: string;
  readonly files: readonly string[];
  /** The file that holds the version. Of several, the last one wins. */
  readonly envFile: string;
  /** The hash of the service's settings from which the container was created. */
  readonly hash: string;
  readonly #container: Container;
  readonly #directory: string;
  readonly #options: readonly string[];

  /** Throws CheckFailed if Compose did not create the container, or runs on Windows. */
  constructor(container: Container, { Config }: ContainerFacts) {
    const label = (name: string) => Config.Labels?.[`com.docker.compose.${name}`] ?? '';
    const list = (name: string) => label(name).split(',').filter(Boolean);
    const envFiles = list('project.environment_file');
    this.#container = container;
    this.#directory = label('project.working_dir');
    this.service = label('service');
    this.files = list('project.config_files');
    this.hash = label('config-hash');
    if (this.service === '' || this.#directory === '' || this.files.length === 0) {
      throw new CheckFailed(`${containerText(container)} was not created by Compose, so rabbitctl cannot recreate it`, {
        hint: ownInstallation,
      });
    }
    if (isWindows && container.machine.name === 'this machine') {
      throw new CheckFailed(`rabbitctl cannot recreate ${containerText(container)}: its scripts for Compose need sh`, {
        hint: 'Run rabbitctl in WSL.',
      });
    }
    this.envFile = envFiles.at(-1) ?? `${this.#directory}/.env`;
    this.#options = [
      ...['-p', label('project'), '--project-directory', this.#directory],
      ...this.files.flatMap((file) => ['-f', file]),
      ...envFiles.flatMap((file) => ['--env-file', file]),
    ];
  }

  /** Returns the project as it would be with this version. Throws CheckFailed if Compose cannot read it. */
  async config(version: string): Promise<ComposeConfig> {
    const text = await this.#run(this.#compose(version, ['config', '--format', 'json']));
    // Compose prints a file that it could read again.
    return JSON.parse(text.replaceAll('$$', '$')) as ComposeConfig;
  }

  async hashWith(version: string): Promise<string | undefined> {
    return (await this.#run(this.#compose(version, ['config', '--hash', this.service]))).trim().split(' ').at(-1);
  }

  /** Replaces the stopped container, and leaves the new one stopped. With `saves`, first writes the version to `envFile`. */
  recreateArgv(version: string, saves: boolean): readonly string[] {
    return this.#compose(version, ['up', '--no-start', '--no-deps', '--no-build', this.service], saves);
  }

  async saveVersion(version: string): Promise<void> {
    await this.#run(this.#script(`${setVersion}set_version "$1" "$2"`, [this.envFile, version]), true);
  }

  /** Whether `envFile` can be written, and whether the shell on the engine's machine would override it. */
  async access(): Promise<{ readonly isWritable: boolean; readonly isOverridden: boolean }> {
    const text = await this.#run(this.#script(accessScript, [this.envFile]), true);
    return { isWritable: text.includes('writable'), isOverridden: text.includes('overridden') };
  }

  /** A command of Compose for this project, as the user can type it on the engine's machine. */
  commandToType(...words: readonly string[]): string {
    return commandInSh([...engineOf(this.#container), 'compose', ...this.#options, ...words]);
  }

  #compose(version: string, words: readonly string[], saves = false): readonly string[] {
    const compose = [...this.#split().engine, 'compose', ...this.#options, '--profile', '*', ...words];
    return this.#script(composeScript, [this.#directory, saves ? this.envFile : '', version, ...compose]);
  }

  /** Runs below the words before the engine, such as sudo, which would drop the variable and may be needed for the files. */
  #script(text: string, args: readonly string[]): readonly string[] {
    return [...this.#split().before, 'sh', '-c', text, 'rabbitctl', ...args];
  }

  #split() {
    const words = engineOf(this.#container);
    const at = Math.max(
      0,
      words.findIndex((word) => isProgramOf(this.#container.engine, word)),
    );
    return { before: words.slice(0, at), engine: words.slice(at) };
  }

  /** Compose quotes a faulty line of `envFile` in its errors, so they are not shown. */
  async #run(argv: readonly string[], showsError = false): Promise<string> {
    const { machine } = this.#container;
    const { code, stdout, stderr } = await machine.run(argv, { deadline: 60_000 });
    if (code === 0) return stdout;
    if (showsError)
      throw new CheckFailed(`${this.envFile} on ${machine.name} cannot be changed`, { hint: stderr.trim() });
    const [, missing] = /required variable (\w+) is missing/.exec(stderr) ?? [];
    throw new CheckFailed(`Compose cannot read ${this.files.join(' and ')} on ${machine.name}`, {
      hint:
        missing === undefined
          ? `See why: ${this.commandToType('config', '--quiet')}`
          : `It needs ${missing}. Put that variable into ${this.envFile}: rabbitctl does not use those of your shell.`,
    });
  }
}

const setVersion = script('machines/packages/scripts/set-version.sh');

/** Compose sees only the variables that reach the engine, so that a container does not depend on the shell of a run. */
const composeScript = `${setVersion}
cd "$1" || exit
[ -z "$2" ] || set_version "$2" "$3" || exit
version=$3; shift 3
set -- "RABBITMQ_VERSION=$version" "$@"
for name in $(awk 'BEGIN { for (name in ENVIRON) if (name ~ /^(PATH|HOME|USER|PWD|SSH_AUTH_SOCK|(DOCKER|CONTAINER|CONTAINERD|XDG)_[A-Z_]*)$/) print name }'); do
  set -- "$name=$(printenv "$name")" "$@"
done
exec env -i "$@"
`;

const accessScript = `
if [ -e "$1" ]; then [ -w "$1" ]; else [ -w "$(dirname "$1")" ]; fi && echo writable
[ -z "\${RABBITMQ_VERSION+set}" ] || echo overridden
`;

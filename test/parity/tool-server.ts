import { readFileSync } from 'node:fs';
import { calmTool } from '../lab/erlang-options.ts';
import type { Lab } from '../lab/lab.ts';
import { type Answer, Answers } from './answers.ts';
import { asBroker, exportPluginsDir, quote } from './as-broker.ts';
import type { ToolName } from './row.ts';

/** Runs a host's node tools repeatedly through their entry point in one Erlang VM (tool-server.erl). */
export class ToolServer {
  readonly #answers: Answers;
  readonly #begun: Promise<Answer>;

  constructor(lab: Lab, host: string) {
    this.#answers = new Answers(lab, host, `${asBroker} bash -c ${quote(script)} ${scripts} ${source}`);
    this.#begun = this.#ask('rabbitmqctl', ['version']);
    this.#begun.catch(() => {});
  }

  /** The VM has exited and cannot answer. */
  get ended(): boolean {
    return this.#answers.ended;
  }

  /** Does not throw on a non-zero exit code. Throws ToolCrashed, or the session's error if the VM does not start. */
  async run(tool: ToolName, argv: readonly string[]): Promise<Answer> {
    await this.#begun;
    const answer = await this.#ask(tool, argv).catch((cause: unknown) => {
      throw new ToolCrashed(argv.join(' '), { cause });
    });
    if (Number.isNaN(answer.code)) throw new ToolCrashed(argv.join(' '));
    return answer;
  }

  end(): Promise<void> {
    return this.#answers.end();
  }

  #ask(tool: ToolName, argv: readonly string[]): Promise<Answer> {
    return this.#answers.ask([tool, ...argv].map((word) => `.${Buffer.from(word).toString('base64')}`).join(' '));
  }
}

/** The tool or the shared VM crashed. Only a separate run of the tool shows its real output. */
export class ToolCrashed extends Error {}

const source = readFileSync(new URL('tool-server.erl', import.meta.url)).toString('base64');

/** Passed as $0, as in a tool's start script, because rabbitmq-env finds the other files through it. */
const scripts = '/usr/lib/rabbitmq/lib/rabbitmq_server-*/sbin/rabbitmqctl';

/**
 * Sets the same environment and options as the tools' start scripts. A tool normally starts a shell three times per
 * command to read rabbitmq-env.conf, which is 7/8 of its work. The script skips that, because the settings are already
 * in the environment.
 */
const script = `
set -e
files=$(mktemp -d)
trap 'rm -r "$files"' EXIT
cd "$files"
echo "$1" | base64 -d >tool_server.erl
mkdir named
echo '-module(escript). -export([script_name/0]). script_name() -> persistent_term:get(tool).' >named/escript.erl
erlc -o named tool_server.erl named/escript.erl
mv named/tool_server.beam .
${exportPluginsDir}
set -- ""
set -a
. "\${0%/*}"/rabbitmq-env
_rmq_env_set_erl_libs
RABBITMQ_CONF_ENV_FILE=/none
erl -boot "$CLEAN_BOOT_FILE" ${calmTool} -noshell -pa . \
  -run tool_server main "$ESCRIPT_DIR/rabbitmqctl" -extra "$ESCRIPT_DIR/rabbitmqctl"
`;

import { hideInArgument, isSecretKey } from '../text/hide-secrets.ts';
import { markScript } from './marks.ts';

/** Commands that take a key as an option's value, and these options. */
const keyCommand = /^add_(signing|uaa)_key$/;
const keyOption = /^(--(?:json|pem))(=|$)/;
/** Number of non-secret arguments after each command: 1 for `add_user NAME PASSWORD`. */
const publicArgumentCounts: Readonly<Record<string, number>> = {
  add_user: 1,
  change_password: 1,
  authenticate_user: 1,
  set_parameter: 2,
  hash_password: 0,
  encode: 0,
  decode: 0,
  encrypt_conf_value: 0,
  decrypt_conf_value: 0,
  encrypt_value: 0,
  eval: 0,
  exec: 0,
};
/** Options that are safe to show even next to a password. */
const harmlessOption =
  /^(-[nqstlp]|--(node|quiet|silent|timeout|longnames|formatter|vhost|dry-run|script-name|pre-hashed-password|cipher|hash|iterations))(=|$)/;
const toolPattern = /(^|\/)rabbitmq(ctl|-(diagnostics|plugins|queues|streams|upgrade))$/;
/** Node tool options whose value is a separate argument. */
const optionsWithValue = ['-n', '--node', '-t', '--timeout', '-p', '--vhost', '--formatter', '--script-name'];

/** Formats an argv as one line for --debug, with secrets masked and scripts elided. Never execute the result. */
export function redactedLine(argv: readonly string[]): string {
  return redactArguments(argv)
    .map((word) => (word === markScript || word.includes('\n') ? '<script>' : word))
    .map((word) => (word.length > 400 ? `${word.slice(0, 400)}… (${word.length} characters)` : word))
    .map((word) => (/^[\w./:@%+=,*<>-]+$/.test(word) ? word : JSON.stringify(word)))
    .join(' ');
}

/** Names a command in errors: its program and, for node tools, the first argument after the options. */
export function commandName(argv: readonly string[]): string {
  // The tool script takes its mode before the program.
  const start = /^(check )?(sudo|plain)$/.test(argv[4] ?? '') ? 5 : 4;
  const words = argv[0] === 'sh' && argv[3] === 'rabbitctl' && argv.length > start ? argv.slice(start) : argv;
  const [program = '', ...rest] = words;
  if (!/^rabbitmq/.test(program)) return program;
  const name = rest.find((word, index) => !word.startsWith('-') && !optionsWithValue.includes(rest[index - 1] ?? ''));
  return name !== undefined && /^[a-z][a-z_]+$/.test(name) ? `${program} ${name}` : program;
}

/** Returns an argv with its secrets masked. Never execute the result. */
export function redactArguments(argv: readonly string[]): string[] {
  let hideNext = false;
  let inTool = false;
  /** True once arguments that start with `-` are no longer options. */
  let optionsEnded = false;
  let publicLeft: number | undefined;
  const hasKey = argv.some((word) => keyCommand.test(word));
  return argv.map((word) => {
    const hidden = hideNext;
    const option = optionsEnded ? null : (secretOption(word) ?? (hasKey ? keyOption.exec(word) : null));
    hideNext = option !== null && option[2] !== '=';
    if (hidden) return '***';
    if (option !== null) return option[2] === '=' ? `${option[1]}=***` : word;
    if (word === '--' && !optionsEnded) {
      optionsEnded = inTool;
      return word;
    }
    if (publicLeft === undefined) {
      publicLeft = startOfSecrets(word, inTool);
      inTool ||= toolPattern.test(word);
      return hideInArgument(word);
    }
    if (!optionsEnded && word.startsWith('-')) return harmlessOption.test(word) ? hideInArgument(word) : '***';
    return publicLeft-- > 0 && !word.startsWith('-') ? word : '***';
  });
}

/**
 * Returns the number of non-secret arguments after this one, or undefined if no secret follows. `docker exec` is not
 * `rabbitmqctl exec`.
 */
function startOfSecrets(word: string, inTool: boolean): number | undefined {
  if (!Object.hasOwn(publicArgumentCounts, word) || (word === 'exec' && !inTool)) return undefined;
  return publicArgumentCounts[word];
}

function secretOption(word: string): RegExpExecArray | null {
  const option = /^(?!--pre-hashed-password$)(--?[\w-]+)(=|$)/.exec(word);
  return option !== null && isSecretKey(option[0]) ? option : null;
}

import { Chalk } from 'chalk';

/** The answers of `wantsColour` for the two output streams. */
export interface StreamColours {
  readonly stdout: boolean;
  readonly stderr: boolean;
}

/**
 * Decides whether text for people gets colours on this stream. `colorFlag` is false for `--no-color`.
 * chalk's own detection ignores NO_COLOR. FORCE_COLOR overrides NO_COLOR, as it does in Node.js.
 */
export function wantsColour(
  stream: { readonly isTTY?: boolean | undefined },
  env: Readonly<Record<string, string | undefined>>,
  colorFlag = true,
): boolean {
  if (!colorFlag) return false;
  if (env.FORCE_COLOR) return !['0', 'false'].includes(env.FORCE_COLOR);
  return stream.isTTY === true && !env.NO_COLOR && env.TERM !== 'dumb';
}

/** Level 1 has the 16 basic colours, which follow the terminal's theme. */
const chalk = new Chalk({ level: 1 });

const styles = {
  plain: (text: string) => text,
  title: chalk.bold,
  chosen: chalk.inverse,
  faint: chalk.dim,
  label: chalk.cyan,
  good: chalk.green,
  active: chalk.yellow,
  warn: chalk.yellow,
  bad: chalk.red,
};

export type Paint = (text: string, style: keyof typeof styles) => string;

/** Returns a function that styles text. Without colour, that function returns the text unchanged. */
export const painter = (colour: boolean): Paint => (colour ? (text, style) => styles[style](text) : styles.plain);

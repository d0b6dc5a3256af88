import { appendFileSync } from 'node:fs';
import { afterAll, beforeAll, expect } from 'vitest';
import type { Lab } from '../../lab/lab.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { Operator } from '../operator.ts';
import { Watched } from '../processes.ts';
import { outputOf } from '../states.ts';
import { lineWithWords } from './advised-line.ts';

/** Words of one command line, such as `plugins enable --all-nodes`, or those of several lines that are typed in turn. */
type Wanted = string | readonly string[];

type LineFinder = (text: string, words: string) => string | undefined;

const runCodes = { done: 0, paused: 75 };

export interface Typing {
  /** Values for the placeholders in capitals. */
  readonly fill?: Readonly<Record<string, string>>;
  /** Adds `--yes`, in place of an answer on a terminal. */
  readonly confirm?: boolean;
  /** The expected exit code. */
  readonly code?: number;
  /** How long to wait for the advice. */
  readonly seconds?: number;
  /** The report is a run, which is started only once and must end like this. */
  readonly after?: keyof typeof runCodes;
  /** Runs after the advice was read and before it is typed: a step that the advice describes in words. */
  readonly before?: () => Promise<unknown>;
}

/** How many of the lab's first hosts form the cluster (default: all), and how many the config file names. */
export interface Sizes {
  readonly members?: number;
  readonly configured?: number;
}

/**
 * Adds hooks for an operator who reads findings and types the commands that they advise.
 */
export function adviceFollower(lab: () => Lab, { members, configured = members }: Sizes = {}) {
  let operator: Operator;
  let lastText = '';
  beforeAll(async () => {
    const hosts = lab().hosts.slice(0, configured);
    await lab().reset();
    operator = new Operator(lab(), { hosts });
    const [first, ...others] = hosts.slice(0, members).map(({ node }) => node);
    for (const node of others)
      for (const step of [['stop_app'], ['join_cluster', first ?? '', '--yes'], ['start_app']])
        await run('-n', node, ...step);
  });
  afterAll(async () => {
    operator?.leave();
    await lab().reset();
  });

  /** Runs rabbitctl, which must succeed, and returns its stdout. */
  async function run(...argv: readonly string[]): Promise<string> {
    const ended = await operator.run(...argv);
    if (ended.code !== 0) throw new Error(`${argv.join(' ')} ended with ${ended.code}\n${ended.stdout}${ended.stderr}`);
    return ended.stdout;
  }

  /** Repeats `report` until its text is as wanted, because the statistics lag. Returns that text. */
  function awaitText(report: readonly string[], what: string, isWanted: (text: string) => boolean, seconds = 60) {
    const read = async () => {
      const { stdout, stderr } = await operator.run(...report);
      if (stdout + stderr === '' || !isWanted(stdout + stderr)) throw new Error(stdout + stderr);
      lastText = stdout + stderr;
      return stdout + stderr;
    };
    return until(`${report.join(' ')} ${what}`, read, { seconds, every: 1000 });
  }

  /** Waits until one report has a line for each of `wanted`. */
  async function linesIn(report: readonly string[], wanted: Wanted, find: LineFinder, seconds?: number) {
    const linesOf = (text: string) => [wanted].flat().map((one) => find(text, one) ?? '');
    return linesOf(await awaitText(report, `to advise ${wanted}`, (text) => !linesOf(text).includes(''), seconds));
  }

  async function linesOfRun(argv: readonly string[], wanted: Wanted, expectedCode: number) {
    // A run may outlast the deadline of `operator.run`.
    const { code, stdout, stderr } = await new Watched(operator.start(...argv)).ended;
    const lines = [wanted].flat().map((one) => lineWithWords(stdout + stderr, one) ?? '');
    expect(code, stdout + stderr).toBe(expectedCode);
    expect(lines, stdout + stderr).not.toContain('');
    return lines;
  }

  /** Types the line into a shell, and returns its stdout. */
  async function type(printed: string, { fill = {}, confirm = false, code = 0 }: Typing = {}): Promise<string> {
    const filled = printed.replaceAll(/\b[A-Z]+\b/g, (word) => fill[word] ?? word);
    const line = `${filled.replace('rabbitctl', '"$@"')}${confirm ? ' --yes' : ''}`;
    const ended = await operator.shell(line);
    expect(ended.code, `${filled}\n${ended.stdout}${ended.stderr}`).toBe(code);
    return ended.stdout;
  }

  return {
    run,
    addVhost: async (vhost: string) => {
      await run('add_vhost', '--', vhost);
      await run('set_permissions', `--vhost=${vhost}`, lab().username, '.*', '.*', '.*');
    },
    /** Waits until `report` prints this text. */
    awaitText: (report: readonly string[], text: string) =>
      awaitText(report, `to print "${text}"`, (now) => now.includes(text)),
    /** Appends TOML to the operator's config file. */
    configure: (text: string) => appendFileSync(operator.configFile, text),
    start: (...argv: readonly string[]) => operator.start(...argv),
    /** Types the command lines with these words that `report` advises. Returns their stdout. */
    follow: async (wanted: Wanted, report: readonly string[], typing?: Typing) => {
      const lines = await (typing?.after
        ? linesOfRun(report, wanted, runCodes[typing.after])
        : linesIn(report, wanted, lineWithWords, typing?.seconds));
      await typing?.before?.();
      let stdout = '';
      for (const line of lines) stdout += await type(line, typing);
      return stdout;
    },
    /** Types the advised lines of these programs into a root terminal on the machine that the advice names. */
    followOnMachine: async (programs: Wanted, report: readonly string[], keys = '') => {
      const lineOf = (text: string, program: string) => text.match(`on the machine of (\\S+: ${program}\\b.*)`)?.[1];
      let screen = '';
      for (const found of await linesIn(report, programs, lineOf)) {
        const [node, line = ''] = found.split(/: (.*)/);
        const host = lab().hosts.find((one) => one.node === node) as LabHost;
        screen += outputOf(line, await host.run(['sh', '-c', onTerminal, 'sh', line, keys]));
      }
      return screen;
    },
    /** Waits until `report` works and no longer prints this text of the last report. */
    expectGone: async (text: string, report: readonly string[]) => {
      expect(lastText).toContain(text);
      await awaitText(report, `to stop printing "${text}"`, (now) => !now.includes(text) && !/^Error\b/m.test(now));
    },
  };
}

/** Runs the line $1 on a terminal. Repeats the keys $2, because a program discards those that come before its start. */
const onTerminal = `while [ -n "$2" ] && printf %s "$2"; do sleep 1; done |
TERM=xterm PAGER=cat timeout 120 script -qec "stty rows 40 cols 200; $1" /dev/null`;

/** `health` without the checks that depend on the machine that runs the lab. */
export const health = (...options: readonly string[]) => ['health', '--skip', 'clock,disk', ...options];

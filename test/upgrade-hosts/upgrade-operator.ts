import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RunEvent } from '../../src/runs/records/event.ts';
import { programArgv } from '../helpers/program.ts';
import { writeConfig } from '../hosts/config-file.ts';
import { localEnvironment } from '../hosts/operator.ts';
import type { Lab } from '../lab/lab.ts';
import { until } from '../lab/until.ts';
import { parseReport } from '../output/parse-report.ts';
import { runsTier } from '../runner/tiers.ts';

export interface Ran {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
  readonly events: readonly RunEvent[];
}

/** Runs operations on a lab's cluster from its own home directory, and parses their events. */
export class UpgradeOperator {
  readonly home = mkdtempSync(join(tmpdir(), 'rabbitctl-upgrade-'));
  readonly #env: NodeJS.ProcessEnv;
  /** Whether upgrades begin with a trial boot. Most tests are about later states. */
  withTrial = false;

  constructor(lab: Lab, user?: string) {
    const configFile = join(this.home, 'config.toml');
    writeConfig(configFile, lab, { hosts: lab.hosts, ...(user !== undefined && { ssh: { user } }) });
    this.#env = {
      ...localEnvironment(this.home),
      RABBITCTL_CONFIG: configFile,
      XDG_STATE_HOME: join(this.home, 'state'),
    };
  }

  /** Runs a command to its end. Interrupts it just before the test's timeout, so that the failure shows the cause. */
  async run(...argv: readonly string[]): Promise<Ran> {
    const { child, ended } = this.start(argv);
    const tooLate = setTimeout(() => child.kill('SIGINT'), longest);
    try {
      const ran = await ended;
      // Only the sweeps validate each answer against the `-o json` schema, because loading the commands takes seconds.
      if (runsTier('all') && ran.stdout !== '')
        await (await import('../output/schemas.ts')).expectRegularOutput(argv, ran);
      return ran;
    } finally {
      clearTimeout(tooLate);
    }
  }

  /** Repeats a `plan` command until it has no blocker: replicas and statistics lag behind a start or a new queue. */
  async awaitUnblocked(...planArgv: readonly string[]): Promise<void> {
    const isUnblocked = async () => {
      const { code, stdout, stderr } = await this.run(...planArgv);
      if (code !== 0) throw new Error(stdout + stderr);
      return true;
    };
    await until(`${planArgv.join(' ')} to find no blocker`, isUnblocked, { seconds: 180, every: 1000 });
  }

  /** Starts a command. `onEvent` receives each event as soon as it is printed. */
  start(argv: readonly string[], onEvent?: (event: RunEvent, child: ChildProcess) => void): Running {
    const skipsTrial = !this.withTrial && argv.includes('rolling-upgrade') && argv.includes('--to');
    const [program = '', ...rest] = programArgv([...argv, ...(skipsTrial ? ['--skip-trial'] : []), '--json']);
    const child = spawn(program, rest, { env: this.#env, stdio: ['ignore', 'pipe', 'pipe'] });
    const events: RunEvent[] = [];
    let [stdout, stderr, line] = ['', '', ''];
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      stdout += text;
      line += text;
      const lines = line.split('\n');
      line = lines.pop() ?? '';
      // Reports and lists are JSON too, but they are not events.
      for (const whole of lines.filter((text) => text.startsWith('{"version":1,"time":"'))) {
        const event = parseReport(whole) as RunEvent;
        events.push(event);
        onEvent?.(event, child);
      }
    });
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      stderr += text;
    });
    const ended = new Promise<Ran>((resolve) => {
      child.once('close', (code) => resolve({ code: code ?? 137, stdout, stderr, events }));
    });
    return { child, ended };
  }

  leave(): void {
    rmSync(this.home, { recursive: true, force: true });
  }
}

/** The time limit of a command, in ms. Tests time out after 1200 s. */
const longest = 1_140_000;

/** Returns stderr and the last events of a run, for the message of a failed test. */
export function toldBy({ stderr, events }: Ran): string {
  return [stderr, ...events.slice(-25).map((event) => JSON.stringify(event))].join('\n');
}

export interface Running {
  readonly child: ChildProcess;
  readonly ended: Promise<Ran>;
}

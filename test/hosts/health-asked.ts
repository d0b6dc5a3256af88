import type { Operator } from './operator.ts';

export interface Found {
  readonly check: string;
  readonly level: string;
  readonly node: string | null;
  readonly message: string;
  readonly advice: string;
}

/** Runs `health --json` and parses the report. */
export const healthRunner =
  (operator: Operator) =>
  async (...argv: readonly string[]) => {
    const { code, stdout } = await operator.run('health', '--json', ...argv);
    const { findings, level, passed, not_checked } = JSON.parse(stdout) as {
      readonly findings: readonly Found[];
      readonly passed: readonly string[];
      readonly not_checked: readonly { check: string; node: string | null; reason: string }[];
      readonly [key: string]: unknown;
    };
    // Under cgroup v1, a test host does not see its memory controller.
    const notChecked = not_checked.filter(({ reason }) => reason !== "the broker's control group is not visible");
    return { code, level, findings, passed, notChecked };
  };

/** Returns one sorted line per finding, such as `warning quorum rabbit@mq1`. */
export const summarize = (findings: readonly Found[]): readonly string[] =>
  findings.map(({ level, check, node }) => [level, check, node].filter(Boolean).join(' ')).toSorted();

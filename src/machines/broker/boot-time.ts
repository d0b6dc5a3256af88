import { commandToType } from '../../text/advice.ts';

/** How long the last boot of a service took, and how long systemd allows, in seconds. */
export interface BootTime {
  /** Undefined if that boot has not succeeded. */
  readonly seconds: number | undefined;
  /** TimeoutStartSec; undefined without a limit. */
  readonly limit: number | undefined;
}

/** Reads the properties of `systemctl show`. Undefined if systemd remembers no start. */
export function parseBootTime(facts: Readonly<Record<string, string | undefined>>): BootTime | undefined {
  const begun = Number(facts.InactiveExitTimestampMonotonic ?? 0);
  if (begun === 0) return undefined;
  // Some versions of systemd keep the first time through their retries.
  const attempt = Math.max(begun, Number(facts.ExecMainStartTimestampMonotonic ?? 0));
  const ready = Number(facts.ActiveEnterTimestampMonotonic ?? 0);
  const parts = [...(facts.TimeoutStartUSec ?? '').matchAll(/([\d.]+)([a-z]+)/g)];
  const limit = parts.reduce((sum, [, count, unit = '']) => sum + Number(count) * (units[unit] ?? Number.NaN), 0);
  return { seconds: ready < begun ? undefined : Math.max(0, ready - attempt) / 1e6, limit: limit || undefined };
}

const units: Readonly<Record<string, number>> = { ms: 0.001, s: 1, min: 60, h: 3600, d: 86_400 };

/** rabbitctl lifts the limit only for its own starts. Returns a warning if another start may reach it. */
export function slowBootWarning(boot: BootTime | undefined): string | undefined {
  if (boot?.seconds === undefined || boot.limit === undefined || boot.seconds < boot.limit * 0.8) return undefined;
  return `its last boot took ${Math.ceil(boot.seconds)} s, and after a reboot or a crash systemd allows ${boot.limit} s (TimeoutStartSec). To raise the limit, install the output of: ${commandToType('generate systemd-override')}`;
}

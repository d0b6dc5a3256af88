import { readdirSync, readFileSync } from 'node:fs';

export interface CommandLineWatch {
  /** Stops watching, and returns the command lines that contained a secret. */
  end(): readonly string[];
}

/**
 * Polls the command lines of all processes. The lab's hosts run on this machine, so /proc shows their processes too,
 * whatever their PID namespace.
 */
export function watchCommandLines(secrets: readonly string[]): CommandLineWatch {
  const found = new Set<string>();
  const look = () => {
    for (const pid of readdirSync('/proc')) {
      if (!/^\d+$/.test(pid)) continue;
      const line = commandLine(pid);
      if (secrets.some((secret) => line.includes(secret))) found.add(line);
    }
  };
  const timer = setInterval(look, 15);
  return {
    end() {
      clearInterval(timer);
      return [...found];
    },
  };
}

/** Empty for a process that has just ended. */
function commandLine(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ').trim();
  } catch {
    return '';
  }
}

import { backgroundLauncher } from './background-launcher.js';
import type { Host } from './host.js';
import type { Launcher } from './launcher.js';
import { systemdLauncher } from './systemd-launcher.js';

/** Runs jobs through systemd if the machine has it, otherwise in separate sessions. Detects this on first use. */
export function machineLauncher(host: Host): Launcher {
  let detected: Promise<Launcher> | undefined;
  const detect = async (): Promise<Launcher> => {
    const { code } = await host.run(['test', '-d', '/run/systemd/system'], { deadline: 60_000 });
    return code === 0 ? systemdLauncher(host) : backgroundLauncher(host);
  };
  const launcher = (): Promise<Launcher> => {
    detected ??= detect().catch((error: unknown) => {
      detected = undefined;
      throw error;
    });
    return detected;
  };
  return {
    begin: async (name, argv) => (await launcher()).begin(name, argv),
    state: async (name) => (await launcher()).state(name),
    output: async (name) => (await launcher()).output(name),
    clear: async (name) => (await launcher()).clear(name),
  };
}

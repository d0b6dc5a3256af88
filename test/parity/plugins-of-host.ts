import type { Lab } from '../lab/lab.ts';
import { reportToStderr } from '../lab/report.ts';

/**
 * Changes the plugins of the first host. The 3.10.8 broker fails halfway if a module is reloaded while its plugin stops
 * (`rabbit_plugins:clean_plugin`). In that case this restarts the broker with the requested plugins.
 */
export async function changePlugins(lab: Lab, how: 'enable' | 'disable' | 'set', names: readonly string[]) {
  try {
    await onFirstHost(lab, 'rabbitmq-plugins', how, ...names);
  } catch (error) {
    reportToStderr(`  ${lab.suite}: the broker is started anew, for it did not ${how} plugins: ${String(error)}`);
    await onFirstHost(lab, 'rabbitmq-plugins', how, '--offline', ...names);
    await onFirstHost(lab, 'systemctl', 'restart', 'rabbitmq-server');
  }
}

/** Runs a program on the first host. Throws an error with its output if it fails. */
export async function onFirstHost(lab: Lab, ...argv: readonly string[]): Promise<void> {
  const { code, stdout, stderr } = (await lab.hosts[0]?.run([...argv])) ?? { code: 1, stdout: '', stderr: 'no host' };
  if (code !== 0) throw new Error(`${argv.join(' ')}: ${stderr || stdout}`);
}

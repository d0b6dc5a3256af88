import { createInterface } from 'node:readline';
import { installRefusal, installSetting, labUnavailable, missingPackages } from './debian-packages.ts';
import { effectOfInstalling, withOwnApt } from './own-apt.ts';
import { labRoot } from './places.ts';
import { reportToStderr } from './report.ts';

/**
 * Decides, before anything is installed, whether root may install the packages for hosts. If not, `labUnavailable` gives
 * the reason from now on, also in child processes.
 */
export async function askForHosts(packages: readonly string[]): Promise<void> {
  if (labUnavailable() || installSetting() === 'upgrade') return;
  const missing = await missingPackages(packages);
  if (missing.length === 0) return;
  const { added, upgraded } = await withOwnApt((aptGet) => effectOfInstalling(aptGet, missing));
  const refusal = installRefusal(upgraded);
  if (refusal) {
    process.env.RABBITCTL_NO_HOSTS = refusal;
  } else if (installSetting() === undefined && process.stdin.isTTY) {
    reportToStderr(`Hosts with SSH and apt need these Debian packages: ${added.join(' ')}`);
    reportToStderr(`They stay installed, and 500 MB or more stay in ${labRoot}.`);
    if (!(await agrees('Install them? With "no", plain brokers run instead. [y/N] ')))
      process.env.RABBITCTL_INSTALL = 'no';
  }
}

async function agrees(question: string): Promise<boolean> {
  process.stderr.write(question);
  const lines = createInterface({ input: process.stdin });
  const { value = '' } = await lines[Symbol.asyncIterator]().next();
  lines.close();
  return /^y(es)?$/i.test(value.trim());
}

import type { LabHost } from './lab-host.ts';

/** Makes the login shell of `ops` and sudo print text before and after each command. */
const printScript = `
[ -e ~ops/.bashrc.quiet ] || cp ~ops/.bashrc ~ops/.bashrc.quiet
echo 'echo "Last login: Monday"; echo "Disk is nearly full" >&2' > /etc/profile.d/printing.sh
{ echo '. /etc/profile.d/printing.sh'; echo "trap 'echo Goodbye' EXIT"; cat ~ops/.bashrc.quiet; } > ~ops/.bashrc
echo 'Defaults lecture=always' > /etc/sudoers.d/lecture
echo 'session optional pam_exec.so stdout /bin/echo This session is recorded' >> /etc/pam.d/sudo`;
const quietScript =
  'mv ~ops/.bashrc.quiet ~ops/.bashrc; rm /etc/profile.d/printing.sh /etc/sudoers.d/lecture; sed -i /pam_exec/d /etc/pam.d/sudo';

export const printInLoginShells = (hosts: readonly LabHost[]): Promise<void> => onAll(hosts, printScript);

export const quietLoginShells = (hosts: readonly LabHost[]): Promise<void> => onAll(hosts, quietScript);

async function onAll(hosts: readonly LabHost[], script: string): Promise<void> {
  for (const host of hosts) {
    const { code, stderr } = await host.run(['sh', '-c', script]);
    if (code !== 0) throw new Error(`${host.name}: its login shell cannot be changed: ${stderr}`);
  }
}

// Import this file before @oclif/core, which calls os.homedir() while it loads. That call throws for a user
// with neither HOME nor an entry in /etc/passwd, as in some containers.
import os from 'node:os';

try {
  os.homedir();
} catch {
  const home = '/nonexistent';
  process.env.HOME = home;
  // Bun's os.homedir() does not see a HOME that the process has set itself.
  os.homedir = () => home;
}

// Import this file before @oclif/core, which calls os.homedir() while it loads. That call throws for a user
// with neither HOME nor an entry in /etc/passwd, as in some containers. For an empty HOME, it returns an empty path.
import os from 'node:os';
import { accountHome } from '../system/account.ts';

if (!process.env.HOME) {
  const home = systemHome() || accountHome();
  process.env.HOME = home;
  // Bun's os.homedir() does not see a HOME that the process has set itself.
  os.homedir = () => home;
}

function systemHome(): string | undefined {
  try {
    return os.homedir();
  } catch {
    return undefined;
  }
}

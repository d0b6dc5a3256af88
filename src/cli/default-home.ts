// Import this file before @oclif/core, which calls os.homedir() while it loads. That call throws for a user
// with neither HOME nor an entry in /etc/passwd, as in some containers.
import { homedir } from 'node:os';

try {
  homedir();
} catch {
  process.env.HOME = '/nonexistent';
}

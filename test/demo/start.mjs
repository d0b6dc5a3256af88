// npm run demo [-- [SUITE] [--keep]]: shows the main job on three real brokers. Works in a fresh clone.
import { command } from '../../release/child.mjs';
import { brokerSource, whatToInstall } from '../helpers/programs.mjs';
import { prepare, root } from '../runner/prepare.mjs';

if (brokerSource() === undefined) {
  process.stderr.write(whatToInstall());
  process.exit(69);
}
await prepare();
// Ctrl-C reaches the demo too. Wait until it has stopped its brokers.
process.on('SIGINT', () => {});
await command(process.execPath, ['test/demo/demo.ts', ...process.argv.slice(2)], {
  cwd: root,
  stdio: 'inherit',
}).catch(() => {
  process.exitCode = 1;
});

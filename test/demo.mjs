// npm run demo [SUITE]: demonstrates the main job on three real hosts. Works in a fresh clone.
import { command } from '../release/child.mjs';
import { prepare, root } from './prepare.mjs';

await prepare();
await command(process.execPath, ['--import', 'tsx', 'test/demo/demo.ts', ...process.argv.slice(2)], {
  cwd: root,
}).catch(() => {
  process.exitCode = 1;
});

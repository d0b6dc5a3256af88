// The only exits that drop pending work and output: those of a command that only reads, after a signal.
// Signal handlers run in the event loop, so a long computation does not see Ctrl-C. A second thread does.

import { closeSync } from 'node:fs';
import { constants } from 'node:os';
import { Worker } from 'node:worker_threads';
import { isWindows } from '../../system/platform.ts';

const stuck = 'rabbitctl-stuck';

/**
 * After a signal, asks the main thread once a second. If that does not answer, the inspector interrupts it. This is a
 * session within the process, and opens no port. `process.on` gets no signals in a thread, and Node has no public
 * way to them. test/cli/connecting/interruption.test.ts fails on a version of Node that lacks this one.
 */
const program = `
const { parentPort, workerData } = require('node:worker_threads');
const { Signal } = require('internal/test/binding').internalBinding('signal_wrap');
let hasAnswered = true;
parentPort.on('message', () => { hasAnswered = true; });
function ask() {
  if (!hasAnswered) {
    const session = new (require('node:inspector').Session)();
    session.connectToMainThread();
    return session.post('Runtime.evaluate', { expression: 'process.emit("${stuck}")' });
  }
  hasAnswered = false;
  parentPort.postMessage(0);
  setTimeout(ask, 1000);
}
const handles = workerData.map((number) => {
  const handle = new Signal();
  handle.onsignal = () => {
    for (const one of handles) one.close();
    ask();
  };
  handle.start(number);
  return handle;
});`;

/**
 * Exits with 130 if the process goes on computing after Ctrl-C or TERM. Returns a function that ends the watch. Where
 * the thread cannot run, the command sees the signal when its computation ends.
 */
export function startWatchdog(): () => void {
  const thread = new Worker(program, {
    eval: true,
    workerData: [constants.signals.SIGINT, constants.signals.SIGTERM],
    // Without the user's preloaded modules, and without Node's warning about the binding.
    execArgv: ['--expose-internals'],
    env: {},
    stdout: true,
    stderr: true,
    // The default reserves much address space, which `ulimit -v` may not allow.
    resourceLimits: { codeRangeSizeMb: 4 },
  });
  thread.on('message', () => thread.postMessage(0)).on('error', () => {});
  thread.unref();
  process.once(stuck, exit);
  return () => {
    process.off(stuck, exit);
    void thread.terminate();
  };
}

function exit(): void {
  // Node would print "Waiting for the debugger to disconnect".
  process.once('exit', () => closeSync(2));
  process.exit(130);
}

/** process.exit waits for a DNS lookup, and for the read of a silent pipe. A shell reports SIGINT as 130 too. */
export function dropAbandonedWork(): void {
  const wouldWait = process.getActiveResourcesInfo().some((name) => /^(GetAddrInfo|FS)Req/.test(name));
  if (wouldWait && !isWindows) process.once('exit', () => process.kill(process.pid, 'SIGINT'));
  process.exit();
}

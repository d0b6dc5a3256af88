/** The option and its default are those of Node.js 26. Any other runtime stays as it is. */
let isPending = process.versions.bun === undefined && process.versions.node.startsWith('26.');

/**
 * Calls `connect`, in which undici may compile its HTTP parser. V8 would optimise that WebAssembly after a few
 * answers, which takes a fifth of a short command's processor time. This postpones that until 150 times as many.
 */
export function withLateOptimising(connect: () => void): void {
  const v8 = isPending ? process.getBuiltinModule('node:v8') : undefined;
  isPending = false;
  v8?.setFlagsFromString('--wasm-tiering-budget=2000000000');
  try {
    connect();
  } finally {
    // Cached code is valid only with the usual options.
    v8?.setFlagsFromString('--wasm-tiering-budget=13000000');
  }
}

module.exports = require('undici');

// undici parses HTTP in WebAssembly. Node 20 optimises the parser after one response and delays its exit by 60 ms for that.
// The flag comes last: once a V8 flag has changed, Node compiles each of its own modules from source.
if (process.versions.node.startsWith('20.')) require('node:v8').setFlagsFromString('--wasm-tiering-budget=1000000000');

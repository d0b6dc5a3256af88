#!/usr/bin/env node
// Runs the build in dist/. This file is CommonJS, because Node starts it faster than an ES module.
'use strict';

require('./compile-cache.js').enableCompileCache();

// undici parses HTTP in WebAssembly. Node 20 optimises the parser after one response and delays its exit by 60 ms for that.
if (process.versions.node.startsWith('20.')) require('node:v8').setFlagsFromString('--wasm-tiering-budget=1000000000');

require('../dist/rabbitctl.cjs').run();

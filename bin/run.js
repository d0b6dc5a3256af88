#!/usr/bin/env node
// Runs the build in dist/. This file is CommonJS, because Node starts it faster than an ES module.
'use strict';

require('./compile-cache.js').enableCompileCache();
require('./chunks.js').loadProgram().run();

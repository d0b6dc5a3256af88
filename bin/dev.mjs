#!/usr/bin/env node
import '../src/cli/default-home.ts';
import { start } from '../src/cli/main.ts';
import { sourceConfig } from '../test/helpers/sources.ts';

await start(await sourceConfig());

// Runs before each test file: files share a process, and one that opens a container would change the advice of the next.
import { forgetContainers } from '../../src/text/advice.ts';

forgetContainers();

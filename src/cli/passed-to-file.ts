import { PassThrough } from 'node:stream';
import { CheckFailed } from '../errors.js';
import type { PassThroughResult } from '../format/result.js';
import { writeFileAtomically } from './write-file-whole.js';

/** Streams a node tool's stdout to a file. The file appears only if the tool succeeds. */
export function redirectToFile(passed: PassThroughResult, file: string, banner: string | undefined): PassThroughResult {
  return {
    kind: 'passed',
    start: async (sink) => {
      if (banner !== undefined) await sink('stdout', Buffer.from(`${banner}\n`));
      const content = new PassThrough();
      // Prevents a crash if the stream is destroyed before the writer listens. The writer still detects it.
      content.on('error', () => {});
      const written = writeFileAtomically(file, content);
      const piping = passed
        .start((stream, chunk) => (stream === 'stdout' ? writeChunk(content, chunk) : sink(stream, chunk)))
        .then((code) => {
          if (code === 0) return content.end();
          throw new CheckFailed(`the node tool failed; ${file} was not changed`, { exitCode: code });
        })
        // The writer fails with the same error and leaves no file behind.
        .catch((error: Error) => content.destroy(error));
      await Promise.all([written, piping]);
      return 0;
    },
  };
}

/** Waits while the disk is slower than the tool. */
async function writeChunk(content: PassThrough, chunk: Uint8Array): Promise<void> {
  if (content.destroyed || content.write(chunk)) return;
  await new Promise<void>((resolve) => {
    content.once('drain', resolve).once('close', resolve);
  });
}

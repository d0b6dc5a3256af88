// A fake `docker exec -i NAME`: records its input and answers from the files next to it.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';

const [place, ...argv] = process.argv.slice(2);
const answer = (name) => (existsSync(`${place}/${name}`) ? readFileSync(`${place}/${name}`, 'utf8') : '');

// `sh -c SCRIPT sh MARK …` first prints the mark and its process ids.
const mark = argv.find((word) => /^rabbitctl-mark-/.test(word));
for (const stream of mark === undefined ? [] : [process.stdout, process.stderr]) {
  stream.write(`${mark} ${process.pid} ${process.pid}\n`);
}

// After the script's own name: sudo or plain, the tool, its words.
const [, tool, ...words] = argv.slice(argv.lastIndexOf('rabbitctl') + 1);
appendFileSync(`${place}/calls`, `${JSON.stringify({ tool, words, stdin: readFileSync(0, 'utf8') })}\n`);
process.stdout.write((tool === 'erl_call' && answer('erlCall')) || answer('stdout'));
process.stderr.write(answer('stderr'));
process.exitCode = Number(answer('code'));

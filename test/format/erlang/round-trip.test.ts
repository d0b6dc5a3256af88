import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseErlang } from '../../../src/format/erlang/parse.ts';
import { printErlang, printErlangLine } from '../../../src/format/erlang/print.ts';
import { Atom, Dictionary, Float, ImproperList, Opaque, type Term, Tuple } from '../../../src/format/erlang/term.ts';
import { between, seeded, textOf } from '../../helpers/properties.ts';

const boolean = fc.boolean();
const number = fc.oneof(
  between(0, 299),
  fc.constantFrom<Term>(-1, 2n ** 70n, 0.1, -1.5e-7, new Float(1e22), new Float(100), new Float(-0)),
);
const atom = textOf([..."abcXYZ09_@-. '\\\n\x00\x7fé÷日😀"], 12).map((name) => new Atom(name));
const text = textOf([...'abc XYZ"\\\n\x1b\x00é日😀'], 40);
const bytes = fc.uint8Array({ min: 128, max: 191, minLength: 1, maxLength: 40, size: 'max' });
const handle = fc.constantFrom('<0.1.0>', '#Ref<0.1.2.3>', '<<5:3>>', '<<1,2,3:7>>').map((word) => new Opaque(word));
const tag = textOf([...'abcdefgh'], 18).map((name) => new Atom(name));

/** Terms in the shape the parser gives them: no plain objects, null, or strings that are not the shortest form. */
function terms(depth: number): fc.Arbitrary<Term> {
  const leaves = [number, atom, text, boolean, bytes, handle];
  if (depth === 0) return fc.oneof(...leaves);
  const inner = terms(depth - 1);
  const items = fc.array(inner, { maxLength: 5 });
  const improper = fc.tuple(fc.array(inner, { minLength: 1, maxLength: 5 }), fc.oneof(number, atom, text, boolean));
  return fc.oneof(
    ...leaves,
    { arbitrary: items, weight: 3 },
    { arbitrary: items.map((all) => new Tuple(...all)), weight: 2 },
    fc.tuple(tag, items).map(([first, rest]) => new Tuple(first, ...rest)),
    items.map((all) => new Dictionary(all.map((item, index) => [`key ${index}`, item]))),
    improper.map(([all, tail]) => new ImproperList(all, tail)),
  );
}

test('any term survives printing and reading', async () => {
  const property = fc.property(terms(5), (term) => {
    for (const otp of [25, 27]) {
      for (const unicode of [false, true]) {
        for (const columns of [20, 80, 200]) {
          const printed = printErlang(term, { otp, unicode, columns });
          const read = parseErlang(printed);
          expect(printErlang(read, { otp, unicode, columns })).toBe(printed);
          if (otp === 27) expect(read).toEqual(term);
        }
      }
    }
    expect(parseErlang(printErlangLine(term))).toEqual(term);
  });
  await fc.assert(property, seeded(300));
});

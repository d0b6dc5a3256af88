const unquotedAtom = /^[a-z\u00df-\u00f6\u00f8-\u00ff][A-Za-z0-9_@\u00c0-\u00d6\u00d8-\u00f6\u00f8-\u00ff]*$/;
const reservedWords = new Set(
  (
    'after and andalso band begin bnot bor bsl bsr bxor case catch cond div end fun if let not of or orelse ' +
    'receive rem try when xor'
  ).split(' '),
);
const reservedSinceOtp27 = new Set(['maybe', 'else']);
const namedEscapes = new Map([
  [8, '\\b'],
  [9, '\\t'],
  [10, '\\n'],
  [11, '\\v'],
  [12, '\\f'],
  [13, '\\r'],
  [27, '\\e'],
  [92, '\\\\'],
  [127, '\\d'],
]);

/** An atom, quoted where Erlang must quote it. */
export function printAtom(name: string, otp: number, unicode: boolean): string {
  const reserved = reservedWords.has(name) || (otp >= 27 && reservedSinceOtp27.has(name));
  if (!reserved && unquotedAtom.test(name)) return name;
  return printQuoted(Array.from(name, codePoint), "'", unicode);
}

/** Returns the shortest text that round-trips to this float. On a tie, the decimal form wins over the scientific one. */
export function printFloat(value: number, otp: number): string {
  if (value === 0) return Object.is(value, -0) ? '-0.0' : '0.0';
  const sign = value < 0 ? '-' : '';
  const [mantissa = '', exponentText = '0'] = Math.abs(value).toExponential().split('e');
  const exponent = Number(exponentText);
  const digits = mantissa.replace('.', '');
  const scientific = `${digits.slice(0, 1)}.${digits.slice(1) || '0'}e${exponent}`;
  // OTP 23 only compares lengths; OTP 25 always uses an exponent beyond the range of exact integers.
  if (otp >= 25 && Math.abs(value) >= 2 ** 53) return sign + scientific;
  const decimal = decimalForm(digits, exponent);
  return sign + (decimal.length <= scientific.length ? decimal : scientific);
}

/** Characters between quotes with Erlang's escapes. */
export function printQuoted(codes: Iterable<number>, quote: '"' | "'", unicode: boolean): string {
  const quoteCode = quote.charCodeAt(0);
  let text = quote;
  for (const code of codes) text += code === quoteCode ? `\\${quote}` : escapeCharacter(code, unicode);
  return text + quote;
}

/** True if the code may occur in a list that prints as a string (the virtual machine's default range, even for `~tp`). */
export function isPrintable(code: number): boolean {
  return (code >= 32 && code <= 126) || (code >= 160 && code <= 255) || (code >= 8 && code <= 13) || code === 27;
}

export function codePoint(character: string): number {
  return character.codePointAt(0) ?? 0;
}

function decimalForm(digits: string, exponent: number): string {
  if (exponent < 0) return `0.${'0'.repeat(-exponent - 1)}${digits}`;
  const whole = digits.slice(0, exponent + 1).padEnd(exponent + 1, '0');
  return `${whole}.${digits.slice(exponent + 1) || '0'}`;
}

function escapeCharacter(code: number, unicode: boolean): string {
  const named = namedEscapes.get(code);
  if (named !== undefined) return named;
  if (code < 32 || (code > 126 && code < 160)) return `\\${code.toString(8).padStart(3, '0')}`;
  if (code > 255 && !unicode) return `\\x{${code.toString(16).toUpperCase()}}`;
  return String.fromCodePoint(code);
}

/** A binary's text; only the list of bytes may be broken over lines. */
export interface BinaryText {
  readonly text: string;
  readonly breakable: boolean;
}

const plainAscii = /^[ !#-[\]-~]+$/;
/** OTP 27 reads the whole binary before it decides, OTP 29 does not. The behaviour of 28 is unknown. */
const firstOtpThatStopsEarly = 28;
const replacementCharacter = '\ufffd';
const encoder = new TextEncoder();
const lossyDecoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** Prints a binary as `<<"text">>` if it is printable, else as bytes. `~p` reads bytes as Latin-1; `~tp` tries UTF-8 first. */
export function printBinary(value: string | Uint8Array, otp: number, unicode: boolean): BinaryText {
  if (value.length === 0) return { text: '<<>>', breakable: false };
  if (typeof value === 'string' && plainAscii.test(value)) return { text: `<<"${value}">>`, breakable: false };
  const bytes = typeof value === 'string' ? encoder.encode(value) : value;
  if (unicode) {
    const reading = readUnicode(bytes, otp >= firstOtpThatStopsEarly);
    if (reading === 'unprintable') return asBytes(bytes);
    if (reading !== 'not UTF-8') return asText(reading, reading.length < bytes.length ? '/utf8' : '');
  }
  return bytes.every(isPrintable) ? asText(bytes, '') : asBytes(bytes);
}

function asText(codes: Iterable<number>, suffix: string): BinaryText {
  return { text: `<<${printQuoted(codes, '"', true)}${suffix}>>`, breakable: false };
}

function asBytes(bytes: Uint8Array): BinaryText {
  return { text: `<<${bytes.join(',')}>>`, breakable: true };
}

/**
 * Decodes UTF-8. If an unprintable character precedes invalid bytes, the result is 'unprintable' with `stopEarly`, else
 * 'not UTF-8'.
 */
function readUnicode(bytes: Uint8Array, stopEarly: boolean): readonly number[] | 'unprintable' | 'not UTF-8' {
  const codes: number[] = [];
  let offset = 0;
  let printable = true;
  for (const character of lossyDecoder.decode(bytes)) {
    if (character === replacementCharacter && !isReplacementCharacter(bytes, offset)) return 'not UTF-8';
    const code = codePoint(character);
    printable &&= isPrintable(code);
    if (!printable && stopEarly) break;
    codes.push(code);
    offset += utf8Length(code);
  }
  return printable ? codes : 'unprintable';
}

function utf8Length(code: number): number {
  if (code < 0x80) return 1;
  if (code < 0x800) return 2;
  return code < 0x10000 ? 3 : 4;
}

function isReplacementCharacter(bytes: Uint8Array, offset: number): boolean {
  return bytes[offset] === 0xef && bytes[offset + 1] === 0xbf && bytes[offset + 2] === 0xbd;
}

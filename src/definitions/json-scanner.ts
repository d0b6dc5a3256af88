import { DataError } from '../errors.ts';
import { visible } from '../format/visible.ts';
import { mayHoldSecret } from '../text/hide-secrets.ts';

/** Receives the members of the top-level object. A list arrives item by item. */
export interface MemberListener {
  /** Announces a member. Returns whether `value` gets its text, or that of its items. */
  member(key: string, isList: boolean): boolean;
  value(key: string, json: string): void;
}

/** The hint names the file, line, column and cause, and shows the place. */
export class JsonSyntaxError extends DataError {}

/** The text is valid as far as it goes, so not even a lenient parser accepts it. */
export class TruncatedJson extends JsonSyntaxError {}

type State = 'value' | 'firstItem' | 'item' | 'firstKey' | 'key' | 'colon' | 'comma' | 'end';

const maxDepth = 500;
const maxValueLength = 32 * 1024 ** 2;
const plainCharacters = /[ !#-[\]-\uffff]*/y;
const wordCharacters = /[\w.+-]*/y;
const literal = /^(?:true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)$/;

const space = String.raw`[ \t\r\n]*`;
const plainString = `"${plainCharacters.source}"`;
const scalar = String.raw`${plainString}|true|false|null|-?(?:0|[1-9]\d{0,20})(?:\.\d{1,20})?`;
const objectOf = (value: string): string =>
  String.raw`\{${space}(?:${plainString}${space}:${space}(?:${value})${space}(?:,${space}(?=")|(?=\}))){0,50}\}`;
const plainList = String.raw`\[${space}(?:(?:${scalar})${space}(?:,${space}(?![\]\s])|(?=\]))){0,50}\]`;
/** A small valid object without escapes, as most items are. One match is much faster than a step for each token. */
const simpleItem = new RegExp(objectOf(`${scalar}|${plainList}|${objectOf(`${scalar}|${plainList}`)}`), 'y');

/** Checks JSON of any size piece by piece, and holds only one item at a time. Throws JsonSyntaxError, DataError. */
export class JsonScanner {
  /** Whether the top-level value is an object. */
  isObject = false;
  #state: State = 'value';
  readonly #closers: string[] = [];
  #inString = false;
  /** The latest piece, after the end of the one before it. */
  #text = '';
  #at = 0;
  #line = 1;
  #lineStart = 0;
  #key = '';
  #wantsItems = false;
  /** The key or value being collected: its depth, its start in the text, and its part from earlier pieces. */
  #capture: { depth: number; start: number; head: string } | undefined;

  private readonly name: string;
  private readonly listener: MemberListener;

  constructor(name: string, listener: MemberListener) {
    this.name = name;
    this.listener = listener;
  }

  write(piece: string, isLast = false): void {
    const dropped = Math.max(0, this.#at - 300);
    if (this.#capture !== undefined) {
      this.#capture.head += this.#text.slice(this.#capture.start, this.#at);
      this.#capture.start = this.#at - dropped;
      if (this.#capture.head.length > maxValueLength) throw this.#tooLarge('a single value of more than 32 MB');
    }
    this.#text = this.#text.slice(dropped) + piece;
    this.#at -= dropped;
    this.#lineStart -= dropped;
    while (this.#at < this.#text.length) {
      if (!(this.#inString ? this.#string(isLast) : this.#token(isLast))) return;
    }
    if (isLast && this.#state !== 'end')
      throw this.#fault('the text ends too early; it may be truncated', TruncatedJson);
  }

  /** Like `#token`, returns false if it needs the next piece. */
  #string(isLast: boolean): boolean {
    this.#at = this.#endOf(plainCharacters);
    const character = this.#text[this.#at];
    if (character === '"') {
      this.#at++;
      this.#inString = false;
      if (this.#state !== 'colon') this.#endValue();
      else if (this.#closers.length === 1) this.#key = JSON.parse(this.#takeCapture());
    } else if (character === '\\') {
      const next = this.#text.slice(this.#at + 1, this.#at + 6);
      if (next.length < 5 && !isLast) return false;
      if (!/^(["\\/bfnrt]|u[\da-fA-F]{4})/.test(next))
        throw this.#fault('an invalid escape; write a backslash as \\\\');
      this.#at += 2;
    } else if (character !== undefined) throw this.#fault('a line break or control character inside a string');
    return true;
  }

  #token(isLast: boolean): boolean {
    const character = this.#text[this.#at];
    const state = this.#state;
    const closer = this.#closers[this.#closers.length - 1];
    if (character === '\n') {
      this.#line++;
      this.#lineStart = ++this.#at;
    } else if (character === ' ' || character === '\t' || character === '\r') this.#at++;
    else if (state === 'end') throw this.#fault('text after the end of the JSON value');
    else if (character === closer && state !== 'value' && state !== 'colon') {
      if (state === 'item' || state === 'key') throw this.#fault(`a comma before ${closer}`);
      this.#closers.pop();
      this.#at++;
      this.#endValue();
    } else if (state === 'comma') this.#expect(',', closer === ']' ? 'item' : 'key', 'a comma or a closing bracket');
    else if (state === 'colon') this.#expect(':', 'value', 'a colon');
    else if (state === 'key' || state === 'firstKey') {
      if (this.#closers.length === 1) this.#startCapture();
      this.#expect('"', 'colon', 'a key in double quotes');
      this.#inString = true;
    } else return this.#simpleItem() || this.#value(character, isLast);
    return true;
  }

  /** Takes a whole item of a wanted list, if it is simple. Every other item, and every fault, is left to `#value`. */
  #simpleItem(): boolean {
    if (this.#closers.length !== 2 || !this.#wantsItems) return false;
    const start = this.#at;
    // A failed match sets the end to 0.
    const end = this.#endOf(simpleItem);
    if (end === 0) return false;
    const json = this.#text.slice(start, end);
    for (let at = json.indexOf('\n'); at !== -1; at = json.indexOf('\n', at + 1)) {
      this.#line++;
      this.#lineStart = start + at + 1;
    }
    this.#at = end;
    this.#state = 'comma';
    this.listener.value(this.#key, json);
    return true;
  }

  #value(character: string | undefined, isLast: boolean): boolean {
    const isWord = character !== '"' && character !== '{' && character !== '[';
    const end = isWord ? this.#endOf(wordCharacters) : this.#at + 1;
    if (end - this.#at > 10_000) throw this.#tooLarge('a number or word of more than 10,000 characters');
    if (isWord && end === this.#text.length && !isLast) return false;
    if (isWord && !literal.test(this.#text.slice(this.#at, end)))
      throw this.#unexpected('a string in double quotes, a number, true, false, null, a list or an object');
    const depth = this.#closers.length;
    if (depth > maxDepth) throw this.#tooLarge(`more than ${maxDepth} levels of nesting`);
    if (depth === 0) this.isObject = character === '{';
    else if (depth === 1 && this.isObject) {
      const isWanted = this.listener.member(this.#key, character === '[');
      this.#wantsItems = isWanted && character === '[';
      if (isWanted && !this.#wantsItems) this.#startCapture();
    } else if (depth === 2 && this.#wantsItems) this.#startCapture();
    this.#at = end;
    if (isWord) this.#endValue();
    else if (character === '"') this.#inString = true;
    else {
      this.#closers.push(character === '{' ? '}' : ']');
      this.#state = character === '{' ? 'firstKey' : 'firstItem';
    }
    return true;
  }

  #endValue(): void {
    this.#state = this.#closers.length === 0 ? 'end' : 'comma';
    if (this.#capture?.depth === this.#closers.length) this.listener.value(this.#key, this.#takeCapture());
  }

  #startCapture(): void {
    this.#capture = { depth: this.#closers.length, start: this.#at, head: '' };
  }

  #takeCapture(): string {
    const { head = '', start } = this.#capture ?? {};
    this.#capture = undefined;
    return head + this.#text.slice(start, this.#at);
  }

  #endOf(run: RegExp): number {
    run.lastIndex = this.#at;
    run.test(this.#text);
    return run.lastIndex;
  }

  #expect(character: string, next: State, description: string): void {
    if (this.#text[this.#at] !== character) throw this.#unexpected(description);
    this.#at++;
    this.#state = next;
  }

  #unexpected(expected: string): JsonSyntaxError {
    return this.#fault(/[/#]/.test(this.#text.charAt(this.#at)) ? 'JSON has no comments' : `expected ${expected}`);
  }

  #tooLarge(what: string): DataError {
    return new DataError(`${this.name} has no valid definitions: line ${this.#line} has ${what}`);
  }

  #fault(cause: string, Kind = JsonSyntaxError): JsonSyntaxError {
    const [text, at] = [this.#text, this.#at];
    const surroundings = (this.#capture?.head ?? '') + text.slice(Math.max(0, at - 300), at + 30);
    // Broken JSON does not show where a secret ends, so only the punctuation is shown near one.
    const hides = /^users$|parameters$/.test(this.#key) || mayHoldSecret(surroundings);
    const shown = (part: string) =>
      visible((hides ? part.replace(/[^\s{}[\]:,"]/g, '*') : part).replace(/[\t\r]/g, ' '));
    const before = shown(text.slice(Math.max(this.#lineStart, at - 40), at));
    const after = shown(text.slice(at, at + 30).replace(/[\r\n].*/s, ''));
    const place = `${this.name}:${this.#line}:${at - this.#lineStart + 1}`;
    return new Kind(`${this.name} is not valid JSON`, {
      hint: `${place}: ${cause}\n${before}${after}\n${' '.repeat(before.length)}^`,
    });
  }
}

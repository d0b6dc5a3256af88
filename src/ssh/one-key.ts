import { Socket } from 'node:net';
import ssh2 from 'ssh2';
import { whileSigning } from './agent-keys.ts';
import type { SshSettings } from './host.ts';
import type { Identity, KeyFile } from './identities.ts';
import type { InteractiveRunner, Login } from './login.ts';

/** The key is encrypted and prompting is not possible. */
class KeyLocked extends Error {}

/** Caches private keys in memory, so that a passphrase is prompted for once for all hosts. */
class UnlockedKeys<Key> {
  readonly #parse: (content: string, passphrase?: string) => Key | Error;
  readonly #keys = new Map<string, Promise<Key>>();

  constructor(parse: (content: string, passphrase?: string) => Key | Error) {
    this.#parse = parse;
  }

  /** Throws KeyLocked, or an Error that says why the file cannot be used. */
  open(file: KeyFile, ask: SshSettings['askSecret']): Promise<Key> {
    const key = this.#keys.getOrInsertComputed(file.path, () => this.#unlock(file, ask));
    // Do not cache a failure: the next host may be able to prompt.
    key.catch(() => this.#keys.delete(file.path));
    return key;
  }

  async #unlock(file: KeyFile, ask: SshSettings['askSecret']): Promise<Key> {
    if (!file.encrypted) return this.#usable(this.#parse(file.content));
    if (ask === undefined) throw new KeyLocked(`${file.path} is encrypted`);
    for (let attempt = 1; attempt <= 3; attempt += 1) {
      const passphrase = await ask(`${attempt > 1 ? 'Wrong passphrase. ' : ''}Passphrase for the key ${file.path}: `);
      if (passphrase === '') break;
      const key = this.#parse(file.content, passphrase);
      if (!(key instanceof Error)) return key;
      if (!/bad (passphrase|decrypt)|integrity|malformed/i.test(key.message)) throw key;
    }
    throw new Error('no correct passphrase was entered');
  }

  #usable(key: Key | Error): Key {
    if (key instanceof Error) throw key;
    return key;
  }
}

const { BaseAgent, OpenSSHAgent, utils } = ssh2;

const unlockedKeys = new UnlockedKeys((content, passphrase) => utils.parseKey(content, passphrase));

/** An agent with one key. It prompts for a passphrase only after the server agrees to the key. */
export class SingleKeyAgent extends BaseAgent<ssh2.ParsedKey> {
  readonly #identity: Identity;
  readonly #login: Login;
  readonly #ask: SshSettings['askSecret'];
  readonly #attended: InteractiveRunner;

  constructor(identity: Identity, login: Login, ask: SshSettings['askSecret'], attended: InteractiveRunner) {
    super();
    this.#identity = identity;
    this.#login = login;
    this.#ask = ask;
    this.#attended = attended;
  }

  override getIdentities(done: ssh2.IdentityCallback<ssh2.ParsedKey>): void {
    const { blob } = this.#identity;
    const parsed = blob ? Promise.resolve(utils.parseKey(blob)) : this.#privateKey();
    parsed.then(
      (key) => (key instanceof Error ? done(key) : done(undefined, [key])),
      (error: Error) => done(error),
    );
  }

  override sign(
    key: ssh2.ParsedKey,
    data: Buffer,
    options: ssh2.SigningRequestOptions | ssh2.SignCallback,
    done: ssh2.SignCallback = () => {},
  ): void {
    if (typeof options === 'function') {
      this.sign(key, data, {}, options);
      return;
    }
    const { agent } = this.#identity;
    const signing =
      agent === undefined
        ? this.#privateKey().then((privateKey) => privateKey.sign(data, options.hash))
        : this.#attended(() => whileSigning(agent, signWithAgent(agent, key, data, options))); // the agent may prompt for each use
    signing.then(
      (signature) => {
        this.#login.signed();
        done(undefined, signature);
      },
      (error: Error) => done(error),
    );
  }

  async #privateKey(): Promise<ssh2.ParsedKey> {
    const { file, name } = this.#identity;
    try {
      if (file === undefined) throw new Error('there is no such file');
      return await this.#attended(() => unlockedKeys.open(file, this.#ask));
    } catch (error) {
      if (error instanceof KeyLocked) this.#login.lock(name);
      else this.#login.skip(name, (error as Error).message);
      throw error;
    }
  }
}

function signWithAgent(
  socketPath: string,
  key: ssh2.ParsedKey,
  data: Buffer,
  options: ssh2.SigningRequestOptions,
): Promise<Buffer | undefined> {
  return new Promise((resolve, reject) => {
    const agent = new UnrefAgent(socketPath);
    agent.sign(key, data, options, (error, signature) => (error ? reject(error) : resolve(signature)));
  });
}

/** An agent client whose pending prompt does not keep the process alive after an aborted login. */
class UnrefAgent extends OpenSSHAgent {
  override getStream(done: ssh2.GetStreamCallback): void {
    super.getStream((error, stream) => {
      if (stream instanceof Socket) stream.unref();
      done(error, stream);
    });
  }
}

/** Seeded randomness for everything that runs in a scenario. */
import crypto from "node:crypto";
import Module from "node:module";
import { currentProcess, intercept, runOutside } from "./process.ts";

const BLOCK_BYTES = 4096;

/** The key stream of AES-CTR under a seed. */
export class RandomStream {
	readonly #cipher: crypto.Cipheriv;
	#block = Buffer.alloc(0);
	#used = 0;

	constructor(seed: string) {
		const key = crypto.hash("sha256", seed, "buffer");
		this.#cipher = crypto.createCipheriv("aes-256-ctr", key, Buffer.alloc(16));
	}

	/** Returns bytes that nobody else holds. */
	bytes(length: number): Buffer {
		if (this.#used + length > this.#block.length) {
			this.#block = this.#cipher.update(Buffer.alloc(Math.max(length, BLOCK_BYTES)));
			this.#used = 0;
		}
		this.#used += length;
		return this.#block.subarray(this.#used - length, this.#used);
	}

	/** Returns a uniform number in [0, 1). */
	uniform(): number {
		return this.bytes(6).readUIntLE(0, 6) / 2 ** 48;
	}

	/** Returns a uniform integer in [0, bound). */
	below(bound: number): number {
		return Math.floor(bound * this.uniform());
	}
}

export function simulateRandomness(): void {
	intercept(crypto, "randomFillSync", ({ host }, target: NodeJS.ArrayBufferView) => {
		const bytes = new Uint8Array(target.buffer, target.byteOffset, target.byteLength);
		bytes.set(host.system.random.bytes(bytes.length));
		return target;
	});
	// This is libsodium's source.
	intercept(globalThis.crypto, "getRandomValues", (_, target) => crypto.randomFillSync(target));
	intercept(crypto, "randomBytes", ({ host }, length) => Buffer.from(host.system.random.bytes(length)));
	intercept(crypto, "randomInt", ({ host }, first: number, second?: number) => {
		const [least, bound] = second === undefined ? [0, first] : [first, second];
		return least + host.system.random.below(bound - least);
	});
	intercept(crypto, "randomUUID", ({ host }) => {
		const digits = host.system.random.bytes(15).toString("hex");
		return digits.replace(/(.{8})(.{4})(.{3})(.{3})(.{12})/, "$1-$2-4$3-8$4-$5");
	});
	intercept(Math, "random", ({ host }) => host.system.random.uniform());

	// TensorFlow.js draws a number while it loads, which only the first scenario to need it would take from its stream.
	const modules = Module.prototype as unknown as { _compile(...given: unknown[]): unknown };
	intercept(modules, "_compile", function (_, ...given) {
		return runOutside(() => this._compile(...given));
	});
}

/** Vitest's hook draws a number for each module that it resolves, which only the first test to need one would take from its stream. */
export function keepHooksOutside(): void {
	const { registerHooks } = Module;
	Module.registerHooks = ({ resolve, ...hooks }) =>
		registerHooks({ ...hooks, ...(resolve && { resolve: resolveOnce(resolve) }) });
}

/** The hook also sends a message to Vitest's main process, and nodes repeat an `import()` for most tasks. */
function resolveOnce(resolve: Module.ResolveHookSync): Module.ResolveHookSync {
	const known = new Map<string, Module.ResolveFnOutput>();
	return (specifier, context, next) => {
		const ask = () => runOutside(() => resolve(specifier, context, next));
		if (currentProcess() === undefined) return ask();
		const key = `${specifier} ${context.parentURL} ${context.conditions}`;
		return { ...known.getOrInsertComputed(key, ask), shortCircuit: true };
	};
}

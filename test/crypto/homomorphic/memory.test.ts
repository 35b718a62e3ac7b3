/** The library's memory never shrinks: whatever is not given back is lost until the thread ends. */
import { expect, it, vi } from "vitest";
import { CommonFactor } from "#crypto/homomorphic/commonFactor.ts";
import { MatrixOwner, productLayout, VectorOwner } from "#crypto/homomorphic/maskedProducts.ts";
import { KeyPart, openSum, PublicKeyOfAll } from "#crypto/homomorphic/sharedKey.ts";

interface Memory {
	readonly buffer: ArrayBuffer;
}
interface Made {
	readonly instance: { readonly exports: Readonly<Record<string, unknown>> };
}
interface Library {
	readonly Memory: new () => Memory;
	instantiate(...args: unknown[]): Promise<Made>;
}
const library = (globalThis as unknown as { WebAssembly: Library }).WebAssembly;
const instantiate = library.instantiate;
let memory: Memory | undefined;
vi.spyOn(library, "instantiate").mockImplementation(async (...args) => {
	const made = await instantiate(...args);
	memory = Object.values(made.instance.exports).find((one) => one instanceof library.Memory) as Memory;
	return made;
});

/** Looks like a ciphertext to this node, and is none to the library. */
const cut = (ciphertext: Uint8Array) => ciphertext.subarray(0, -8);

const vector = Float64Array.from({ length: 100 }, (_, i) => i);
const layout = productLayout(128, 3, 100);
const matrix = Float64Array.from({ length: 300 }, (_, i) => i);

async function products(): Promise<void> {
	const owner = await VectorOwner.create(128);
	const other = await MatrixOwner.create(128, owner.publicKey);
	const encrypted = owner.encrypt(vector);
	owner.open(other.multiply([encrypted], [matrix], layout).replies, layout);
	expect(() => other.multiply([cut(encrypted)], [matrix], layout)).toThrow("library rejected");
	owner.free();
	other.free();
}

async function sums(): Promise<void> {
	const context = { securityBits: 128, common: new Uint8Array(32) } as const;
	const part = await KeyPart.create(context, 0);
	const key = await PublicKeyOfAll.create(context, [part.publicPart], 0);
	const encrypted = key.encrypt(BigUint64Array.of(1n));
	const sum = key.sum([encrypted]);
	await openSum(128, sum, [part.decryptPart(sum)]);
	await expect(openSum(128, sum, [])).rejects.toThrow("cannot be decrypted");
	expect(() => key.sum([{ ...encrypted, content: cut(encrypted.content) }])).toThrow("library rejected");
	part.free();
	key.free();
}

it("stays flat over many keys, ciphertexts and refusals", { tags: "slow", timeout: 60_000 }, async () => {
	const rounds = async (count: number) => {
		for (let i = 0; i < count; i++) {
			await products();
			await sums();
		}
		return memory?.buffer.byteLength as number;
	};
	const before = await rounds(2);
	expect(before).toBeGreaterThan(2 ** 20);
	// A proof is a lot of work, and the same each time.
	const prove = vi.spyOn(CommonFactor.prototype, "prove").mockReturnValue(new Uint8Array());
	await rounds(12);
	prove.mockRestore();
	expect(await rounds(1)).toBe(before);
});

/**
 * Ed25519 verification with a table for each signer (a comb: Lim and Lee 1994), since the same members sign again and
 * again. Each signature is checked by itself, by the rules of node:crypto: S < l, R is not of small order, and
 * [S]B - [k mod l]A encodes to the very bytes of R, without the cofactor (RFC 8032, section 5.1.7). A batch would accept
 * signatures that a single check refuses, and members would disagree (Chalkias, Garillot, Nikolaenko 2020).
 */
import { hash } from "node:crypto";
import { equalBytes, fromHex } from "../encoding.ts";
import { encodedInteger, integerOf } from "../littleEndian.ts";
import { type WasmGlobal, wasmInstance } from "../wasmModule.ts";
import { fusedCurve25519, POINT_BYTES } from "./curve25519.ts";
import { CURVE25519_BYTES } from "./curve25519Bytes.ts";
import { isSmallOrder } from "./smallOrder.ts";

/** l */
const ORDER = 2n ** 252n + 27742317777372353535851937790883648493n;
/** B */
const BASE_POINT = "5866666666666666666666666666666666666666666666666666666666666666";
const COMB_BYTES = 64 * 160;

interface Kernel {
	readonly memory: { readonly buffer: ArrayBuffer };
	readonly firstAt: WasmGlobal;
	readonly secondAt: WasmGlobal;
	readonly encodedAt: WasmGlobal;
	readonly firstCombAt: WasmGlobal;
	readonly secondCombAt: WasmGlobal;
	comb(): number;
	combine(): void;
}

/** Whether 64 bytes are one key's signature of the message. */
export type Verifier = (message: Uint8Array, signature: Uint8Array) => boolean;

let combs: Combs | undefined;

/**
 * Takes 10 KiB for as long as it is kept.
 * @param publicKey 32 bytes, not of small order
 * @returns undefined for a key that is not on the curve, and on a processor without fused multiply-add
 */
export function combVerifier(publicKey: Uint8Array): Verifier | undefined {
	if (fusedCurve25519() === undefined) return undefined;
	combs ??= new Combs();
	return combs.verifierOf(Uint8Array.from(publicKey));
}

/** The kernel's first comb is that of B, its second that of -A. */
class Combs {
	readonly #kernel = wasmInstance<Kernel>(CURVE25519_BYTES);
	readonly #s = this.#view(this.#kernel.firstAt, POINT_BYTES);
	readonly #k = this.#view(this.#kernel.secondAt, POINT_BYTES);
	readonly #point = this.#view(this.#kernel.encodedAt, POINT_BYTES);
	readonly #comb = this.#view(this.#kernel.secondCombAt, COMB_BYTES);

	constructor() {
		this.#point.set(fromHex(BASE_POINT));
		this.#kernel.comb();
		this.#view(this.#kernel.firstCombAt, COMB_BYTES).set(this.#comb);
	}

	verifierOf(publicKey: Uint8Array): Verifier | undefined {
		this.#point.set(publicKey);
		this.#point[31] = (publicKey[31] as number) ^ 0x80;
		if (this.#kernel.comb() === 0) return undefined;
		const comb = this.#comb.slice();
		return (message, signature) => this.#verify(publicKey, comb, message, signature);
	}

	#verify(publicKey: Uint8Array, comb: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean {
		if (signature.length !== 2 * POINT_BYTES) return false;
		// Copies: a view of so few bytes would have V8 allocate a buffer for them.
		const r = signature.slice(0, POINT_BYTES);
		this.#s.set(signature.slice(POINT_BYTES));
		if (integerOf(this.#s) >= ORDER || isSmallOrder(r)) return false;
		const k = Buffer.from(hash("sha512", Buffer.concat([r, publicKey, message]), "binary"), "binary");
		this.#k.set(encodedInteger(BigInt(`0x${k.reverse().toString("hex")}`) % ORDER));
		this.#comb.set(comb);
		this.#kernel.combine();
		return equalBytes(this.#point, r);
	}

	#view(at: WasmGlobal, sizeBytes: number): Uint8Array {
		return new Uint8Array(this.#kernel.memory.buffer, at.value, sizeBytes);
	}
}

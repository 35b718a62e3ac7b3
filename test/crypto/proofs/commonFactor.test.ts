import { expect, it } from "vitest";
import {
	addElements,
	hashToElement,
	IDENTITY,
	multiply,
	multiplyBase,
	randomScalar,
	subtractElements,
} from "#crypto/primitives/ristretto255.ts";
import { proveCommonFactor, verifyCommonFactor } from "#crypto/proofs/commonFactor.ts";
import { Transcript } from "#crypto/proofs/transcript.ts";

const joined = (elements: readonly Uint8Array[]) => new Uint8Array(Buffer.concat(elements));
const transcript = new Transcript("test").absorb("session 1", "sender 1");
const secret = randomScalar();
const bases = Array.from({ length: 20 }, (_, i) => hashToElement("test/base", i));
const images = bases.map((base) => multiply(secret, base));
const statement = { transcript, publicKey: multiplyBase(secret), bases: joined(bases) };
const proof = proveCommonFactor({ ...statement, images: joined(images), secret });
const verify = (changed: object) =>
	verifyCommonFactor({ ...statement, images: joined(images), proof, ...changed });

it("convinces that one secret was used on all, for its session alone", () => {
	expect(verify({})).toBe(true);
	expect(verify({ transcript: new Transcript("test").absorb("session 2", "sender 1") })).toBe(false);
	expect(verify({ publicKey: multiplyBase(randomScalar()) })).toBe(false);
	expect(verify({ proof: new Uint8Array(64) })).toBe(false);
	expect(verify({ proof: new Uint8Array() })).toBe(false);
});

it("finds one wrong image, and errors that cancel each other", () => {
	const [first, second] = images as [Uint8Array, Uint8Array];
	const error = hashToElement("test/error");
	const cancelled = images.with(0, addElements(first, error)).with(1, subtractElements(second, error));
	for (const wrong of [
		images.with(7, multiply(randomScalar(), bases[7] as Uint8Array)),
		images.with(0, second).with(1, first),
		cancelled,
		images.with(3, IDENTITY),
		images.with(3, new Uint8Array(32).fill(255)),
		images.slice(1),
	])
		expect(verify({ images: joined(wrong) })).toBe(false);
	// A prover that says so cannot convince either.
	const claimed = { ...statement, images: joined(cancelled) };
	expect(verifyCommonFactor({ ...claimed, proof: proveCommonFactor({ ...claimed, secret }) })).toBe(false);
});

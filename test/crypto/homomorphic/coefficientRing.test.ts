import { expect, it } from "vitest";
import { viewBytes } from "#crypto/encoding/byteParts.ts";
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { CoefficientRing } from "#crypto/homomorphic/coefficientRing.ts";

it("writes and reads the library's files as the library does", async () => {
	const ring = await CoefficientRing.open(128);
	const { seal, context } = ring.opened;
	const key = new seal.KeyGenerator(context).secretKey();
	const encryptor = new seal.Encryptor(context, new seal.KeyGenerator(context, key).createPublicKey());
	const numbers = ring.uniform();
	const encrypted = new seal.Ciphertext();
	encryptor.encrypt(ring.plaintext(numbers), encrypted);
	const [first, second] = ring.polynomialsOf(encrypted);
	expect(equalBytes(ring.written(first, second), ring.write(encrypted))).toBe(true);
	const plain = new seal.Plaintext();
	new seal.Decryptor(context, key).decrypt(ring.ciphertextOf(first, second), plain);
	expect(equalBytes(viewBytes(ring.coefficientsOf(plain)), viewBytes(numbers))).toBe(true);
	expect(first.every((word, i) => word < (ring.primes[Math.floor(i / ring.degree)] as bigint))).toBe(true);
});

it("refuses ciphertexts that are compressed, or in a form that is not added up", async () => {
	const ring = await CoefficientRing.open(128);
	const { seal, context } = ring.opened;
	const generator = new seal.KeyGenerator(context);
	const encrypted = new seal.Ciphertext();
	new seal.Encryptor(context, generator.createPublicKey()).encryptZero(encrypted);
	const changed = (at: number) => ring.write(encrypted).map((byte, i) => (i === at ? 1 : byte));
	const compressed = [seal.ComprModeType.zlib, seal.ComprModeType.zstd].map(
		(mode) => encrypted.saveToArray(mode) as Uint8Array,
	);
	for (const bytes of [...compressed, changed(94), changed(48)])
		expect(() => ring.read(bytes)).toThrow(expect.objectContaining({ code: "encryption.malformed" }));
	expect(ring.read(ring.write(encrypted)).size()).toBe(2);
});

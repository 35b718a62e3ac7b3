import { createPrivateKey, createPublicKey, diffieHellman } from "node:crypto";
import sodium from "libsodium-wrappers-sumo";
import { expect, it } from "vitest";
import { Curve25519, curveBuilds, openCurve25519, POINT_BYTES } from "#crypto/primitives/curve/curve25519.ts";
import { randomBytes } from "#crypto/primitives/random.ts";

const PRIME = 2n ** 255n - 19n;
const kinds = curveBuilds().map((build) => [build.name, new Curve25519(build)] as const);

const each = (points: Uint8Array) =>
	Array.from({ length: points.length / POINT_BYTES }, (_, i) =>
		points.subarray(i * POINT_BYTES, (i + 1) * POINT_BYTES),
	);
const joined = (points: readonly Uint8Array[]) => Uint8Array.from(points.flatMap((point) => [...point]));
const numberOf = (point: Uint8Array) => BigInt(`0x${Buffer.from(point).reverse().toString("hex")}`);
function encoded(value: bigint): Uint8Array {
	return Uint8Array.from(Buffer.from(value.toString(16).padStart(64, "0"), "hex").reverse());
}

function power(base: bigint, exponent: bigint): bigint {
	let [result, square] = [1n, base % PRIME];
	for (let rest = exponent; rest > 0n; rest >>= 1n) {
		if (rest & 1n) result = (result * square) % PRIME;
		square = (square * square) % PRIME;
	}
	return result;
}

function byOpenSsl(scalar: Uint8Array, point: Uint8Array): Uint8Array {
	const prefix = Buffer.from("302e020100300506032b656e04220420", "hex");
	const der = { key: Buffer.concat([prefix, scalar]), format: "der", type: "pkcs8" } as const;
	const jwk = { kty: "OKP", crv: "X25519", x: Buffer.from(point).toString("base64url") };
	const publicKey = createPublicKey({ key: jwk, format: "jwk" });
	return new Uint8Array(diffieHellman({ privateKey: createPrivateKey(der), publicKey }));
}

it.each(kinds)("multiplies on %s as OpenSSL does, an odd number, too, and any encoding", (_, curve) => {
	const points = [
		...each(randomBytes(41 * POINT_BYTES)),
		encoded(PRIME + 9n),
		encoded(PRIME - 2n),
		encoded(2n),
	];
	for (const scalar of [randomBytes(32), new Uint8Array(32), new Uint8Array(32).fill(255)])
		expect(each(curve.multiply(scalar, joined(points)))).toEqual(points.map((one) => byOpenSsl(scalar, one)));
	expect(curve.multiply(randomBytes(32), new Uint8Array())).toHaveLength(0);
	expect(() => curve.multiply(randomBytes(32), new Uint8Array(33))).toThrow(
		expect.objectContaining({ code: "crypto.bad_length" }),
	);
});

it.each(kinds)("maps hashes on %s as RFC 9380 does", (_, curve) => {
	const hashes = [...each(randomBytes(41 * POINT_BYTES)), new Uint8Array(32), new Uint8Array(32).fill(255)];
	const curvePoint = (hash: Uint8Array) => {
		const r = numberOf(hash) % 2n ** 255n;
		const x = (PRIME - 486662n) * power(1n + 2n * r * r, PRIME - 2n);
		const isOnCurve = power(x ** 3n + 486662n * x ** 2n + x, (PRIME - 1n) / 2n) !== PRIME - 1n;
		return encoded((isOnCurve ? x : (PRIME - 1n) * (x + 486662n)) % PRIME);
	};
	expect(each(curve.map(joined(hashes)))).toEqual(hashes.map(curvePoint));
});

it("multiplies and maps one point less than a batch has", () => {
	const points = randomBytes(4095 * POINT_BYTES);
	const last = points.subarray(-POINT_BYTES);
	const [curve, scalar] = [openCurve25519(), randomBytes(32)];
	expect(curve.multiply(scalar, points).subarray(-POINT_BYTES)).toEqual(curve.multiply(scalar, last));
	expect(curve.map(points).subarray(-POINT_BYTES)).toEqual(curve.map(last));
});

it("has the neutral element come out as zeros", () => {
	for (const small of [0n, 1n, PRIME - 1n]) {
		const products = each(openCurve25519().multiply(randomBytes(32), joined([encoded(9n), encoded(small)])));
		expect(products[1]).toEqual(new Uint8Array(32));
	}
});

it.each(kinds)("maps and multiplies elements of ristretto255 on %s as libsodium does", async (_, curve) => {
	await sodium.ready;
	const hashes = Array.from({ length: 21 }, () => randomBytes(64));
	const elements = hashes.map((hash) => sodium.crypto_core_ristretto255_from_hash(hash));
	expect(each(curve.mapElements(joined(hashes)))).toEqual(elements);
	for (const scalar of [2n, 12n, 2n ** 253n + 2n ** 100n].map(encoded)) {
		const reduced = sodium.crypto_core_ristretto255_scalar_add(scalar, new Uint8Array(32));
		const products = elements.map((element) => sodium.crypto_scalarmult_ristretto255(reduced, element));
		expect(each(curve.multiplyElements(scalar, joined(elements))!)).toEqual(products);
	}
	// Neutral; and even numbers that stand for no element.
	const none = [0n, 2n, PRIME - 3n]
		.map(encoded)
		.filter((one) => !sodium.crypto_core_ristretto255_is_valid_point(one));
	expect(none.length).toBeGreaterThan(0);
	for (const other of [...none, new Uint8Array(32)])
		expect(curve.multiplyElements(encoded(2n), joined([elements[0]!, other]))).toBeUndefined();
});

/**
 * Group operations for Diffie-Hellman PSI (Meadows 1986; Huberman, Franklin and Hogg 1999). Each party
 * multiplies its own hashed keys and the other party's points by its secret, so equal keys yield equal
 * points.
 *
 * Points are Curve25519 u coordinates, multiplied with X25519 (RFC 7748). Keys are hashed to the curve with
 * Elligator 2. A hash used directly as a coordinate would fall on either the curve or its twist, stay there
 * under multiplication, and so leak one bit about the key.
 */
import { openCurve25519 } from "../primitives/curve/curve25519.ts";
import { badPoint, isCanonical } from "./encodings.ts";

export const POINT_BYTES = 32;
/** The size of a blinding secret. */
export const BLIND_BYTES = 32;

const curve = openCurve25519();

/** Maps key hashes of {@link POINT_BYTES} each to points with unknown discrete logarithms. */
export function pointsOfHashes(hashes: Uint8Array): Uint8Array {
	return curve.map(hashes);
}

/**
 * Multiplies each point by the blind.
 * @param blind {@link BLIND_BYTES} from the system CSPRNG, used for one session only
 * @param points {@link POINT_BYTES} each
 * @throws AlthingError `psi.bad_point` for non-canonical encodings, and for small-order points, whose
 *   products the sender could recognize
 */
export function multiplyPoints(blind: Uint8Array, points: Uint8Array): Uint8Array {
	if (points.length % POINT_BYTES !== 0) throw badPoint();
	const words = new DataView(points.buffer, points.byteOffset, points.length);
	for (let at = 0; at < points.length; at += POINT_BYTES) if (!isCanonical(words, at)) throw badPoint();
	const products = curve.multiply(blind, points);
	const results = new DataView(products.buffer);
	for (let at = 0; at < products.length; at += POINT_BYTES) if (isZero(results, at)) throw badPoint();
	return products;
}

function isZero(words: DataView, at: number): boolean {
	for (let word = 0; word < POINT_BYTES; word += 4) if (words.getUint32(at + word, true) !== 0) return false;
	return true;
}

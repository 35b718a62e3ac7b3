/**
 * Points for private set intersection by Diffie and Hellman (Meadows 1986; Huberman, Franklin and Hogg 1999): each
 * party multiplies its own hashed keys and the other's by a secret, and equal keys come to equal points whoever began.
 *
 * Points are u coordinates of Curve25519 and multiplied by X25519 (RFC 7748). Keys are hashed onto the curve by
 * Elligator 2. Taken for a coordinate as it is, a hash lies on the curve or on its twist, stays there whatever it is
 * multiplied by, and so tells a bit of the key.
 */
import { openCurve25519 } from "../primitives/curve/curve25519.ts";
import { badPoint, isCanonical } from "./encodings.ts";

export const POINT_BYTES = 32;
/** Of a secret that points are multiplied by. */
export const BLIND_BYTES = 32;

const curve = openCurve25519();

/**
 * @param hashes of keys, {@link POINT_BYTES} each
 * @returns a point for each, in their order; nobody knows their logarithms
 */
export function pointsOfHashes(hashes: Uint8Array): Uint8Array {
	return curve.map(hashes);
}

/**
 * Each point, so many times.
 * @param blind {@link BLIND_BYTES} from the system's generator, of one session alone
 * @param points {@link POINT_BYTES} each
 * @throws AlthingError `psi.bad_point` for bytes that are no point in their one encoding, and for points of small
 *   order, which tell whoever sent them that the result is none of a key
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

/** The points of order 1, 2, 4 and 8 on edwards25519. */
import { toHex } from "../../encoding/cbor.ts";

/** The y coordinates of these points, in canonical and non-canonical form, with the sign bit cleared. */
const SMALL_ORDER = new Set([
	"0000000000000000000000000000000000000000000000000000000000000000",
	"0100000000000000000000000000000000000000000000000000000000000000",
	"26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05",
	"c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a",
	"ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
	"edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
	"eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
]);

/**
 * Whether 32 bytes encode a small-order point. Anyone can forge signatures under such a key, so its owner
 * could repudiate them all.
 */
export function isSmallOrder(point: Uint8Array): boolean {
	const y = new Uint8Array(point);
	y[31] = (y[31] ?? 0) & 0x7f;
	return SMALL_ORDER.has(toHex(y));
}

/** Carries each site's own doubles in a sum of counts. One site writes each count, so the sum hides nothing. */

/** A double travels as four counts of 16 bits, so it needs no span and loses no digit. */
const PIECES = 4;

export interface OwnShape {
	/** The most values of one site. */
	readonly values: number;
	readonly sites: number;
}

/** Returns the length of the sum. */
export function countOwnPieces({ values, sites }: OwnShape): number {
	return PIECES * values * sites;
}

export function encodeOwnValues(shape: OwnShape, site: number, values: ArrayLike<number>): Float64Array {
	const length = countOwnPieces(shape);
	const bytes = new DataView(new ArrayBuffer(2 * length));
	for (let i = 0; i < values.length; i++) bytes.setFloat64(8 * (site * shape.values + i), values[i]!);
	return Float64Array.from({ length }, (_, piece) => bytes.getUint16(2 * piece));
}

/** Returns each site's values, padded with zeros. */
export function decodeOwnValues(shape: OwnShape, totals: Float64Array): Float64Array[] {
	const bytes = new DataView(new ArrayBuffer(2 * totals.length));
	for (const [piece, total] of totals.entries()) bytes.setUint16(2 * piece, total);
	return Array.from({ length: shape.sites }, (_, site) =>
		Float64Array.from({ length: shape.values }, (_, i) => bytes.getFloat64(8 * (site * shape.values + i))),
	);
}

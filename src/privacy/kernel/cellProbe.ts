/** Tests a sparse sum's rule for state. It must run before any record is read, or its refusal could depend on them. */
import { isDeepStrictEqual } from "node:util";
import { misuse } from "./custody.ts";

/** A rule's function, and the arrays from which it reads a unit of up to `room` rows. */
export interface CellWindow {
	readonly room: number;
	readonly arrays: readonly Float64Array[];
	readonly write: (rows: number) => void;
}

/** They move a running minimum and maximum. */
const EXTREMES = [-(2 ** 20), 2 ** 20];

/**
 * Writes made-up rows, and again in both directions. Each has one code in all fields, or in one field among zeros.
 * @param terms the list to which the window's function appends its terms
 * @param landmarks for each array. Only an array that has a list gets further codes: invalid labels, for example, would
 *   leave the optimized function slower
 * @throws AlthingError `privacy.misuse` if a row's terms change
 */
export function requireNoState(
	window: CellWindow,
	terms: number[],
	landmarks: readonly (readonly number[] | undefined)[],
): void {
	const { room, arrays, write } = window;
	const writeUnit = (fields: readonly Float64Array[], code: number, rows: number) => {
		for (const array of arrays) array.fill(0);
		for (const array of fields) array.fill(code, 0, (rows * array.length) / room);
		try {
			write(rows);
		} catch {
			// A made-up row need not be valid.
		}
		return terms.splice(0);
	};

	// A missing value comes first and ones last, because a rule might fill a gap from the row before.
	const rows = [Number.NaN, 0].map((code) => ({ fields: arrays, code }));
	for (const [i, array] of arrays.entries()) {
		const own = landmarks[i];
		if (own !== undefined)
			for (const code of [Number.NaN, ...own, ...EXTREMES]) rows.push({ fields: [array], code });
	}
	rows.push({ fields: arrays, code: 1 });
	const written = rows.map((row) => ({ ...row, first: writeUnit(row.fields, row.code, 1) }));

	// A rule may draw among several rows, so only what they leave behind is compared.
	if (room > 1) for (const { fields, code } of rows) writeUnit(fields, code, room);

	for (const { fields, code, first } of [...written, ...written.toReversed()])
		if (!isDeepStrictEqual(writeUnit(fields, code, 1), first))
			throw misuse("a unit's terms depend on the units before it");
}

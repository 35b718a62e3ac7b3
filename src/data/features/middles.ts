/**
 * Resolves `missing: middle` in what a user writes. A schema is stored, signed and sent with the value, so that members
 * on any release read it alike.
 */
import { z } from "zod";

/** As the value of `missing`, it stands for the midpoint of the column's bounds. */
export const MIDDLE = "middle";

/** No job holds a column deeper than this. */
const MAX_DEPTH = 12;

const middled = z.object({
	missing: z.literal(MIDDLE),
	bounds: z.union([z.tuple([z.number(), z.number()]), z.tuple([z.iso.date(), z.iso.date()])]),
});

/** Returns the midpoint of two numbers, or of two dates in the form 1980-12-31. */
export function middleOf([least, largest]: readonly [number, number] | readonly [string, string]):
	| number
	| string {
	if (typeof least === "number") return least / 2 + Number(largest) / 2;
	return new Date((Date.parse(least) + Date.parse(String(largest))) / 2).toISOString().slice(0, 10);
}

/** Returns a schema or a job, before it is validated, with each `missing: middle` replaced by its value. */
export function withMiddles(value: unknown): unknown {
	return resolved(value, MAX_DEPTH);
}

function resolved(value: unknown, depth: number): unknown {
	if (typeof value !== "object" || value === null || depth === 0) return value;
	if (Array.isArray(value)) return value.map((one) => resolved(one, depth - 1));
	if (![Object.prototype, null].includes(Object.getPrototypeOf(value))) return value;

	const column = "missing" in value ? middled.safeParse(value).data : undefined;
	if (column !== undefined) return { ...value, missing: middleOf(column.bounds) };
	return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, resolved(one, depth - 1)]));
}

/** Defines how the results of one family of reference vectors are computed. */
import { z } from "zod";
import { AlthingError } from "../../crypto/error.ts";

/** Computed values, keyed as in an entry's `expected`. An order without a value is null. */
export type Figures = Readonly<Record<string, number | readonly number[]>>;

/** A family of reference vectors. */
export interface Family {
	/**
	 * @param primary the quantity that the entry is about; others may be omitted
	 * @throws AlthingError for parameters this family does not have, or values out of range
	 */
	readonly evaluate: (params: unknown, primary: string) => Figures;
	/**
	 * The same values, computed with the reference library's RDP at fractional orders (`librarySeries.ts`)
	 * where that matters.
	 */
	readonly byLibrarySeries?: (params: unknown) => Figures;
}

/**
 * Defines a family with parameters of this shape. Unknown parameters are refused, because they could change
 * the meaning.
 */
export function family<Shape extends z.ZodRawShape>(
	shape: Shape,
	evaluate: (params: z.infer<z.ZodObject<Shape>>, primary: string) => Figures,
	byLibrarySeries?: (params: z.infer<z.ZodObject<Shape>>) => Figures,
): Family {
	const schema = z.strictObject(shape);
	const read = (params: unknown): z.infer<z.ZodObject<Shape>> => {
		const parsed = schema.safeParse(params);
		if (parsed.success) return parsed.data as z.infer<z.ZodObject<Shape>>;
		const issue = parsed.error.issues[0];
		throw new AlthingError(
			"vectors.unknown_params",
			`at "${issue?.path.join(".") ?? ""}": ${issue?.message ?? "unknown shape"}`,
		);
	};
	return {
		evaluate: (params, primary) => evaluate(read(params), primary),
		...(byLibrarySeries === undefined
			? {}
			: { byLibrarySeries: (params: unknown) => byLibrarySeries(read(params)) }),
	};
}

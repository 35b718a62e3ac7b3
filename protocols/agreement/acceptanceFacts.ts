/** What an acceptance states about the member's budget and file, besides the acceptance itself. */
import { z } from "zod";

export const budgetLimitsSchema = z.strictObject({
	epsilonLimit: z.number().positive().max(1e6),
	deltaLimit: z.number().min(1e-30).lt(1),
	weights: z.enum(["broad", "peaked"]),
});
/** The limits by which a dataset's account composes its charges. */
export type BudgetLimits = z.infer<typeof budgetLimitsSchema>;

/** A job's schema has room for fewer columns than this. */
const MAX_COLUMNS = 4096;

/** With this much from each of the most members that a federation can have, a job's start still fits in one message. */
const MAX_NAMES_BYTES = 8192;
/** Upper bounds on what the encoding adds to a text, and to the texts of a column. */
const OVERHEAD_BYTES = { text: 3, column: 24 };
const MAX_NAME_LENGTH = 200;

/** Members print each other's names, so these have no control characters or line breaks. */
const categoryName = z
	.string()
	.min(1)
	.max(MAX_NAME_LENGTH)
	.refine((text) => !/[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}]/u.test(text));
const columnNamesSchema = z.strictObject({
	column: z.int().min(0).lt(MAX_COLUMNS),
	values: z.array(categoryName).min(1).max(MAX_NAMES_BYTES),
});
type ColumnNames = z.infer<typeof columnNamesSchema>;

function countTextBytes(text: string): number {
	return OVERHEAD_BYTES.text + Buffer.byteLength(text);
}

function countNamesBytes(named: readonly ColumnNames[]): number {
	const texts = named.flatMap(({ values }) => values);
	return texts.reduce((sum, text) => sum + countTextBytes(text), named.length * OVERHEAD_BYTES.column);
}

/**
 * Returns the first valid names that fit in an acceptance, or undefined if there are none. They are sorted, so that their
 * order does not reveal which are more frequent.
 */
export function fitNamedCategories(
	names: readonly { readonly column: number; readonly text: string }[],
): ColumnNames[] | undefined {
	const kept = new Map<number, Set<string>>();
	let leftBytes = MAX_NAMES_BYTES;
	for (const { column, text } of names) {
		if (!categoryName.safeParse(text).success || kept.get(column)?.has(text)) continue;
		leftBytes -= countTextBytes(text) + (kept.has(column) ? 0 : OVERHEAD_BYTES.column);
		if (leftBytes < 0) break;
		kept.set(column, (kept.get(column) ?? new Set<string>()).add(text));
	}
	const named = [...kept].map(([column, values]) => ({ column, values: [...values].sort() }));
	return named.length === 0 ? undefined : named.sort((a, b) => a.column - b.column);
}

export const acceptanceFactsSchema = z.strictObject({
	/**
	 * Stated for a measurement that a training follows. Ledgers with other limits count the same training differently, and
	 * the proposer fits it to all of them.
	 */
	budgetLimits: budgetLimitsSchema.optional(),
	/** Whether the member leaves out its oldest deliveries, because their budget is spent. */
	omitsDeliveries: z.literal(true).optional(),
	/** Stated for a job that takes the members' files: the features that this member's file lacks, as indices from 0. */
	absentColumns: z.array(z.int().min(0).lt(MAX_COLUMNS)).min(1).max(MAX_COLUMNS).optional(),
	/** Stated for a training without noise: by the index of a feature, this member's frequent categories that the job does not list. */
	namedCategories: z
		.array(columnNamesSchema)
		.min(1)
		.max(MAX_COLUMNS)
		.refine((named) => countNamesBytes(named) <= MAX_NAMES_BYTES)
		.optional(),
});
export type AcceptanceFacts = z.infer<typeof acceptanceFactsSchema>;

/** Returns only the facts that are present, because canonical CBOR cannot encode `undefined`. */
export function pickFacts({
	budgetLimits,
	omitsDeliveries,
	absentColumns,
	namedCategories,
}: AcceptanceFacts): AcceptanceFacts {
	return {
		...(budgetLimits && { budgetLimits }),
		...(omitsDeliveries && { omitsDeliveries }),
		...(absentColumns && { absentColumns }),
		...(namedCategories && { namedCategories }),
	};
}

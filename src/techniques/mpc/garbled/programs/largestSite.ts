/**
 * Finds the organization with the most records, or the largest sum or mean of a column, without revealing any
 * amount.
 */
import { z } from "zod";
import type { Bit, Row } from "#crypto/mpc/circuits/circuit.ts";
import { constant, isLess } from "#crypto/mpc/circuits/integers.ts";
import type { QueryRecords } from "#src/techniques/queries/records.ts";
import { rangeOf } from "#src/techniques/queries/values.ts";
import { FINE_STEPS, groupKeys, localGroups, STEPS } from "../../programs/common/recordGroups.ts";
import { comparedSchema, comparedText, localTotals, TOTAL_BITS } from "../compared.ts";
import type { GarbledProgram } from "../program.ts";

const schema = z.strictObject({
	name: z.literal("largest_site"),
	compared: comparedSchema("sum", "mean").describe("measure by which organizations are compared"),
	...groupKeys,
	minimumRecords: groupKeys.minimumRecords.describe(
		"An organization with fewer than this many records, or persons if the schema names a person, is never reported as the largest",
	),
});
type Choice = z.infer<typeof schema>;

export const largestSite: GarbledProgram<Choice> = {
	name: "largest_site",
	summary: "which organization has the most records, or the largest sum or mean of a column",
	schema,
	write: (_, circuit) => {
		const values = circuit.numbersOfEach("value", TOTAL_BITS, 1);
		const like = values[0]?.[0] as Row;
		for (const [i, own] of values.entries()) {
			// Tied organizations all lead, but a value of 0 never does.
			let leads: Bit = isLess(circuit, constant(0, TOTAL_BITS), own);
			for (const [j, other] of values.entries())
				if (j !== i) leads = circuit.and(leads, circuit.not(isLess(circuit, own, other)));
			circuit.tell(`leads/${i}`, [leads], like);
		}
	},
	inputs: (choice, records) => ({ value: Float64Array.of(comparedNumber(choice, records)) }),
	revealed: ({ compared, minimumRecords }) => [
		{ id: "result", what: `which organizations have the largest ${comparedText(compared)}`, minimumRecords },
		{ id: "threshold_reached", what: `whether any organization has at least ${minimumRecords} records` },
	],
	result: (_, { outputs, contributors }) => ({
		largest: contributors.filter((_, i) => outputs[`leads/${i}`]?.[0] === 1n),
	}),
};

/** Encodes the measure as an order-preserving integer, or 0 for too few records. */
function comparedNumber(choice: Choice, records: QueryRecords): number {
	const { compared, minimumRecords } = choice;
	if (compared.measure !== "mean") {
		const summed = compared.measure === "records" ? undefined : compared;
		const { persons, totals } = localTotals(records, choice, summed);
		return (persons[0] as number) < minimumRecords ? 0 : (totals[0] as number);
	}
	const { column, bounds } = compared;
	const sums = localGroups(records, choice, { column, bounds, ...rangeOf(compared) });
	const count = sums.records[0] as number;
	const deviations = (sums.deviations[0] as number) + (sums.deviationsRest[0] as number) / FINE_STEPS;
	// The grid is far coarser than the sum's error, so that equal means tie.
	return (sums.persons[0] as number) < minimumRecords
		? 0
		: 1 + Math.round((1 + deviations / count / STEPS) * 2 ** 30);
}

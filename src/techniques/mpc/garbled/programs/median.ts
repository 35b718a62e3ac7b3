/**
 * The median of a column over two organizations' records. Each sorts its values locally. The lower half of
 * the union consists of the minima of the first one's i-th smallest and the second one's i-th largest value,
 * and the median is the maximum of that half.
 */
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import type { Bits, Row } from "#crypto/mpc/circuits/circuit.ts";
import { add, constant, isLess, select } from "#crypto/mpc/circuits/integers.ts";
import { boundsSchema, columnName, whereSchema } from "#src/techniques/queries/spec.ts";
import { MAX_MEDIAN_VALUES, requireRoom, sharedRowCap } from "../../recordCaps.ts";
import { thresholdBit } from "../../revealed.ts";
import { MAX_STEP, sortedSteps, VALUE_BITS, valueAt } from "../columnValues.ts";
import { lanesToOrder, largestOf } from "../order.ts";
import type { GarbledProgram } from "../program.ts";

const schema = z.strictObject({
	name: z.literal("median"),
	column: columnName,
	bounds: boundsSchema,
	where: whereSchema,
	recordsPerSite: z
		.int()
		.min(2)
		.max(MAX_MEDIAN_VALUES)
		.optional()
		.describe(
			"Number of values that each organization secret-shares, padded to hide its true count; an organization whose dataset has a larger public size refuses the job. By default, the largest public size among the participants",
		),
	minimumRecords: z
		.int()
		.min(1)
		.max(2 ** 16)
		.default(10)
		.describe(
			"the median is withheld if both organizations together have fewer than this many records, or persons if the schema names a person",
		),
});
type Choice = z.infer<typeof schema>;

const COUNT_BITS = 17;

export const median: GarbledProgram<Choice> = {
	name: "median",
	summary: "the median of one column over the records of two organizations",
	schema,
	write: ({ recordsPerSite, minimumRecords }, circuit) => {
		if (circuit.contributors !== 2)
			throw new AlthingError(
				"job.invalid",
				`The median program needs the records of two organizations, not ${circuit.contributors}. List two in data.from, or use the quantiles program with protocol secret_sharing.`,
			);
		const lanes = lanesToOrder(Math.max(2, sharedRowCap(recordsPerSite)));
		const first = circuit.numbersOf("ascending", 0, VALUE_BITS, lanes);
		const second = circuit.numbersOf("descending", 1, VALUE_BITS, lanes);
		const counts = circuit.numbersOfEach("records", COUNT_BITS, 1) as [Bits, Bits];
		const lower = select(circuit, isLess(circuit, first, second), first, second);
		const { largest } = largestOf(circuit, lower, lanes);
		const records = add(circuit, ...counts);
		const isTold = circuit.not(isLess(circuit, records, constant(minimumRecords, records.length)));
		const like = counts[0][0] as Row;
		circuit.tell("isTold", [isTold], like);
		circuit.tell(
			"median",
			largest.map((bit) => circuit.and(bit, isTold)),
			like,
		);
	},
	inputs: (choice, records) => {
		const { steps: sorted, persons } = sortedSteps(records, choice);
		const cap = Math.max(2, sharedRowCap(choice.recordsPerSite));
		const lanes = lanesToOrder(cap);
		requireRoom(sorted.length, { key: "program.recordsPerSite", records: cap });
		// Padding equally on both sides preserves the median.
		const below = Math.floor((lanes - sorted.length) / 2);
		const ascending = new Float64Array(lanes).fill(MAX_STEP, below);
		ascending.set(sorted, below);
		return { ascending, descending: ascending.toReversed(), records: Float64Array.of(persons) };
	},
	revealed: ({ column, minimumRecords }) => [
		{
			id: "result",
			what: `the median of ${column} over both organizations' records, which is the value of one record`,
			minimumRecords,
		},
		thresholdBit("there are", minimumRecords),
	],
	result: (choice, { outputs }) =>
		outputs.isTold?.[0] === 1n
			? { median: valueAt(Number(outputs.median?.[0]), choice) }
			: { median: null, fewerRecordsThan: choice.minimumRecords },
};

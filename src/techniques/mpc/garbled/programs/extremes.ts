/**
 * The largest or smallest values of a column over all organizations' records, without revealing their owners.
 */
import { z } from "zod";
import type { Bits, Row } from "#crypto/mpc/circuits/circuit.ts";
import { add, constant, isLess } from "#crypto/mpc/circuits/integers.ts";
import { boundsSchema, columnName, whereSchema } from "#src/techniques/queries/spec.ts";
import { thresholdBit } from "../../revealed.ts";
import { MAX_STEP, sortedSteps, VALUE_BITS, valueAt } from "../columnValues.ts";
import { lanesToOrder, largestOfBoth } from "../order.ts";
import type { GarbledProgram } from "../program.ts";

const schema = z.strictObject({
	name: z.literal("extremes"),
	column: columnName,
	bounds: boundsSchema,
	end: z
		.enum(["largest", "smallest"])
		.default("largest")
		.describe("whether to reveal the largest or the smallest values"),
	top: z.int().min(1).max(100).default(10).describe("number of values to reveal, most extreme first"),
	where: whereSchema,
	minimumRecords: z
		.int()
		.min(1)
		.max(1_000_000)
		.default(10)
		.describe(
			"no value is revealed if all organizations together have fewer than this many records, or persons if the schema names a person",
		),
});
type Choice = z.infer<typeof schema>;

/** 0 encodes a missing value, which sorts below all others. */
const BITS = VALUE_BITS + 1;
const COUNT_BITS = 30;

export const extremes: GarbledProgram<Choice> = {
	name: "extremes",
	summary: "the largest or smallest values of a column over all organizations' records",
	schema,
	write: ({ top, minimumRecords }, circuit) => {
		const lanes = lanesToOrder(top);
		const counts = circuit.numbersOfEach("records", COUNT_BITS, 1) as [Bits, ...Bits[]];
		let found = circuit.numbersOf("descending", 0, BITS, lanes);
		for (let party = 1; party < circuit.contributors; party++)
			found = largestOfBoth(circuit, found, circuit.numbersOf("ascending", party, BITS, lanes), lanes);
		const records = counts.reduce((sum, more) => add(circuit, sum, more));
		const isTold = circuit.not(isLess(circuit, records, constant(minimumRecords, records.length)));
		const everywhere = circuit.repeated(circuit.rowLike(isTold, counts[0][0] as Row), lanes);
		circuit.tell(
			"values",
			found.map((bit) => circuit.part(circuit.and(bit, everywhere), 0, top)),
			found[0] as Row,
		);
	},
	inputs: (choice, records) => {
		const { steps, persons } = sortedSteps(records, choice);
		const ascending = choice.end === "largest" ? steps : steps.map((step) => MAX_STEP - step).reverse();
		const descending = new Float64Array(lanesToOrder(choice.top));
		for (let i = 0; i < Math.min(descending.length, steps.length); i++)
			descending[i] = 1 + (ascending.at(-1 - i) as number);
		return {
			records: Float64Array.of(Math.min(persons, 2 ** COUNT_BITS - 1)),
			descending,
			ascending: descending.toReversed(),
		};
	},
	// No minimum is declared: each value is that of one record, however many records there are.
	revealed: ({ column, end, top, minimumRecords }) => [
		{
			id: "result",
			what: `the ${top} ${end} values of ${column}, each of an individual record, and the number of records if there are fewer`,
		},
		thresholdBit("there are", minimumRecords),
	],
	result: (choice, { outputs }) => {
		const found = (outputs.values ?? []).filter((value) => value > 0n).map((value) => Number(value) - 1);
		const steps = choice.end === "largest" ? found : found.map((step) => MAX_STEP - step);
		return steps.length === 0
			? { [choice.end]: null, fewerRecordsThan: choice.minimumRecords }
			: { [choice.end]: steps.map((step) => valueAt(step, choice)) };
	},
};

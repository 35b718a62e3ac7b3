/** Ranks groups by their total number of records, or by the sum of a column, without revealing the totals. */
import { z } from "zod";
import type { Bit, Bits, Row } from "#crypto/mpc/circuits/circuit.ts";
import { add, constant, isLess } from "#crypto/mpc/circuits/integers.ts";
import { groupCount, groupKeys, groupNames, groupsSchema } from "../../programs/common/recordGroups.ts";
import { columnList } from "../../revealed.ts";
import { comparedSchema, comparedText, localTotals, TOTAL_BITS } from "../compared.ts";
import { lanesToOrder, largestOf } from "../order.ts";
import type { GarbledProgram } from "../program.ts";
import type { ProgramCircuit } from "../programCircuit.ts";

const schema = z.strictObject({
	name: z.literal("largest_groups"),
	by: groupsSchema,
	compared: comparedSchema("sum").describe("measure by which groups are ranked"),
	top: z
		.int()
		.min(1)
		.max(20)
		.default(1)
		.describe("number of groups to reveal, largest first. Secret sharing can rank at most 100 groups"),
	...groupKeys,
	minimumRecords: groupKeys.minimumRecords.describe(
		"A group with fewer than this many records in total, or persons if the schema names a person, is never revealed",
	),
});
type Choice = z.infer<typeof schema>;

/** One organization has at most 10^9 records in a group. */
const COUNT_BITS = 30;

export const largestGroups: GarbledProgram<Choice> = {
	name: "largest_groups",
	summary: "the groups with the most records across all organizations, or the largest sum of a column",
	schema,
	write: ({ by, compared, top, minimumRecords, byPerson }, circuit) => {
		const lanes = lanesFor(by);
		const sum = (numbers: readonly Bits[]) => numbers.reduce((all, more) => add(circuit, all, more));
		const records = sum(circuit.numbersOfEach("records", COUNT_BITS, lanes));
		const guarded = byPerson ? sum(circuit.numbersOfEach("persons", COUNT_BITS, lanes)) : records;
		const isEnough = circuit.not(isLess(circuit, guarded, constant(minimumRecords, guarded.length)));
		const totals =
			compared.measure === "records" ? records : sum(circuit.numbersOfEach("totals", TOTAL_BITS, lanes));
		// A group with too few records is zeroed, so it ranks last and is not revealed.
		let left = totals.map((bit) => circuit.and(bit, isEnough));
		for (let rank = 0; rank < Math.min(top, groupCount(by)); rank++) {
			const { largest, place } = largestOf(circuit, left, lanes);
			const isTold = isLess(circuit, constant(0, largest.length), largest);
			const like = largest[0] as Row;
			circuit.tell(`isTold/${rank}`, [isTold], like);
			circuit.tell(
				`group/${rank}`,
				place.map((bit) => circuit.and(bit, isTold)),
				like,
			);
			const isOther = circuit.not(only(circuit, place, like));
			left = left.map((bit) => circuit.and(bit, isOther));
		}
	},
	inputs: (choice, records) => {
		const { by, compared } = choice;
		const site = localTotals(records, choice, compared.measure === "records" ? undefined : compared);
		const padded = (numbers: Float64Array) => {
			const all = new Float64Array(lanesFor(by));
			all.set(numbers);
			return all;
		};
		return { records: padded(site.records), persons: padded(site.persons), totals: padded(site.totals) };
	},
	revealed: ({ by, compared, top, minimumRecords }) => [
		{
			id: "result",
			what: `the top ${top} of the groups of ${columnList(by)} by ${comparedText(compared)}, in order`,
			minimumRecords,
		},
		{
			id: "threshold_reached",
			what: `how many groups, up to ${top}, have at least ${minimumRecords} records`,
		},
	],
	result: ({ by, top, minimumRecords }, { outputs }) => {
		const names = groupNames(by);
		const told = Array.from({ length: Math.min(top, names.length) }, (_, rank) =>
			outputs[`isTold/${rank}`]?.[0] === 1n ? names[Number(outputs[`group/${rank}`]?.[0])] : undefined,
		).filter((name) => name !== undefined);
		return { largest: told, fewerRecordsThan: minimumRecords };
	},
};

/** Returns the number of groups, padded to a power of two. */
export function lanesFor(by: Choice["by"]): number {
	return Math.max(2, lanesToOrder(groupCount(by)));
}

/** 1 in the lane with this number, 0 in all others. */
function only(circuit: ProgramCircuit, place: Bits, like: Row): Bit {
	let lanes: Row = circuit.rowLike(true, like);
	for (const bit of place) {
		const wide = circuit.repeated(circuit.rowLike(bit, like), circuit.lanesOf(lanes));
		const high = circuit.and(lanes, wide);
		lanes = circuit.join(circuit.xor(lanes, high) as Row, high as Row);
	}
	return lanes;
}

/**
 * Secret-shared forms of `largest_site` and `largest_groups`, for any number of organizations. They have the
 * same inputs and results as the garbled programs, so a job can use either protocol.
 */
import { AlthingError } from "#crypto/error.ts";
import { addVectors, boundedInputs } from "../../arithmetic/bounds.ts";
import { isAtLeast } from "../../arithmetic/comparison.ts";
import { Numbers, type Range } from "../../arithmetic/numbers.ts";
import { marked, ranks } from "../../arithmetic/order.ts";
import { TOTAL_BITS } from "../../garbled/compared.ts";
import type { GarbledProgram } from "../../garbled/program.ts";
import { lanesFor, largestGroups } from "../../garbled/programs/largestGroups.ts";
import { largestSite } from "../../garbled/programs/largestSite.ts";
import type { Program, ProgramChoice } from "../../program.ts";
import { capOf, groupCount } from "../../programs/common/recordGroups.ts";

/** The limit is low because all pairs of groups are compared. */
const MAX_COMPARED_GROUPS = 100;
const TOTALS = { least: 0n, largest: 2n ** BigInt(TOTAL_BITS) - 1n };

export const largestSiteUnderMpc = onShares(largestSite, (circuit) => {
	const sites = circuit.contributors;
	if (sites < 2)
		throw new AlthingError(
			"job.invalid",
			"Only one organization has records for this job, so there is nothing to compare.",
		);
	const values = Numbers.join(boundedInputs(circuit, "value", 1, TOTALS));
	const pairs = Array.from({ length: sites }, (_, i) => i).flatMap((i) =>
		Array.from({ length: sites - 1 }, (_, j) => [i, j < i ? j : j + 1] as const),
	);
	const side = (which: 0 | 1) => values.at(pairs.map((pair) => pair[which]));
	const reached = isAtLeast(side(0).minus(side(1)), [0n]).sum(sites - 1);
	// Tied organizations all lead, but a value of 0 never does.
	const leads = isAtLeast(reached.plus(isAtLeast(values, [1n])), [BigInt(sites)]);
	for (let i = 0; i < sites; i++) circuit.output(`leads/${i}`, leads.slice(i, i + 1).vector);
});

export const largestGroupsUnderMpc = onShares(
	largestGroups,
	(circuit, { by, compared, top, minimumRecords, maximumRecordsPerSite, byPerson }) => {
		const groups = groupCount(by);
		if (groups > MAX_COMPARED_GROUPS)
			throw new AlthingError(
				"job.invalid",
				`Secret sharing compares at most ${MAX_COMPARED_GROUPS} groups, not ${groups}. Use protocol garbled_circuits for more.`,
				{ groups },
			);
		const summed = (name: string, range: Range) =>
			addVectors(boundedInputs(circuit, name, lanesFor(by), range)).slice(0, groups);
		const counts = { least: 0n, largest: BigInt(capOf({ maximumRecordsPerSite })) };
		const records = summed("records", counts);
		const isEnough = isAtLeast(byPerson ? summed("persons", counts) : records, [BigInt(minimumRecords)]);
		const left = (compared.measure === "records" ? records : summed("totals", TOTALS)).times(isEnough);
		const told = Array.from({ length: Math.min(top, groups) }, (_, rank) => rank);
		const marks = marked(ranks(left.negated(), groups), groups);
		const inOrder = marks.at(
			told.flatMap((rank) => Array.from({ length: groups }, (_, i) => i * groups + rank)),
		);
		const numbers = Numbers.constant(
			circuit,
			Array.from({ length: groups }, (_, i) => i),
		);
		const places = inOrder
			.matrixTimes(numbers, { rows: told.length, inner: groups, columns: 1 })
			.within(0, groups - 1);
		const some = isAtLeast(left, [1n]).sum();
		const isTold = isAtLeast(
			some,
			told.map((rank) => BigInt(rank + 1)),
		);
		const shown = places.times(isTold);
		for (const rank of told) {
			circuit.output(`isTold/${rank}`, isTold.slice(rank, rank + 1).vector);
			circuit.output(`group/${rank}`, shown.slice(rank, rank + 1).vector);
		}
	},
);

function onShares<Choice extends ProgramChoice>(
	{ name, summary, schema, inputs, revealed, result }: GarbledProgram<Choice>,
	write: Program<Choice>["write"],
): Program<Choice> {
	return {
		name,
		summary,
		schema,
		field: "p127",
		write,
		inputs: (choice, records) => inputs(choice, records),
		revealed,
		result: (choice, { outputs, organizations }) => result(choice, { outputs, contributors: organizations }),
	};
}

/** The disclosure statement of a job that trains boosted splines. */
import { listOpenCategories } from "../../data/features/codeNames.ts";
import { aggregated, assuming, PUBLIC_SIZE, statementOf, summedOver } from "../../jobs/commonDisclosures.ts";
import { ASSUMPTIONS, type DisclosedItem, type Disclosure } from "../../jobs/disclosure.ts";
import type { Specification } from "../../jobs/specification.ts";
import { DEFAULT_SMALLEST_CELL } from "../../jobs/traits.ts";
import { SPLINE_KIND } from "../training/job/exactTraining.ts";
import type { ResolvedSplineJob } from "./job/splineJob.ts";

const PROPOSED_SCHEMA: DisclosedItem = {
	id: "open_schema",
	what: "the names and kinds of the columns of the submitter's file, the classes of its label, its frequent categories, and coarse ranges and medians of its numbers, which the submitter has read without noise; by approving, you reveal that your file fits them",
	to: { kind: "members" },
	protection: { kind: "declared" },
	assumes: [],
};

const OWN_SUMS = ". The same sums without each organization reveal each organization's own totals, by name";
const LEFT_OUT_SUMS = [
	"the whole training is repeated without each organization. Subtraction gives that organization's exact counts of records, outcomes, ranges and categories, however small, and approximates its later sums. Secure aggregation and the charter's minimum cohort do not prevent this",
	"each repetition's sums hold one organization fewer. With three participants, each can subtract its own part, and then sees all sums of one other",
	"how many participants have fewer records or persons than the smallest cell. If any has, no organization is left out",
];

/**
 * Returns how many of a member's records or persons must hold an unlisted category before it may share the name, or
 * undefined if the job's statement does not cover such names.
 */
export function findNamingThreshold(spec: Specification): number | undefined {
	const { model, data, smallestCell = DEFAULT_SMALLEST_CELL } = spec as Partial<ResolvedSplineJob>;
	const schema = model?.kind === SPLINE_KIND ? data?.description : undefined;
	return schema && listOpenCategories(schema).length > 0 ? smallestCell : undefined;
}

export function buildSplineDisclosure(spec: ResolvedSplineJob): Disclosure {
	const { privacy, data, takesFile, leaveSitesOut, smallestCell = DEFAULT_SMALLEST_CELL } = spec;
	const { label } = data.description;
	const isSurvival = label.kind === "survival";
	const units = data.description.person === undefined ? "records" : "persons";
	const outcome = isSurvival ? "time and event" : "label";
	const item = (id: string, what: string, details?: readonly string[]): DisclosedItem => ({
		...aggregated(id, what, privacy),
		...(details && { details }),
	});

	const sums = item(
		"training_sums",
		`exact counts and sums of the ${outcome} by ranges and categories of the columns, ${summedOver({})}; a cell can hold a single record, and then shows its ${outcome} and the ranges of its values${leaveSitesOut ? OWN_SUMS : ""}`,
		[
			...(leaveSitesOut ? LEFT_OUT_SUMS : []),
			"they cover all records, including those of the test set",
			"up to four models are fitted side by side, with and without the test set or a sixth of the other records. The difference between their sums covers only that part, so it isolates more records than either sum does",
			"the counts of each number and date in ranges and at round values, which show extreme values even beyond the schema's bounds, and the count of every category, however rare",
			"for a column with codes, the counts of its hashed values, with which a participant can test whether a value that the schema does not list occurs",
			"weighted cross-tables of pairs of columns",
			`for each of up to several hundred trees, counts and sums of residuals by the ranges of a column, within groups of at least ${2 * smallestCell} ${units}`,
			"together, these sums may let a determined participant reconstruct records. No noise and no privacy budget limits that",
		],
	);
	const indirect = item(
		"indirect",
		"the sums over all other participants, by subtracting one's own part, which can cover a single organization or record",
		[
			leaveSitesOut
				? "which organization holds a record, by comparing the sums with and without it"
				: "the sums do not say which organization holds a record, unless all others collude or only that organization has such values",
			`${leaveSitesOut ? "which" : "whether another"} participant's values exceeded the range of a sum, and from its repetitions the magnitude of the largest`,
			"in the last digits of the totals, a trace of how the sums are split among the participants, because each rounds its own part",
		],
	);
	const isMulticlass = label.kind === "class" && label.classes.length > 2;
	const model = item(
		"model",
		`the model, and a second one that is fitted without the test set; each of their categories, ranges and leaves holds at least ${smallestCell} ${units}, but they can still reveal whether a record was used, and something of its values`,
		[
			"they hold quantiles of the numbers and dates, and the number or share of records in each category, range and leaf",
			"the differences between the two come from the records that the second one leaves out, and can rest on a single record",
			...(leaveSitesOut
				? [
						"one more model without each organization, whose difference from the first describes that organization's records",
					]
				: []),
			...(isMulticlass
				? ["a class of the label may be rarer, and its scores then describe its few records"]
				: []),
		],
	);
	const predicted = leaveSitesOut
		? `the test ${units}, and of all ${units} by the models without their organization`
		: `the test ${units}`;
	const metrics = item(
		"held_out_metrics",
		`the performance figures, and exact counts and sums of the predictions for ${predicted}, by ${outcome} and in narrow bins, ${summedOver({})}; a bin can hold a single record, and then shows its prediction and its ${outcome}`,
		[`the figures leave out counts below ${smallestCell}, but the sums behind them do not`],
	);
	const ownMetrics = item(
		"organization_metrics",
		"your organization's numbers of records and events, and how well the model without it ranks its records and is calibrated for them, by name",
		[
			`they are withheld if your policy.leftOutPerformance says so, or if you have too few ${units} or too few of an outcome for a smallest cell of ${smallestCell}. The participants learn which of the two applies`,
			"if only one organization withholds them, another one's are withheld too, because the pooled figures would reveal them. That organization can still subtract its own records from the pooled sums",
			"withholding them does not hide your own totals, from which a participant can estimate some of them",
		],
	);
	const rounds = item("round_count", "the number of rounds, which shows how many trees improve the model");
	const names: DisclosedItem = {
		id: "category_names",
		what: `if your dataset was made from a file that you gave for a training without noise, the names of its categories that the schema does not list and that at least ${smallestCell} of your ${units} hold`,
		details: ["they are part of your acceptance, so the members see that your organization holds them"],
		to: { kind: "members" },
		protection: { kind: "exact" },
		assumes: [],
	};
	return statementOf(
		[
			takesFile !== undefined && PROPOSED_SCHEMA,
			{ ...assuming(sums, ASSUMPTIONS.noFalseTotals), ...(leaveSitesOut && { showsOwnTotals: true }) },
			assuming(model, ASSUMPTIONS.noFalseTotals),
			metrics,
			leaveSitesOut === true && assuming(ownMetrics, ASSUMPTIONS.noFalseTotals),
			indirect,
			findNamingThreshold(spec as Specification) !== undefined && names,
			{ ...rounds, to: { kind: "members" } },
			PUBLIC_SIZE,
		],
		["exactSplines"],
	);
}

/** No sum leaves a single organization, but its model and its metrics do. */
export function keepReleasedItems({ items, ...status }: Disclosure): Disclosure {
	const released = items.filter(({ id }) => !["training_sums", "indirect", "category_names"].includes(id));
	return {
		...status,
		items: released.map(({ id, assumes, ...item }) => ({
			...item,
			id: id === "model" ? "aggregate" : id,
			assumes: assumes.filter((assumption) => assumption !== ASSUMPTIONS.noFalseTotals),
		})),
	};
}

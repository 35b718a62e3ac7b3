/**
 * A job's disclosure statement in plain words, for an approver without statistics. It tells what the job shares from what
 * others may infer. Each item counts with the worst that it admits and with its whole audience, so the summary never
 * promises more than the statement.
 */
import { ASSUMPTIONS, type Audience, type DisclosedItem, type Protection } from "../jobs/disclosure.ts";
import { listText } from "../jobs/results/methods.ts";
import type { Specification } from "../jobs/specification.ts";
import { disclosureOf, techniqueOf, traitsOf } from "./techniques.ts";

interface Topic {
	readonly text: string;
	/** The ids of the items that share it, separated by spaces. */
	readonly items?: string;
	/** The items from which it may be inferred, if they have no noise. */
	readonly atWorst?: string;
}

/** The gravest first. An item without a topic keeps its own words. */
const TOPICS: readonly Topic[] = [
	{
		text: "the values of some individual records",
		atWorst: `chosen_cohort few_records submitter_gradients other_gradients table_one_sums model_sums indirect
			aggregate result activations common_sum own_contribution training_sums`,
	},
	{ text: "survival counts by time and group", items: "kaplan_meier_sums" },
	{ text: "each record's outcome at the requester", items: "labels errors randomized_labels" },
	{ text: "pooled counts and outcomes in groups as small as one record", items: "training_sums" },
	{ text: "numbers for each shared record", items: "activations" },
	{
		text: "which of their records you also hold",
		items: "intersection submitter_intersection common_keys",
		atWorst: "common_count common_sum",
	},
	{ text: "identifying details of your records", items: "agreeing_passes false_matches" },
	{ text: "whether a named person meets the job's condition", items: "cohort_membership" },
	{
		text: "a person's values by crafting studies to see which ones your node holds for review",
		atWorst: "flagged_study",
	},
	{ text: "your individual contribution", items: "own_contribution update_projections" },
	{ text: "measurements of your contribution", items: "update_norm update_distances median_digits" },
	{
		text: "your organization's own totals",
		items: "own_totals others_part record_count convergence",
		atWorst: "model_sums indirect aggregate held_out_metrics",
	},
	{ text: "your organization's own model", items: "personal_model" },
	{ text: "your organization's own test scores", items: "organization_metrics reported_loss" },
	{ text: "the result", items: "result log_rank" },
	{ text: "the model", items: "model estimates" },
	{ text: "the model that is validated", items: "validated_model" },
	{ text: "pooled totals", items: "aggregate column_statistics narrow_sums" },
	{ text: "test scores", items: "held_out_metrics held_out_quality" },
	{ text: "the number of shared records", items: "common_count" },
	{ text: "a column's total over shared records", items: "common_sum" },
	{ text: "your column names and ranges", items: "schema" },
	{ text: "the names of your frequent categories", items: "category_names" },
	{ text: "whether your file fits the request", items: "open_schema file_fit" },
	{ text: "which requested columns it lacks", items: "file_fit" },
	{ text: "where in the code your trainer fails", items: "trainer_error" },
	{ text: "traces of rounding", items: "rounding_trace" },
	{
		text: "the outcome of data checks",
		items: `divergence above_cap threshold_reached intersection_threshold cohort_minimum round_count unusable_keys
			unusable_column own_key_counts column_checks column_variation coarse_steps flagged_study flagged_job
			learned_buffers`,
	},
];

const MEMBERS = "All members";
const WITH_RECIPIENT = "Participants and the requester";
const PARTICIPANTS = "Participants";
/** Each of these audiences includes the later ones, and all other audiences. */
const WIDEST_FIRST = [MEMBERS, WITH_RECIPIENT, PARTICIPANTS];

/** Organizations choose their own names, so none appears here. A coordinator or a role may be any participant. */
const AUDIENCES: Readonly<Record<Audience["kind"], string>> = {
	members: MEMBERS,
	participants: PARTICIPANTS,
	coordinator: PARTICIPANTS,
	role: PARTICIPANTS,
	peers: "Organizations that the job names",
	submitter: "The requester",
	own_data_scientists: "Your data scientists",
};

const PROTECTED = {
	record: "any one record",
	person: "any one person",
	organization: "any one organization",
	aligned_record: "a record's values, not its presence",
	aligned_person: "a person's values here, not their presence",
} as const;

/** Sentences, each empty if the statement has nothing of its kind. */
export interface PlainDisclosure {
	readonly exact: string;
	readonly noised: string;
	/** What may be inferred beyond that. */
	readonly worst: string;
	/** Who learns the size of the dataset, which the sentence calls "it". */
	readonly size: string;
	/** What the statement assumes, and whether it is experimental. */
	readonly caveats: string;
}

/** @param corruption the number of members that may be corrupt */
export function plainDisclosure(spec: Specification, corruption: number): PlainDisclosure {
	const { items, status } = disclosureOf(spec);
	const itemsWith = (kind: Protection["kind"]) => items.filter(({ protection }) => protection.kind === kind);
	const units = new Set(items.flatMap(({ protection }) => ("unit" in protection ? [protection.unit] : [])));
	const shared = (some: readonly DisclosedItem[]) => sharedTopics(spec, some);
	return {
		exact: learnedSentences(
			spec,
			[...itemsWith("exact"), ...itemsWith("declared")],
			"can learn",
			shared,
		).join(" "),
		worst: learnedSentences(spec, itemsWith("exact"), "could infer", (some) =>
			topicsIn(some, "atWorst").filter((topic) => !shared(some).includes(topic)),
		).join(" "),
		noised: [
			...learnedSentences(spec, itemsWith("differential_privacy"), "can see noisy versions of", shared),
			...[...units].map((unit) => `The noise limits what they learn about ${PROTECTED[unit]}.`),
		].join(" "),
		size: itemsWith("public_size").length === 0 ? "" : describeSize(spec),
		caveats: [
			...assumptionSentences(items, corruption),
			...(status === "experimental" ? ["The method is experimental."] : []),
		].join(" "),
	};
}

/** Only a federation's job without noise compares the exact count with the charter's minimum. */
function describeSize(spec: Specification): string {
	if (techniqueOf(spec).alone) return "Whoever sees the job can learn its rough size.";
	const minimum = traitsOf(spec).promise === undefined ? ", and whether it meets any required minimum" : "";
	return `${MEMBERS} can learn its rough size${minimum}.`;
}

/** One sentence for each audience, without what a wider audience learns anyway. */
function learnedSentences(
	spec: Specification,
	items: readonly DisclosedItem[],
	verb: string,
	topicsOf: (items: readonly DisclosedItem[]) => string[],
): string[] {
	const { alone } = techniqueOf(spec);
	const groups = Map.groupBy(items, ({ to }) =>
		alone ? "Whoever gets the model or sees the job" : nameAudience(to),
	);
	const topicsFor = (audience: string) => topicsOf(groups.get(audience) ?? []);
	return [...groups.keys()].flatMap((audience) => {
		const rank = WIDEST_FIRST.indexOf(audience);
		const wider = rank < 0 ? WIDEST_FIRST : WIDEST_FIRST.slice(0, rank);
		const known = wider.flatMap(topicsFor);
		const topics = topicsFor(audience).filter((topic) => !known.includes(topic));
		return topics.length === 0 ? [] : [`${audience} ${verb} ${listText(topics)}.`];
	});
}

function nameAudience(to: Audience): string {
	return to.kind === "participants" && to.recipient !== undefined ? WITH_RECIPIENT : AUDIENCES[to.kind];
}

function sharedTopics(spec: Specification, items: readonly DisclosedItem[]): string[] {
	const unlisted = items.filter(
		(item) => [...topicsIn([item], "items"), ...topicsIn([item], "atWorst")].length === 0,
	);
	const implied = items.flatMap((item) => impliedBy(spec, item)).map((id) => ({ id }));
	return [...unlisted.map(({ what }) => what), ...topicsIn([...items, ...implied], "items")];
}

/** Returns the ids of further items that an item amounts to. */
function impliedBy(spec: Specification, { id, showsOwnTotals }: DisclosedItem): string[] {
	if (showsOwnTotals) return ["own_totals"];
	if (id !== "aggregate") return [];
	if (traitsOf(spec).model !== undefined) return ["model"];
	return spec.technique === "study" ? ["result"] : [];
}

function topicsIn(items: readonly Pick<DisclosedItem, "id">[], how: "items" | "atWorst"): string[] {
	const isRevealed = (topic: Topic) => items.some(({ id }) => topic[how]?.split(/\s+/).includes(id));
	return TOPICS.filter(isRevealed).map(({ text }) => text);
}

function assumptionSentences(items: readonly DisclosedItem[], corruption: number): string[] {
	const assumed = new Set(items.flatMap(({ assumes }) => assumes));
	const needsAllHonest = assumed.delete(ASSUMPTIONS.semiHonest);
	const needsTrueTotals = assumed.delete(ASSUMPTIONS.noFalseTotals);
	const needsFewCorrupt = assumed.delete(ASSUMPTIONS.fewCorrupt);
	const tolerated = needsAllHonest ? 0 : corruption;
	const failures = [
		...(needsAllHonest || needsFewCorrupt ? [cheatingText(tolerated)] : []),
		...(needsTrueTotals && tolerated > 0 ? ["any member falsifies totals"] : []),
		...(assumed.size === 0 ? [] : ["an assumption in the full statement fails"]),
	];
	return failures.length === 0 ? [] : [`More can leak if ${failures.join(", or if ")}.`];
}

function cheatingText(tolerated: number): string {
	if (tolerated === 0) return "any member cheats or colludes";
	return tolerated === 1
		? "more than 1 member cheats or colludes"
		: `more than ${tolerated} members cheat or collude`;
}

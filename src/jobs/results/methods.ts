/** The sentences of a methods paragraph that every technique shares: the data, the guarantee and what was revealed. */
import {
	ASSUMPTIONS,
	type Audience,
	type DisclosedItem,
	type Disclosure,
	type Protection,
} from "../disclosure.ts";
import { capitalized, type JobOutcome } from "./presentation.ts";

type Guarantee = Extract<Protection, { kind: "differential_privacy" }>;
type NameOf = JobOutcome["nameOf"];

const AGAINST_BLANK =
	"compared with a blank record: between two real records, epsilon doubles and delta grows, and presence is not hidden";

const UNITS: Record<Guarantee["unit"], string> = {
	record: "one record",
	person: "one person",
	organization: "one organization",
	aligned_record: `one organization's values of an aligned record, ${AGAINST_BLANK}`,
	aligned_person: `one organization's rows of an aligned person, ${AGAINST_BLANK}. A person's rows at all organizations together have a larger epsilon`,
};

const AUDIENCES = {
	participants: "the participating organizations",
	members: "all members of the federation",
	submitter: "the submitter",
	coordinator: "the coordinator",
	own_data_scientists: "each organization's own data scientists",
};

/** Returns `a, b and c`. */
export function listText(items: readonly string[]): string {
	return items.length < 2 ? items.join("") : `${items.slice(0, -1).join(", ")} and ${items.at(-1)}`;
}

/** @param derivation the job's cohort and derived columns */
export function dataSentences(
	dataset: string,
	organizations: number,
	derivation: readonly { readonly label: string; readonly value: string }[],
): string[] {
	const where = organizations === 1 ? "one organization" : `${organizations} organizations`;
	return [
		`We used Althing to analyze the dataset "${dataset}" at ${where}.`,
		...derivation.map(({ label, value }) => `${capitalized(label)}: ${value}.`),
	];
}

/** Assumptions in words for the reader of a paper, who does not know the charter's f or the disclosure guards. */
const FOR_PAPERS = new Map<string, string>([
	[ASSUMPTIONS.fewCorrupt, "no more corrupt members than the federation is configured to tolerate"],
	[ASSUMPTIONS.noFalseTotals, "that no organization sent false totals, which could expose single records"],
]);

/** Restates a disclosure statement. Every item is mentioned, with its recipients and the statement's assumptions. */
export function disclosureParagraph({ items, statusReason }: Disclosure, nameOf: NameOf): string {
	const sizes = items.filter(({ protection }) => protection.kind === "public_size");
	const others = items.filter((item) => !sizes.includes(item));
	const groups = Map.groupBy(others, (item) => leadOf(item, nameOf));
	const assumptions = [...new Set(items.flatMap(({ assumes }) => assumes))];
	return [
		...guaranteeSentences(others),
		...[...groups].map(
			([lead, group]) => `${lead}: ${numbered([...new Set(group.map(({ what }) => what))])}.`,
		),
		...(sizes.length === 0 ? [] : [describeSizes(others)]),
		...(assumptions.length === 0
			? []
			: [`This assumes ${numbered(assumptions.map((one) => FOR_PAPERS.get(one) ?? one))}.`]),
		...(statusReason === undefined ? [] : [statusReason]),
	].join(" ");
}

/** Only a job without noise compares the exact count with the charter's minimum. */
function describeSizes(items: readonly DisclosedItem[]): string {
	const size = "Each organization also revealed a declared or rounded size of its dataset";
	return items.some(({ protection }) => protection.kind === "differential_privacy")
		? `${size}.`
		: `${size}, and whether the dataset reached any minimum size that the federation requires.`;
}

/** States the guarantee alone, for a document that has the whole statement in a section of its own. */
export function describeGuarantee({ items }: Disclosure): string {
	const sentences = guaranteeSentences(items.filter(({ protection }) => protection.kind !== "public_size"));
	return [...sentences, "The disclosure statement below lists what was revealed."].join(" ");
}

function guaranteeSentences(items: readonly DisclosedItem[]): string[] {
	const protections = items.map(({ protection }) => protection);
	const guarantees = protections.filter((protection) => protection.kind === "differential_privacy");
	if (guarantees.length === 0)
		return ["The results are exact: no noise was added, and there is no differential privacy."];
	const scope =
		guarantees.length === protections.length
			? "All results together are"
			: "Apart from what was revealed exactly, the results together are";
	const sentences = guarantees.map(
		({ epsilon, delta, unit }) =>
			`${scope} differentially private with epsilon ${epsilon} and delta ${delta}, where the unit of privacy is ${UNITS[unit]}.`,
	);
	return [...new Set(sentences)];
}

function leadOf({ to, protection }: DisclosedItem, nameOf: NameOf): string {
	const minimum = protection.kind === "exact" ? protection.minimumRecords : undefined;
	const how = protection.kind === "differential_privacy" ? "with noise" : "exactly";
	return `The following was revealed ${how} to ${audienceText(to, nameOf)}${minimum === undefined ? "" : `, for at least ${minimum} records`}`;
}

function audienceText(to: Audience, nameOf: NameOf): string {
	if (to.kind === "peers") return listText(to.peers.map(nameOf));
	if (to.kind === "participants" && to.recipient !== undefined)
		return `${AUDIENCES.participants} and to ${nameOf(to.recipient)}, which contributed no records`;
	return to.kind === "role" ? to.role : AUDIENCES[to.kind];
}

function numbered(phrases: readonly string[]): string {
	return phrases.length === 1 ? phrases[0]! : phrases.map((phrase, at) => `(${at + 1}) ${phrase}`).join("; ");
}

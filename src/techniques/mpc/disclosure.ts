/** The disclosure statement of a job that runs a program: secret-shared, garbled, or as encrypted sums. */

import {
	alignmentItems,
	DECLARED_SIZE,
	EXACT,
	PUBLIC_SIZE,
	protectionOf,
} from "../../jobs/commonDisclosures.ts";
import { ASSUMPTIONS, type Audience, type DisclosedItem, type Disclosure } from "../../jobs/disclosure.ts";
import { statusOf } from "../../jobs/featureStatus.ts";
import { type AlignedData, alignmentOf } from "../psi/alignment.ts";
import { garbledProgramOf } from "./garbled/plan.ts";
import { JOINED_COLUMN_CHECKS } from "./programs/regression/joinedColumns.ts";
import { followsSizes, recordCaps } from "./recordCaps.ts";
import type { Revealed } from "./revealed.ts";
import { type MpcJob, programOf } from "./specification.ts";

const TWO_PARTIES = `${ASSUMPTIONS.semiHonest}, if only two organizations take part`;

/** Noised programs only add, and have no limit on records that their inputs could be checked against. */
const UNVALIDATED = "inputs are not validated, so a cheating participant can shift the sums undetected";

/** The statement of a `secure_mpc` job. */
export function mpcDisclosure(spec: MpcJob): Disclosure {
	if (spec.protocol === "garbled_circuits")
		return {
			...statusOf(["garbledCircuits"]),
			items: programItems(spec, garbledProgramOf(spec).revealed(spec.program), [
				"at most one corrupt party of three",
				TWO_PARTIES,
			]),
		};
	const { records } = spec.data;
	const isPrivate = spec.privacy.mechanism !== "none";
	const outputs = programOf(spec).revealed(spec.program, isPrivate);
	const revealed = isPrivate
		? outputs.map((one) => ({ ...one, what: `${one.what} (${UNVALIDATED})` }))
		: outputs;
	const assumes = [ASSUMPTIONS.fewCorrupt, "an honest majority of the computing parties", TWO_PARTIES];
	return {
		...statusOf(["mpc"]),
		items:
			records === undefined
				? programItems(spec, revealed, assumes)
				: [...joinedItems(spec, revealed, assumes), ...joinItems({ ...spec.data, records })],
	};
}

/**
 * The items of a program over organizations that hold different records.
 * @param revealed the program's outputs
 * @param assumes what the protocol needs to hide everything else
 */
export function programItems(
	spec: MpcJob,
	revealed: readonly Revealed[],
	assumes: readonly string[],
): DisclosedItem[] {
	const outputs = spec.privacy.mechanism === "none" ? [...revealed, OTHERS_PART] : revealed;
	return [
		...outputItems(spec, outputs, assumes),
		...capItems(spec),
		followsSizes(spec) ? DECLARED_SIZE : PUBLIC_SIZE,
	];
}

/**
 * Whether a minimum size protects the job's outputs. A derived column can be 0 for all records but one, and a sum over
 * any number of them is then that record's value.
 */
function isMinimumEffective({ data, privacy }: MpcJob): boolean {
	const derives = [data, ...Object.values(data.at ?? {})].some(({ derive = [] }) => derive.length > 0);
	return privacy.mechanism === "none" && !derives;
}

/** Describes what the error `mpc.many_records` reveals (recordCaps.ts). */
function capItems(spec: MpcJob): DisclosedItem[] {
	const caps = recordCaps(spec).map(({ records }) => records);
	const limits = [
		...(caps.length === 0 ? [] : [`${Math.min(...caps).toLocaleString("en-US")} records`]),
		...(followsSizes(spec) ? ["the largest size that a participant declared"] : []),
	];
	if (limits.length === 0) return [];
	const counted = spec.data.description?.derivation === undefined ? "it" : "the job's cohort";
	return [
		{
			id: "above_cap",
			what: `if you replace the dataset after accepting the job, whether ${counted} has more than ${limits.join(", or than ")}`,
			to: { kind: "members" },
			protection: EXACT,
			assumes: [],
		},
	];
}

/** Thresholds count a recipient's own records too, so they do not protect the rest from it. */
const OTHERS_PART: Revealed = {
	id: "others_part",
	what: "whatever these results imply about the other organizations' records once a recipient removes its own, however few remain; with two contributors, that is the other one's part",
	isForContributors: true,
};

function joinedItems(
	spec: MpcJob,
	revealed: readonly Revealed[],
	assumes: readonly string[],
): DisclosedItem[] {
	// Two crafted columns that differ in one record reveal that record's value in another organization's column.
	const outputs = [...revealed.filter(({ id }) => id !== "threshold_reached"), JOINED_COLUMN_CHECKS];
	return outputItems(spec, outputs, [...assumes, ASSUMPTIONS.realInputs]);
}

const COUNTS_PERSONS = "the minimum counts persons, separately at each organization";

function outputItems(
	spec: MpcJob,
	outputs: readonly Revealed[],
	assumes: readonly string[],
): DisclosedItem[] {
	const { data, results, privacy } = spec;
	const contributing = results.to?.filter((peer) => data.from?.includes(peer) ?? true) ?? data.from;
	return outputs.flatMap(({ id, what, minimumRecords = 1, isForContributors }) => {
		const peers = isForContributors ? contributing : results.to;
		if (peers?.length === 0) return [];
		const hasThreshold = isMinimumEffective(spec) && minimumRecords > 1;
		const protection = hasThreshold ? ({ kind: "exact", minimumRecords } as const) : protectionOf(privacy);
		const countsPersons =
			data.description?.person !== undefined && (hasThreshold || id === "threshold_reached");
		const stated = countsPersons ? `${what} (${COUNTS_PERSONS})` : what;
		return { id, what: stated, to: audienceOf(peers), protection, assumes };
	});
}

/**
 * Returns the disclosures of the PSI that precedes a computation. Participants without columns do not take
 * part in it.
 */
export function joinItems(
	data: AlignedData & { readonly from?: readonly string[] | undefined },
): DisclosedItem[] {
	const items = alignmentItems(alignmentOf({ data })).map((item) =>
		item.id === "intersection" ? { ...item, to: audienceOf(data.from) } : item,
	);
	return [...items, PUBLIC_SIZE];
}

/** Converts a job file's optional list of peer ids to an audience. */
export function audienceOf(peers: readonly string[] | undefined): Audience {
	return peers === undefined ? { kind: "participants" } : { kind: "peers", peers };
}

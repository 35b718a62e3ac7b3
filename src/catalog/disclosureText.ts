/** Renders a job's disclosure statement as text. */

import { EXACT_TEXT, type StatedDisclosure, type StatedItem } from "../audit/statedDisclosure.ts";
import { type Audience, type DisclosedItem, type Protection, withCorruption } from "../jobs/disclosure.ts";
import type { Specification } from "../jobs/specification.ts";
import { keysQueriedOf } from "./keysQueried.ts";
import { disclosureOf, traitsOf } from "./techniques.ts";

/** The reader that a disclosure statement is worded for. */
export interface Reader {
	/** Peer id of the reader's organization. Without it, the statement has no `keysQueried`. */
	readonly self?: string;
	/** Peer id of the job's submitter, where known. */
	readonly submitter?: string;
	/** The number of members that may be corrupt. Without it, as for a job of no federation, the statement says f. */
	readonly corruption?: number | undefined;
	/** The organization's name for a peer id. */
	readonly nameOf: (peer: string) => string;
}

const ORDER: readonly Protection["kind"][] = ["exact", "declared", "differential_privacy", "public_size"];
/** Keeps the audit entry of a job with a thousand recipients within its size limit. */
const MAX_NAMES = 25;

const AUDIENCES = {
	participants: "all participants",
	members: "all members of the federation",
	submitter: "the submitter",
	coordinator: "the round's coordinator",
	own_data_scientists: "your own data scientists",
} as const;

const UNITS = {
	record: "per record, over the whole job",
	person: "per person, over the whole job",
	organization: "per organization, over the whole job",
	aligned_record:
		"per record at one organization, over the whole job (against a blank record; between two real records, twice the epsilon and a larger delta; presence is not hidden)",
	aligned_person:
		"per person at one organization, over the whole job (one of the person's rows is drawn at random; against a blank record; between two real records, twice the epsilon and a larger delta; presence is not hidden; a person's rows at all participants together have a larger epsilon)",
} as const;

/** The statement of a resolved job, with exact items first and organizations by name. */
export function stateDisclosure(spec: Specification, reader: Reader): StatedDisclosure {
	const { items, status, statusReason } = withCorruption(disclosureOf(spec), reader.corruption);
	const sorted = items.toSorted(
		(a, b) => ORDER.indexOf(a.protection.kind) - ORDER.indexOf(b.protection.kind),
	);
	const keysQueried = reader.self === undefined ? 0 : keysQueriedOf(spec, reader.self);
	return {
		summary: summaryOf(sorted),
		status,
		...(statusReason === undefined ? {} : { statusReason }),
		items: sorted.map((item) => statedItem(item, reader, sizeText(spec))),
		...(keysQueried === 0 ? {} : { keysQueried, keysQueriedText: keysText(keysQueried) }),
	};
}

/** A statement with this exact item before all others, for an output that only this organization has. */
export function withExactItem(
	stated: StatedDisclosure,
	item: Pick<StatedItem, "id" | "what" | "to">,
): StatedDisclosure {
	const exact: StatedItem = { ...item, protection: "exact", protectionText: EXACT_TEXT, assumes: [] };
	const others = stated.items.filter(({ id }) => id !== item.id);
	return { ...stated, summary: `${EXACT_TEXT}: ${item.what}`, items: [exact, ...others] };
}

function keysText(count: number): string {
	const keys = `${count.toLocaleString("en-US")} ${count === 1 ? "key" : "keys"}`;
	return `Other organizations can test up to ${keys} against your records and get an exact answer.`;
}

function summaryOf(items: readonly DisclosedItem[]): string {
	const [first, ...more] = items.filter(({ protection }) => protection.kind === "exact");
	const noised = items.find(({ protection }) => protection.kind === "differential_privacy")?.protection;
	// The summary is part of the audit log, where other units keep their wording.
	const epsilon =
		noised?.kind === "differential_privacy"
			? `epsilon ${noised.epsilon}${noised.unit === "person" ? " per person" : ""}`
			: undefined;
	if (first === undefined) return epsilon ?? "public sizes only";
	const others =
		more.length === 0
			? ""
			: ` (and ${more.length} more exact ${more.length === 1 ? "disclosure" : "disclosures"})`;
	return `${EXACT_TEXT}: ${first.what}${others}${epsilon === undefined ? "" : `; ${epsilon} for the rest`}`;
}

/** Says what a public size counts in this job. */
function sizeText(spec: Specification): string {
	const size = "public size: a declared capacity or a rounded count";
	const { promise } = traitsOf(spec);
	if (promise?.person !== undefined)
		return `${size} of persons; in a refusal for lack of memory, the count of rows up to a power of two`;

	const counts =
		spec.data.description?.person === undefined ? size : `${size} of persons, and a rounded count of rows`;
	return promise === undefined
		? `${counts}; also whether the exact count is below the charter's minimum`
		: counts;
}

function statedItem(
	{ id, what, details, to, protection, assumes }: DisclosedItem,
	reader: Reader,
	size: string,
): StatedItem {
	const minimum = protection.kind === "exact" ? protection.minimumRecords : undefined;
	return {
		id,
		what: minimum === undefined ? what : `${what} (withheld below ${minimum} records)`,
		...(details && { details: [...details] }),
		to: audienceText(to, reader),
		protection: protection.kind,
		protectionText: protectionText(protection, size),
		assumes: [...assumes],
	};
}

function protectionText(protection: Protection, size: string): string {
	if (protection.kind === "exact") return EXACT_TEXT;
	if (protection.kind === "public_size") return size;
	if (protection.kind === "declared")
		return protection.isModel
			? "no further noise: a stored model, which the submitter has chosen to share"
			: "no noise: a schema, which the submitter has chosen to publish";
	const { epsilon, delta, unit } = protection;
	return `differential privacy: epsilon ${epsilon}, delta ${delta.toExponential()} ${UNITS[unit]}`;
}

/** Names those who get a job's result. @param recipient the peer id in the job's key `recipient` */
export function describeParticipants(recipient: string | undefined, nameOf: Reader["nameOf"]): string {
	if (recipient === undefined) return AUDIENCES.participants;
	return `${AUDIENCES.participants}, and ${nameOf(recipient)} (a recipient without records)`;
}

function audienceText(to: Audience, { submitter, nameOf }: Reader): string {
	if (to.kind === "role") return to.role;
	if (to.kind === "participants") return describeParticipants(to.recipient, nameOf);
	if (to.kind === "submitter" && submitter !== undefined) return `${nameOf(submitter)} (the submitter)`;
	if (to.kind !== "peers") return AUDIENCES[to.kind];
	const names = to.peers.slice(0, MAX_NAMES).map(nameOf).join(", ");
	const more = to.peers.length - MAX_NAMES;
	return more > 0 ? `${names} and ${more} more that the job lists` : names || "nobody";
}

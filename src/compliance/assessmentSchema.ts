/** The shape of an assessment. It is plain JSON, with times in ISO 8601 UTC. */
import { z } from "zod";
import { CONTROL_STATES, LAWS } from "../audit/declarations/laws.ts";
import { documentSchema } from "../audit/declarations/organization.ts";

const name = z.string().min(1).max(256);
const text = z.string();
const time = z.iso.datetime();
const index = z.int().min(0);
const law = z.enum(LAWS);
const state = z.enum(CONTROL_STATES);
const listOf = <Item extends z.ZodType>(item: Item) => z.array(item).readonly();

/**
 * Each key narrows an assessment, and an empty scope covers everything that the node has done. An account is a dataset
 * or a parent account of datasets. The period includes `from` and excludes `to`.
 */
export const scope = z
	.strictObject({ job: name, account: name, federation: name, from: time, to: time })
	.partial();

/** A declaration's index in the log, and its actor (../audit/actor.ts). */
const signed = z.object({ entry: index, by: text, at: time });

export const attestationView = z.object({
	id: text,
	statement: text,
	/** The role in the organization that must give the attestation. */
	role: text,
	standing: z.enum(["valid", "missing", "expired", "withdrawn"]),
	/** The latest attestation, if there is one. */
	filed: signed.extend({ role: text, expiresAt: time, ...documentSchema.shape }).optional(),
});

/** Log entries by index, both ends included. */
export type EntryRange = readonly [first: number, last: number];
/** An array instead of a tuple, because the generated clients have no tuple type. */
const entryRange = z.array(index).length(2) as unknown as z.ZodType<EntryRange, EntryRange>;

export const checkView = z.object({
	id: text,
	/** The kind of evidence that the check reads, such as `log.budget`. */
	evidence: text,
	/** The OSCAL method: `EXAMINE` for configuration and entries, `TEST` for measurements. */
	method: z.enum(["EXAMINE", "TEST"]),
	/** A precise statement of what the check tests. */
	text,
	outcome: z.enum(["passed", "failed", "no_evidence"]),
	/** In whole sentences. May contain user-chosen names. */
	finding: text,
	/** The check's name in words. */
	label: text,
	/** What to do next, if the check did not pass and a person can act on it. */
	remedy: text.optional(),
	/** The supporting entries, as a few ascending ranges. If there are many, the ranges also contain others. */
	entries: listOf(entryRange),
});

export const controlView = z.object({
	id: text,
	law,
	title: text,
	references: listOf(z.object({ instrument: text, provision: text })),
	/** A paraphrase of the legal requirement. */
	requirement: text,
	/** Absent if the control always applies. */
	appliesWhen: text.optional(),
	notes: text.optional(),
	state,
	checks: listOf(checkView),
	attestations: listOf(attestationView),
	/** The author of the declaration that the control does not apply, and the reason. */
	exclusion: signed.extend({ reason: text }).optional(),
});

export const assessmentView = z.object({
	scope,
	/**
	 * The time at which expiry and age are evaluated: the end of the period or of the log, whichever is
	 * earlier. Null for an empty log.
	 */
	asOf: time.nullable(),
	/** Entries read, from index 0. */
	logSize: index,
	/** The result of verifying the entries against their checkpoints. */
	integrity: z.union([
		z.object({ verified: z.literal(true) }),
		z.object({ verified: z.literal(false), problem: text }),
	]),
	/** As it declares itself: an ISO 3166-1 alpha-2 country, roles as the laws name them, and its privacy office. */
	organization: z.object({ name: text, country: text, roles: listOf(text), contact: text }).optional(),
	/** The jobs in scope that reveal exact results. `approvedBy` is null if no person approved one beforehand. */
	exactJobs: listOf(z.object({ job: text, approvedBy: text.nullable(), text })),
	laws: listOf(
		z.object({
			law,
			title: text,
			catalogVersion: text,
			/** The version of the law that the catalog follows, and the parts that were not checked. */
			lawStatus: text,
			counts: z.record(state, index),
			/** In a few sentences. */
			result: text,
			controls: listOf(controlView),
		}),
	),
});

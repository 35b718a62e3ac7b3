/**
 * The job file of private set intersection (PSI): its schema, its hash and the bounds that follow from it.
 */

import { z } from "zod";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { isPeerId } from "#crypto/primitives/identity.ts";
import { comparedKeysSchema, type KeyForms, keysARecord } from "../../data/keys/keyForms.ts";
import { MAX_PASSES } from "../../data/keys/passes.ts";
import { keyedUnitKeys } from "../../jobs/keyedPersons.ts";
import { choiceAt, choicesIn, cohortKeys } from "../../jobs/keys/columnChoices.ts";
import { jobDescription, jobName, phaseTimeoutMs } from "../../jobs/keys/commonKeys.ts";
import { waitingKeys } from "../../jobs/keys/waitingKeys.ts";
import { defaultPasses } from "./defaultPasses.ts";
import { canBeEnough, ENOUGH, MAX_COMPARED } from "./organizations.ts";
import { shownCount } from "./shownCount.ts";

const organization = z.string().max(64).refine(isPeerId, "must be a peer ID, as shown by `althing peers`");
const different = (peers: readonly string[]) => new Set(peers).size === peers.length;

/** The maximum number of keys in one organization's list. */
const MAX_KEYS = 20_000_000;

export const psiJobSchema = z
	.strictObject({
		name: jobName,
		technique: z.literal("psi"),
		protocol: z
			.enum([
				"x25519",
				"oblivious_transfer",
				"ristretto255",
				"multi_party",
				"published_set",
				"shares_of_zero",
			])
			// Only stored jobs have this protocol: see refuseRemovedProtocol.
			.meta({ refusedValues: ["oblivious_transfer"] })
			// Signed jobs and their hashes have the value `shares_of_zero`.
			.transform((name) => (name === "multi_party" ? "shares_of_zero" : name))
			.describe(
				"The PSI protocol. `x25519` is for two semi-honest parties. `ristretto255` adds commitments and proofs that detect a party that changes its keys or its secret. `multi_party` is for up to 100 organizations; `shares_of_zero` is an alias, and is the value that signed jobs show. `published_set` sends a large encoded list once, which later jobs query again.",
			)
			.default("x25519"),
		description: jobDescription,
		...waitingKeys,
		data: z.strictObject({
			set: jobName.describe(
				"The name under which every organization registered its dataset. Each dataset needs a key column; the other columns may differ.",
			),
			from: z
				.array(organization)
				.min(2)
				.max(MAX_COMPARED)
				.refine(different, "name each organization once")
				.optional()
				.describe(
					"Peer IDs of the organizations whose records are compared. Required if the job has other participants, which do not learn the result.",
				),
			publishedBy: organization
				.optional()
				.describe(
					"With `published_set`, the peer ID of the organization that has the large list. Only the other organization learns which of its records are on it. The encoded list takes 32 bytes per record, in `results/.published` at both nodes. It is sent again if the dataset is registered again, the list is deleted or the normalization rules change.",
				),
			maximumRecords: z
				.int()
				.min(1)
				.max(MAX_KEYS)
				.default(1_000_000)
				.describe(
					"A public upper bound on the number of records at each organization, or of persons if the key is the person column. A node needs about 200 MB of memory, plus about 150 bytes per person, and up to 400 bytes per record with `multi_party`. Keys take about 100 bytes per record on disk, in `results/.under-way`.",
				),
			maximumKeysQueried: z
				.int()
				.min(1)
				.max(MAX_KEYS)
				.optional()
				.describe(
					"A public upper bound on the number of match keys that a recipient looks up, including padding. The other organizations refuse a larger number. Each record has one key per matching pass, or 40 with a `similar` field. If the bound exceeds what remains of `policy.keysQueriedPerYear`, the job waits for approval. By default, only `maximumRecords` limits the number.",
				),
			...cohortKeys,
		}),
		keys: comparedKeysSchema.prefault({}).describe("How keys are normalized before they are compared."),
		results: z
			.strictObject({
				kind: z
					.enum(["records", "count", "sum"])
					.default("records")
					.describe(
						"`records` writes the intersection to a file at each recipient. `count` reveals only its size, and `sum` only the sum of a column over it; both require `x25519`. If records share a key, a sum uses their largest value.",
					),
				atLeast: z
					.int()
					.min(2)
					.max(MAX_COMPARED)
					.optional()
					.describe(
						"With `multi_party`, each recipient learns which of its own records at least this many organizations hold, itself included. By default, all must hold them. Any value works for up to 13 organizations, at most 3 for up to 64, and 2 for up to 100.",
					),
				value: z
					.strictObject({
						of: organization.describe("The peer ID of the organization whose column is summed."),
						column: z
							.string()
							.min(1)
							.max(200)
							.describe("The name of a numeric column in that organization's schema, or of a derived one."),
						largest: z
							.number()
							.positive()
							.describe("A public upper bound. Values are clamped to the range from 0 to this bound."),
						steps: z
							.int()
							.min(1)
							.max(100)
							.default(20)
							.describe(
								"Values are stochastically rounded to this many steps between 0 and `largest`, so the sum is unbiased. The running time, and the noise measured in steps, are proportional to this number.",
							),
					})
					.optional()
					.describe("The column to sum. Only for `kind: sum`."),
				to: z
					.array(organization)
					.min(1)
					.refine(different, "name each organization once")
					.optional()
					.describe("Peer IDs of the organizations that learn the result. Defaults to all."),
			})
			.prefault({}),
		privacy: z
			.discriminatedUnion("mechanism", [
				z.strictObject({
					mechanism: z
						.literal("site_gaussian")
						.describe(
							"For a count or sum: each organization adds noise to the result that the other receives.",
						),
					epsilon: z
						.number()
						.min(0.01)
						.max(100)
						.describe("The epsilon of the differential privacy guarantee."),
					delta: z.number().positive().max(1e-2).describe("The delta of the guarantee, such as 1e-6."),
					...keyedUnitKeys,
				}),
				z.strictObject({
					mechanism: z
						.literal("none")
						.describe("Exact results. The charter and the participants' policies must allow them."),
				}),
			])
			.describe("The privacy guarantee for each record or person."),
		aggregation: z.strictObject({ phaseTimeoutMs }).prefault({}),
	})
	.refine(({ data, results }) => results.to?.every((peer) => data.from?.includes(peer) ?? true) ?? true, {
		path: ["results", "to"],
		message: "only organizations whose records are compared can learn the result",
	})
	.refine(({ protocol, data }) => (protocol === "published_set") === (data.publishedBy !== undefined), {
		path: ["data", "publishedBy"],
		message: "is required with protocol published_set, and not allowed with other protocols",
	})
	.refine(
		({ data: { publishedBy, from }, results: { to } }) =>
			publishedBy === undefined ||
			((from?.includes(publishedBy) ?? true) && to?.includes(publishedBy) !== true),
		{
			path: ["data", "publishedBy"],
			message: "must be one of the two organizations, and only the other one may learn the result",
		},
	)
	.refine(({ results }) => (results.kind === "sum") === (results.value !== undefined), {
		path: ["results", "value"],
		message: "is required with results.kind sum, and not allowed with other kinds",
	})
	.refine(({ data, results: { value } }) => value === undefined || (data.from?.includes(value.of) ?? true), {
		path: ["results", "value", "of"],
		message: "only a column of an organization whose records are compared can be added up",
	})
	.refine((spec) => maxKeyCount(spec) <= MAX_KEYS, {
		path: ["data", "maximumRecords"],
		message: `sum steps, passes and similar names give each record several keys, and at most ${MAX_KEYS} keys can be compared. Use fewer steps or passes, or lower data.maximumRecords`,
	})
	.refine((spec) => spec.keys.passes === undefined || linksTwo(spec), {
		path: ["keys", "passes"],
		message:
			"passes can only link the records of two organizations. A count or sum would count a person once per pass, and protocol multi_party compares one key for each record",
	})
	.refine((spec) => spec.keys.fields.every(({ kind }) => kind !== "similar") || linksTwo(spec), {
		path: ["keys", "fields"],
		message: "similar names require results.kind records and a two-party protocol",
	})
	.refine(({ protocol, results }) => results.kind === "records" || protocol === "x25519", {
		path: ["protocol"],
		message: "a count or sum requires x25519, because the other protocols reveal which keys match",
	})
	.refine(({ protocol, results }) => results.atLeast === undefined || protocol === "shares_of_zero", {
		path: ["results", "atLeast"],
		message: "requires protocol multi_party",
	})
	.refine(
		({ data: { from }, results: { atLeast } }) =>
			from === undefined || atLeast === undefined || canBeEnough(atLeast, from.length),
		{ path: ["results", "atLeast"], message: `must be ${ENOUGH}` },
	)
	.refine(({ protocol, data }) => protocol === "shares_of_zero" || (data.from?.length ?? 2) === 2, {
		path: ["data", "from"],
		message: "this protocol compares the records of two organizations. For more, use protocol multi_party",
	})
	.refine(({ privacy, results }) => results.kind !== "records" || privacy.mechanism === "none", {
		path: ["privacy", "mechanism"],
		message:
			"this job reveals the exact intersection, so it cannot be differentially private. Set privacy.mechanism to none, or results.kind to count or sum",
	});

export type PsiJob = z.infer<typeof psiJobSchema>;

/**
 * Refuses the protocol that the schema reads only because stored jobs, which keep their hashes, may have it.
 * @param where names the job in errors
 * @throws AlthingError `job.invalid`
 */
export function refuseRemovedProtocol({ protocol }: PsiJob, where = "job"): void {
	if (protocol !== "oblivious_transfer") return;
	throw new AlthingError(
		"job.invalid",
		`${where}: protocol oblivious_transfer is no longer supported, because its receiver could test keys without limit. Use protocol x25519, which gives the same result.`,
		{ where, key: "protocol" },
	);
}

/** Whether the result is a list of the records that two organizations have, where a record may have several keys. */
function linksTwo({ results, protocol }: { results: { kind: string }; protocol: string }): boolean {
	return results.kind === "records" && protocol !== "shares_of_zero";
}

/** Replaces `passes: auto` by the passes themselves, so that every organization sees and signs them. */
export function withDerivedPasses(spec: PsiJob): PsiJob {
	const { keys, data } = spec;
	if (keys.passes !== "auto") return spec;
	const maxPasses = Math.min(MAX_PASSES, Math.floor(MAX_KEYS / data.maximumRecords));
	return { ...spec, keys: { ...keys, passes: defaultPasses(keys.fields, data.maximumRecords, maxPasses) } };
}

interface Compared {
	readonly keys: KeyForms;
	readonly data: { readonly maximumRecords: number };
	readonly results: { readonly value?: { readonly steps: number } | undefined };
}

/** Returns the number of steps of a sum, or 1. It is also the sensitivity of a count or sum. */
export function stepsOf({ results }: Pick<Compared, "results">): number {
	return results.value?.steps ?? 1;
}

/** Returns the maximum number of keys in one organization's list, before noise. */
export function maxKeyCount(spec: Compared): number {
	return spec.data.maximumRecords * stepsOf(spec) * keysARecord(spec.keys);
}

/** Returns the maximum number of keys that one recipient can test. The steps of a sum count as one key. */
export function maximumKeysQueried({ data, keys }: PsiJob): number {
	return Math.min(data.maximumKeysQueried ?? MAX_KEYS, data.maximumRecords * keysARecord(keys));
}

/** Returns the maximum list length accepted from an organization, excluding the keys that noise adds. */
export function longestList(spec: PsiJob, { isRecipient }: { readonly isRecipient: boolean }): number {
	const { maximumKeysQueried = MAX_KEYS } = spec.data;
	const longest = shownCount(maxKeyCount(spec));
	return isRecipient ? Math.min(longest, maximumKeysQueried * stepsOf(spec)) : longest;
}

/** Whether an organization learns the result. @param peer its id */
export function isRecipient({ data, results }: PsiJob, peer: string): boolean {
	return peer !== data.publishedBy && ((results.to ?? data.from)?.includes(peer) ?? true);
}

export function psiJobHash(spec: PsiJob): Uint8Array {
	return hashFields("althing/psi-job/1", encodeCanonical(spec as never));
}

/**
 * Returns the hash domain of a published list. It is the same in all jobs on that list, and changes with the
 * key rules and the owner's cohort.
 */
export function publishedContext({ data, keys }: PsiJob): Uint8Array {
	const cohort = choiceAt(choicesIn(data, "statistics"), { peer: data.publishedBy, submitted: false });
	return hashFields(
		"althing/psi-published/1",
		data.publishedBy as string,
		data.set,
		encodeCanonical(keys as never),
		...(cohort === undefined ? [] : [encodeCanonical(cohort as never)]),
	);
}

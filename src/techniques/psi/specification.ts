/** A job that finds the records which organizations have in common, as its file states it. */
import { z } from "zod";
import { encodeCanonical } from "../../../crypto/encoding/cbor.ts";
import { hashFields } from "../../../crypto/primitives/hash.ts";
import { isPeerId } from "../../../crypto/primitives/identity.ts";
import { comparedKeysSchema, type KeyForms, keysARecord } from "../../data/keys/keyForms.ts";
import { jobDescription, jobName, phaseTimeoutMs } from "../../jobs/keys/commonKeys.ts";
import { defaultPasses } from "./matchKeys/defaultPasses.ts";
import { MAX_PASSES } from "./matchKeys/passes.ts";
import { canBeEnough, ENOUGH, MAX_COMPARED } from "./organizations.ts";
import { shownCount } from "./shownCount.ts";

const organization = z.string().max(64).refine(isPeerId, "must be a peer id, as `althing peers` shows them");
const different = (peers: readonly string[]) => new Set(peers).size === peers.length;

/** Of one organization. */
const MAX_KEYS = 20_000_000;

export const psiJobSchema = z
	.strictObject({
		name: jobName,
		technique: z.literal("psi"),
		protocol: z
			.enum(["x25519", "oblivious_transfer", "ristretto255", "shares_of_zero", "published_set"])
			.describe(
				"what keys are compared by. `ristretto255` finds out who cheats; `shares_of_zero` is for more than two; with `published_set` a large list is encoded and sent once, and asked about again and again; the others are for organizations that keep to the protocol and are curious about the rest",
			)
			.default("x25519"),
		description: jobDescription,
		data: z.strictObject({
			set: jobName.describe(
				"name under which all organizations registered their records, each with a key column and columns of its own",
			),
			from: z
				.array(organization)
				.min(2)
				.max(MAX_COMPARED)
				.refine(different, "name each organization once")
				.optional()
				.describe(
					"peer ids of the organizations whose records are compared; needed where others take part, too, who learn nothing",
				),
			publishedBy: organization
				.optional()
				.describe(
					"with protocol published_set: peer id of the organization with the large list; the other one alone learns which of its own records are on it",
				),
			maximumRecords: z
				.int()
				.min(1)
				.max(MAX_KEYS)
				.default(1_000_000)
				.describe("public: no organization has more; what memory is planned for"),
			maximumKeysQueried: z
				.int()
				.min(1)
				.max(MAX_KEYS)
				.optional()
				.describe(
					"public: most keys on the list of an organization that learns the result, padding included; the other organizations refuse a longer list. By default only `maximumRecords` limits it",
				),
		}),
		keys: comparedKeysSchema.prefault({}).describe("how keys are written before they are compared"),
		results: z
			.strictObject({
				kind: z
					.enum(["records", "count", "sum"])
					.default("records")
					.describe(
						"the records that all have, in a file at the organization that learns them; only how many there are; or only the sum of a column over them",
					),
				atLeast: z
					.int()
					.min(2)
					.max(MAX_COMPARED)
					.optional()
					.describe(
						"with protocol shares_of_zero: each organization learns which of its own records at least so many have, counting itself; by default, all must have them",
					),
				value: z
					.strictObject({
						of: organization.describe("peer id of the organization whose column is added up"),
						column: z.string().min(1).max(200).describe("name of a column of numbers in its description"),
						largest: z
							.number()
							.positive()
							.describe("public: larger values count as this one, those below 0 as 0"),
						steps: z
							.int()
							.min(1)
							.max(100)
							.default(20)
							.describe(
								"from 0 to `largest`, which values are rounded to by chance, so that sums are right on average; time grows with them",
							),
					})
					.optional()
					.describe("what is added up; for `kind: sum` alone"),
				to: z
					.array(organization)
					.min(1)
					.refine(different, "name each organization once")
					.optional()
					.describe("peer ids of who learns the result; all by default"),
			})
			.prefault({}),
		privacy: z
			.discriminatedUnion("mechanism", [
				z.strictObject({
					mechanism: z
						.literal("site_gaussian")
						.describe("of a count or a sum: each organization adds noise to what the other is told"),
					epsilon: z.number().min(0.01).max(100),
					delta: z.number().positive().max(1e-2),
				}),
				z.strictObject({
					mechanism: z.literal("none").describe("exact results; charter and policies must allow it"),
				}),
			])
			.describe("what the result promises each record"),
		aggregation: z.strictObject({ phaseTimeoutMs }).prefault({}),
	})
	.refine(({ data, results }) => results.to?.every((peer) => data.from?.includes(peer) ?? true) ?? true, {
		path: ["results", "to"],
		message: "only organizations whose records are compared can learn the result",
	})
	.refine(({ protocol, data }) => (protocol === "published_set") === (data.publishedBy !== undefined), {
		path: ["data", "publishedBy"],
		message: "says whose list is published, and is for protocol published_set alone",
	})
	.refine(
		({ data: { publishedBy, from }, results: { to } }) =>
			publishedBy === undefined ||
			((from?.includes(publishedBy) ?? true) && to?.includes(publishedBy) !== true),
		{
			path: ["data", "publishedBy"],
			message: "one of the two organizations publishes its list, and the other one alone learns the result",
		},
	)
	.refine(({ results }) => (results.kind === "sum") === (results.value !== undefined), {
		path: ["results", "value"],
		message: "a sum needs a column, and nothing else does",
	})
	.refine(({ data, results: { value } }) => value === undefined || (data.from?.includes(value.of) ?? true), {
		path: ["results", "value", "of"],
		message: "only a column of an organization whose records are compared can be added up",
	})
	.refine((spec) => mostKeys(spec) <= MAX_KEYS, {
		path: ["data", "maximumRecords"],
		message: `the steps of a sum, passes or similar names make several keys of each record, and ${MAX_KEYS} at most are compared: say fewer steps or passes, or how many records there really are`,
	})
	.refine((spec) => spec.keys.passes === undefined || linksTwo(spec), {
		path: ["keys", "passes"],
		message:
			"passes link the records of two organizations; a count or sum would count a person once for each pass, and protocol shares_of_zero compares one key for each record",
	})
	.refine((spec) => spec.keys.fields.every(({ kind }) => kind !== "similar") || linksTwo(spec), {
		path: ["keys", "fields"],
		message: "similar names are for the records that two organizations have in common",
	})
	.refine(({ protocol, results }) => results.kind === "records" || protocol === "x25519", {
		path: ["protocol"],
		message: "a number alone takes x25519; by the others an organization learns which keys are common",
	})
	.refine(({ protocol, results }) => results.atLeast === undefined || protocol === "shares_of_zero", {
		path: ["results", "atLeast"],
		message: "is for records of more than two organizations, which take protocol shares_of_zero",
	})
	.refine(
		({ data: { from }, results: { atLeast } }) =>
			from === undefined || atLeast === undefined || canBeEnough(atLeast, from.length),
		{ path: ["results", "atLeast"], message: `must be ${ENOUGH}` },
	)
	.refine(({ protocol, data }) => protocol === "shares_of_zero" || (data.from?.length ?? 2) === 2, {
		path: ["data", "from"],
		message: "this protocol compares the records of two organizations; more take protocol shares_of_zero",
	})
	.refine(({ privacy, results }) => results.kind !== "records" || privacy.mechanism === "none", {
		path: ["privacy", "mechanism"],
		message: "common records are exact: say none, or ask for results.kind count or sum",
	});

export type PsiJob = z.infer<typeof psiJobSchema>;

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

/** Keys that a record stands for, and what it changes a number by that is told. */
export function stepsOf({ results }: Pick<Compared, "results">): number {
	return results.value?.steps ?? 1;
}

/** That are compared, of one organization. */
export function mostKeys(spec: Compared): number {
	return spec.data.maximumRecords * stepsOf(spec) * keysARecord(spec.keys);
}

/** Most keys that one recipient of the result can test. The steps of a sum count as one key. */
export function maximumKeysQueried({ data, keys }: PsiJob): number {
	return Math.min(data.maximumKeysQueried ?? MAX_KEYS, data.maximumRecords * keysARecord(keys));
}

/** The longest list that is taken from an organization, without the keys that noise adds. */
export function longestList(spec: PsiJob, { isRecipient }: { readonly isRecipient: boolean }): number {
	const { maximumKeysQueried = MAX_KEYS } = spec.data;
	const longest = shownCount(mostKeys(spec));
	return isRecipient ? Math.min(longest, maximumKeysQueried * stepsOf(spec)) : longest;
}

/** Whether an organization learns the result. @param peer its id */
export function isRecipient({ data, results }: PsiJob, peer: string): boolean {
	return peer !== data.publishedBy && ((results.to ?? data.from)?.includes(peer) ?? true);
}

export function psiJobHash(spec: PsiJob): Uint8Array {
	return hashFields("althing/psi-job/1", encodeCanonical(spec as never));
}

/** Hashes of keys have to be the same in all jobs about one list; keys that are written by other rules make another one. */
export function publishedContext({ data, keys }: PsiJob): Uint8Array {
	return hashFields(
		"althing/psi-published/1",
		data.publishedBy as string,
		data.set,
		encodeCanonical(keys as never),
	);
}

/**
 * The schemas of the ledger's journal entries, which are validated when read. Every format that was ever
 * written must stay readable.
 */

import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { privacyEventSchema } from "../accounting/eventSchema.ts";

const identifier = z.string().min(1).max(256);
const epsilon = z.number().positive();
const delta = z.number().gt(0).lt(1);
const time = z.iso.datetime();

/** The partition that a charge applies to: the training set or the test set. */
export const partitionSchema = z.enum(["train", "heldOut"]);
/** Both partitions. A mechanism that reads the whole dataset is charged to each. */
export const PARTITIONS = partitionSchema.options;

/**
 * The kinds of account. Mechanisms are charged to datasets, and a job's account limits one job on one
 * dataset. The other kinds group accounts, to any depth.
 */
export const accountKindSchema = z.enum(["federation", "organization", "unit", "dataset", "job"]);

/**
 * The accounting method. `adaptive` uses a privacy filter, so parameters may depend on earlier outputs.
 * `planned` is tighter, but requires that all parameters were fixed before the data was read.
 */
export const compositionSchema = z.enum(["adaptive", "planned"]);

/** How an account composes its children. `disjoint` is valid only if no person is in two of them. */
export const childrenSchema = z.enum(["sequential", "disjoint"]);

/** What a release protects: one row, all rows of a person, or an organization's whole contribution. */
export const privacyUnitSchema = z.enum(["record", "person", "organization"]);

/** What an account's total protects. See accountUnits.ts. */
export const accountUnitSchema = z.enum(["record", "person", "mixed"]);

/** The fields that state a charge's unit. See units.ts. */
export const chargeUnitFields = {
	/** Absent in a charge per record or organization. Both are shown as `record`. */
	unit: z.literal("person").optional(),
	/** The number of organizations at which the event covers a person. Absent means 1. */
	sitesPerPerson: z.int().min(2).optional(),
	/** With `sitesPerPerson`: the other partition has its own charge for the same mechanism. */
	paired: z.literal(true).optional(),
};

/** 27 years of daily deliveries. The time and size of a charge grow with the number of accounts that it names. */
export const MAX_DELIVERIES = 10_000;

/** The numbers of delivery accounts. See deliveries.ts. */
export const deliveryAccountsSchema = z
	.array(z.int().min(1).max(MAX_DELIVERIES))
	.min(1)
	.refine((numbers) => numbers.every((number, i) => number > (numbers[i - 1] ?? 0)), "must ascend")
	.readonly();

const KEPT_LISTS = 16;
const recentLists: (readonly number[])[] = [];

/** Returns an equal list of a recent charge, so that all rounds of a job hold one list in memory. */
function sharedList(numbers: readonly number[]): readonly number[] {
	const isEqual = (list: readonly number[]) =>
		list.length === numbers.length && list.every((number, i) => number === numbers[i]);
	const known = recentLists.find(isEqual);
	if (known === undefined && recentLists.unshift(numbers) > KEPT_LISTS) recentLists.pop();
	return known ?? numbers;
}

/** The legacy record that opened an account before accounts formed a tree. It is read but never written. */
const accountSchema = z.strictObject({
	type: z.literal("account"),
	dataset: identifier,
	epsilonLimit: epsilon,
	deltaLimit: delta,
});

/** The filter weights for the period that the record starts. Absent means `peaked`. */
const weights = z.literal("broad").optional();

const openSchema = z.strictObject({
	type: z.literal("open"),
	/** The account's name, or the job ID for a job's account. */
	account: identifier,
	kind: accountKindSchema,
	parent: identifier.optional(),
	epsilonLimit: epsilon,
	deltaLimit: delta,
	composition: compositionSchema,
	children: childrenSchema,
	expiresAt: time.optional(),
	/** The length of a period. After it, the next charge renews the account. */
	renewEveryDays: z.int().min(1).max(36_525).optional(),
	/**
	 * Set if the node opened the account automatically. Its children can move elsewhere even after being
	 * charged.
	 */
	provisional: z.literal(true).optional(),
	weights,
});

/** Assigns a dataset to an account and records its train/test split. */
const registerSchema = z.strictObject({
	type: z.literal("register"),
	/** The dataset's name. */
	dataset: identifier,
	/** The dataset's own account, or that of another dataset with the same records. */
	account: identifier,
	/** Identifies the train/test split. It changes if any record may have changed partition. */
	dealing: identifier,
	/**
	 * Describes earlier charges that have no recorded split: all used this split (`same`), or they used
	 * `several`. Absent if there are none, or if all used one other split.
	 */
	earlier: z.enum(["same", "several"]).optional(),
});

/** Makes a dataset's account refuse all charges but those per person. It cannot be undone, and earlier charges keep counting. */
const unitSchema = z.strictObject({
	type: z.literal("unit"),
	account: identifier,
	unit: z.literal("person"),
});

/** Opens the next delivery account of a dataset's account. */
const deliverSchema = z.strictObject({
	type: z.literal("deliver"),
	account: identifier,
	/** How parent accounts compose it with the earlier ones. */
	composes: childrenSchema,
});

const limitsSchema = z.strictObject({
	type: z.literal("limits"),
	account: identifier,
	epsilonLimit: epsilon,
	deltaLimit: delta,
	/** Set if the node made the change and the account stays provisional. */
	provisional: z.literal(true).optional(),
});

const placeSchema = z.strictObject({ type: z.literal("place"), account: identifier, parent: identifier });

/** Reserves part of the parent's limits, which become the account's limits. */
const delegateSchema = z.strictObject({
	type: z.literal("delegate"),
	account: identifier,
	epsilon,
	delta,
});

const transferSchema = z.strictObject({
	type: z.literal("transfer"),
	from: identifier,
	to: identifier,
	epsilon,
	/** Use 0 to leave both deltas unchanged. */
	delta: z.number().gte(0).lt(1),
});

const freezeSchema = z.strictObject({
	type: z.literal("freeze"),
	account: identifier,
	reason: z.string().max(1000),
});

const unfreezeSchema = z.strictObject({ type: z.literal("unfreeze"), account: identifier });

const expireSchema = z.strictObject({ type: z.literal("expire"), account: identifier, expiresAt: time });

const renewSchema = z.strictObject({ type: z.literal("renew"), account: identifier, weights });

const analystSchema = z.strictObject({
	type: z.literal("analyst"),
	account: identifier,
	analyst: identifier,
	/** The analyst's epsilon limit. Omit it to remove the limit. */
	epsilonLimit: epsilon.optional(),
});

/** Says that a member has a new peer id. Its limits as an analyst, and its spending against them, pass to that id. */
const succeedSchema = z.strictObject({
	type: z.literal("succeed"),
	former: identifier,
	successor: identifier,
});

/** Names the access token that submitted a job on this node. The job's charges also count against that token's limits. */
const submitSchema = z.strictObject({ type: z.literal("submit"), jobId: identifier, token: identifier });

/** A reading of the budget clock. */
const timeSchema = z.strictObject({
	type: z.literal("time"),
	seen: time,
	/** Set if a person confirmed the wall clock. */
	confirmed: z.literal(true).optional(),
});

const chargeSchema = z.strictObject({
	type: z.literal("charge"),
	dataset: identifier,
	partition: partitionSchema,
	jobId: identifier,
	round: z.int().gte(0),
	chargeId: identifier,
	attempt: z.int().gte(0),
	/** The cost in the account's unit, to whoever sees every result. */
	event: privacyEventSchema,
	/** The cost as the job's epsilon states it, if that is less: per organization, or for one recipient's result. */
	stated: privacyEventSchema.optional(),
	extraDelta: z.number().gte(0).lt(1),
	/** The job's submitter, or the name of the token that made the query. */
	analyst: identifier.optional(),
	/** The dataset's train/test split at the time of the charge. Absent in charges from older releases. */
	dealing: identifier.optional(),
	/** The delivery accounts of the records that were read. Absent means the first alone. */
	deliveries: deliveryAccountsSchema.overwrite(sharedList).optional(),
	...chargeUnitFields,
});

const refundSchema = z.strictObject({
	type: z.literal("refund"),
	chargeId: identifier,
	attempt: z.int().gte(0),
	proof: z.literal("dead"),
});

const finaliseSchema = z.strictObject({ type: z.literal("finalise"), chargeId: identifier });

const recordSchema = z.discriminatedUnion("type", [
	accountSchema,
	openSchema,
	registerSchema,
	unitSchema,
	deliverSchema,
	limitsSchema,
	placeSchema,
	delegateSchema,
	transferSchema,
	freezeSchema,
	unfreezeSchema,
	expireSchema,
	renewSchema,
	analystSchema,
	succeedSchema,
	submitSchema,
	timeSchema,
	chargeSchema,
	refundSchema,
	finaliseSchema,
]);

/** A journal entry: a record with its time and author. */
const entrySchema = z.strictObject({
	at: time,
	/** Entries from older releases have no author. */
	by: z.string().max(256).default("unknown"),
	record: recordSchema,
	/** For a charge, the dataset's epsilon immediately after it. For display only, never for enforcement. */
	epsilonAfter: z.number().optional(),
});

export type Partition = z.infer<typeof partitionSchema>;
export type PrivacyUnit = z.infer<typeof privacyUnitSchema>;
export type AccountUnit = z.infer<typeof accountUnitSchema>;
export type AccountKind = z.infer<typeof accountKindSchema>;
export type CompositionRule = z.infer<typeof compositionSchema>;
export type ChildrenRule = z.infer<typeof childrenSchema>;
export type OpenRecord = z.infer<typeof openSchema>;
export type RegisterRecord = z.infer<typeof registerSchema>;
export type ChargeRecord = z.infer<typeof chargeSchema>;
export type LedgerRecord = z.infer<typeof recordSchema>;
export type LedgerEntry = z.infer<typeof entrySchema>;

/** The time and author of a record. */
export type Stamp = Pick<LedgerEntry, "at" | "by">;

/**
 * Builds and validates a journal entry.
 * @throws AlthingError `budget.bad_record`, naming the invalid field
 */
export function entryOf(stamp: Stamp, record: unknown): LedgerEntry {
	return parseEntry({ ...stamp, record });
}

/** @throws AlthingError `budget.bad_record`, naming the invalid field */
export function parseEntry(input: unknown): LedgerEntry {
	const result = entrySchema.safeParse(input);
	if (result.success) return result.data;
	const issue = result.error.issues[0];
	throw new AlthingError(
		"budget.bad_record",
		`A privacy ledger record is not valid at "${issue?.path.join(".") ?? ""}": ${issue?.message ?? "unknown shape"}.`,
		{},
		{ cause: result.error },
	);
}

/**
 * An audit log entry and its Merkle leaf: one line of UTF-8 JSON, without the line ending.
 *
 *     {"index":7,"time":"2026-03-01T09:30:00.000Z","type":"data.removed","dataset":"adult","facts":{},"salt":"…"}
 *
 * A leaf is encoded once, and those exact bytes are hashed, stored and exported (RFC 6962, 2.1). It is never
 * re-encoded, so verifiers need not agree on how JSON formats a number. It always begins with `index`, `time`
 * and `type`.
 */
import { z } from "zod";
import { AlthingError } from "../../crypto/error.ts";
import { label } from "./entryTypes/facts.ts";
import { ENTRY_TYPES } from "./entryTypes/index.ts";

const MAX_LEAF_BYTES = 2 ** 20;
export const SALT_BYTES = 16;

export type EntryType = keyof typeof ENTRY_TYPES;
export type FactsOf<Type extends EntryType> = z.output<(typeof ENTRY_TYPES)[Type]>;

const subjectSchema = z.object({
	/** The caller that caused the entry, or a member's peer ID. Absent if the node acted on its own. */
	actor: label.optional(),
	/** The ID of a job, or of a local query or tuning run. */
	job: label.optional(),
	dataset: label.optional(),
});

const stampSchema = z.object({
	/** The zero-based position in the log and its tree. */
	index: z.int().min(0),
	/** The node's wall-clock time. The clock may be set back, so only `index` defines the order. */
	time: z.iso.datetime(),
	/**
	 * A random base64url salt. Proofs expose the hashes of other entries, whose contents could otherwise be
	 * guessed.
	 */
	salt: z.base64url().max(64),
});

/** The fields common to entries of all types. */
export const anyEntrySchema = z.object({
	index: stampSchema.shape.index,
	time: stampSchema.shape.time,
	type: label,
	...subjectSchema.shape,
	facts: z.record(z.string(), z.unknown()),
	salt: stampSchema.shape.salt,
});

type Stamp = Readonly<z.output<typeof stampSchema>>;

/** An entry before the log assigns its index, time and salt. */
export type NewEntry<Type extends EntryType = EntryType> = {
	[T in Type]: { readonly type: T; readonly facts: FactsOf<T> } & Readonly<z.output<typeof subjectSchema>>;
}[Type];

export type Entry<Type extends EntryType = EntryType> = NewEntry<Type> & Stamp;

const utf8 = new TextDecoder("utf-8", { fatal: true });

/**
 * Encodes an entry as a leaf, omitting facts that its type does not declare.
 * @throws AlthingError `audit.bad_entry`
 */
export function encodeEntry(entry: Entry): Uint8Array {
	const { index, time, type, salt } = entry;
	const subject = checked(subjectSchema, entry, type);
	const facts = checked(ENTRY_TYPES[type], entry.facts, type);
	const leaf = Buffer.from(JSON.stringify({ index, time, type, ...subject, facts, salt }));
	requireSize(leaf);
	return leaf;
}

/**
 * Decodes an untrusted leaf.
 * @throws AlthingError `audit.bad_entry`, including for a type that this release does not know
 */
export function decodeEntry(leaf: Uint8Array): Entry {
	requireSize(leaf);
	let value: unknown;
	try {
		value = JSON.parse(utf8.decode(leaf));
	} catch {
		throw badEntry("it is not JSON in UTF-8");
	}
	const entry = checked(anyEntrySchema, value, "entry");
	if (!Object.hasOwn(ENTRY_TYPES, entry.type))
		throw badEntry(`entry ${entry.index} has a type that this release does not know`);
	return { ...entry, facts: checked(ENTRY_TYPES[entry.type as EntryType], entry.facts, entry.type) } as Entry;
}

function requireSize({ length }: Uint8Array): void {
	if (length > MAX_LEAF_BYTES) throw badEntry(`it has ${length} bytes, more than ${MAX_LEAF_BYTES}`);
}

function checked<Schema extends z.ZodType>(schema: Schema, value: unknown, what: string): z.output<Schema> {
	const result = schema.safeParse(value);
	if (result.success) return result.data;
	const [issue] = result.error.issues;
	throw badEntry(`${what} at "${issue?.path.join(".")}": ${issue?.message}`);
}

function badEntry(why: string): AlthingError {
	return new AlthingError("audit.bad_entry", `An entry of the audit log is not valid: ${why}.`);
}

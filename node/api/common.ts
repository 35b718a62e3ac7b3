/**
 * Schemas that several areas of the admin RPC share.
 *
 * Validation, TypeScript types and the OpenAPI document are all derived from the schemas in node/api. Times
 * are ISO 8601 in UTC. Sizes are in bytes and durations in seconds, unless the name says otherwise.
 * Parameters reject unknown keys. Results are parsed before they are sent, so an undeclared field never
 * reaches a client.
 */

import { z } from "zod";
import { roles } from "./roles.ts";

export const role = z.enum(roles);

export const personChoice = z
	.union([z.string().min(1), z.literal(false)])
	.optional()
	.describe(
		"The column that identifies persons, or false to protect single rows. By default, a column that is named like a person's identifier",
	);

/** The name of a federation, dataset or token. It is safe to use in file names. */
export const shortName = z
	.string()
	.regex(
		/^[a-z0-9][a-z0-9._-]{0,62}$/,
		"must be 1 to 63 lowercase letters, digits, dots, underscores or hyphens, and begin with a letter or digit",
	);

export const peerId = z.string().min(1).max(128);

export const absolutePath = z.string().max(4096).startsWith("/", "must be an absolute path");

export const time = z.iso.datetime();

/** Any JSON object. The code that consumes it validates its contents. */
export const jsonObject = z.record(z.string(), z.unknown());

export const count = z.int().nonnegative();

/** Present if this node or a peer must upgrade before the two can work together. */
export const upgradeNeeded = z.object({
	who: z.enum(["peer", "self"]),
	/** The software of the newer of the two nodes, such as `althing 0.2.0`, which the other node needs too. */
	to: z.string(),
});

export const chargedForAnswer = z.object({
	epsilon: z.number().nonnegative(),
	delta: z.number().nonnegative(),
});

/** A caller's role, which determines the methods that it may call. */
export type Role = z.infer<typeof role>;
/** A JSON object whose keys the RPC leaves open, such as a job's specification. */
export type JsonObject = z.infer<typeof jsonObject>;

/** An RFC 9457 problem document, extended with the dotted error code and its facts. */
export const problemDocument = z.object({
	type: z.string(),
	title: z.string(),
	status: z.int(),
	detail: z.string(),
	code: z.string(),
	facts: z.record(z.string(), z.unknown()),
});

/** One event of the event stream. IDs are consecutive, and `type` is dotted, such as `job.round`. */
export const nodeEvent = z.object({
	id: count,
	at: time,
	type: z.string(),
	job: z.string().optional(),
	data: jsonObject,
});

export const acceptChoice = z
	.boolean()
	.optional()
	.describe("Use the records even if rows look like totals or notes, or many values do not fit the schema");

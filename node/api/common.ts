/** Schemas that several areas of the admin RPC share. */

import { z } from "zod";
import { roles } from "./roles.ts";

export const role = z.enum(roles);

/** A name that people type and files carry: of a federation, data set or token. */
export const shortName = z
	.string()
	.regex(/^[a-z0-9][a-z0-9._-]{0,62}$/, "must be 1-63 of a-z 0-9 . _ - and begin with a letter or digit");

export const peerId = z.string().min(1).max(128);

export const time = z.iso.datetime();

/** Any JSON object; its own schema lives with the protocol that reads it. */
export const jsonObject = z.record(z.string(), z.unknown());

export const count = z.int().nonnegative();

/** This node and a peer cannot work together before one of them has upgraded. */
export const upgradeNeeded = z.object({
	who: z.enum(["peer", "self"]),
	/** What the newer of the two runs, e.g. `althing 0.2.0`: that or a later release is needed. */
	to: z.string(),
});

export const chargedForAnswer = z.object({
	epsilon: z.number().nonnegative(),
	delta: z.number().nonnegative(),
});

export type Role = z.infer<typeof role>;
export type JsonObject = z.infer<typeof jsonObject>;

/** RFC 9457 problem document, with the dotted error code and its facts beside it. */
export const problemDocument = z.object({
	type: z.string(),
	title: z.string(),
	status: z.int(),
	detail: z.string(),
	code: z.string(),
	facts: z.record(z.string(), z.unknown()),
});

/** One entry of the event stream. `id` grows by one; `type` is dotted, e.g. `job.round`. */
export const nodeEvent = z.object({
	id: count,
	at: time,
	type: z.string(),
	job: z.string().optional(),
	data: jsonObject,
});

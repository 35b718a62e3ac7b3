/** Threshold decryption of files that are encrypted to the federation, and the log of key use. */

import { z } from "zod";
import type { CallContext } from "../call.ts";
import { peerId, time } from "../common.ts";

const hex = (bytes: number) => z.string().regex(new RegExp(`^[0-9a-f]{${2 * bytes}}$`));
const sealedFiles = z.array(z.object({ name: z.string(), sizeBytes: z.int().nonnegative() }));
const member = z.object({ peer: peerId, organization: z.string() });

/** The plaintext header of an encrypted file. */
export const sealedHeading = z.strictObject({
	/** The file's description exactly as stored, in hex. */
	description: z
		.string()
		.regex(/^(?:[0-9a-f]{2})+$/)
		.max(32_768),
	capsule: z.strictObject({ element: hex(32), second: hex(32), proof: hex(64) }),
	/** Whether to repeat a request that was refused. */
	again: z.boolean().default(false),
});

/** One of this organization's decryption requests. */
export const openingView = z.object({
	id: z.string(),
	files: sealedFiles,
	sealedAt: time,
	note: z.string().optional(),
	state: z.enum(["waiting", "open", "refused"]),
	reason: z.string().optional(),
	/** The number of organizations that must approve. */
	needed: z.int().nonnegative(),
	agreed: z.array(member),
	/** Members whose manual approval is pending. */
	waiting: z.array(member),
	refused: z.array(member.extend({ reason: z.string() })),
	/** The file's key in hex, once it is recovered. It decrypts only this file. */
	key: hex(32).optional(),
});

/** Another member's decryption request that awaits approval here. */
export const openingRequest = z.object({
	id: z.string(),
	asker: peerId,
	organization: z.string(),
	files: sealedFiles,
	sealedAt: time,
	note: z.string().optional(),
});

export const keyUse = z.object({
	at: time,
	kind: z.enum(["signature", "opening"]),
	id: z.string(),
	asker: peerId,
	organization: z.string(),
	/** The signed statement, or the decrypted files. */
	subject: z.string(),
	/** `policy`, or the name of the access token that approved. */
	by: z.string(),
});

/** The plaintext header of an encrypted file. */
export type SealedHeadingParameters = z.infer<typeof sealedHeading>;
/** One of this organization's decryption requests. */
export type OpeningView = z.infer<typeof openingView>;
/** Another member's decryption request that awaits approval here. */
export type OpeningRequest = z.infer<typeof openingRequest>;
/** One use of the federation's threshold key, for a signature or a decryption. */
export type KeyUseView = z.infer<typeof keyUse>;

/** Threshold decryption. Throws `federation.none` outside a federation. */
export interface OpeningService {
	/** Throws `keys.none`, `seal.*`. */
	request(params: SealedHeadingParameters, context: CallContext): OpeningView;
	/** Throws `opening.not_found`, as `approve` and `reject` do. */
	withdraw(params: { request: string }, context: CallContext): OpeningView;
	list(context: CallContext): { own: OpeningView[]; waiting: OpeningRequest[] };
	approve(params: { request: string }, context: CallContext): Promise<OpeningRequest>;
	reject(params: { request: string; reason?: string | undefined }, context: CallContext): OpeningRequest;
	/** Newest first. */
	log(context: CallContext): Promise<KeyUseView[]>;
}

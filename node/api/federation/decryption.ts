/** Shapes of the admin RPC about what is sealed to the federation, and what its key is used for. */

import { z } from "zod";
import type { CallContext } from "../call.ts";
import { peerId, time } from "../common.ts";

const hex = (bytes: number) => z.string().regex(new RegExp(`^[0-9a-f]{${2 * bytes}}$`));
const sealedFiles = z.array(z.object({ name: z.string(), sizeBytes: z.int().nonnegative() }));
const member = z.object({ peer: peerId, organization: z.string() });

/** What is in clear of a sealed file. */
export const sealedHeading = z.strictObject({
	/** As it was sealed, hex. */
	description: z
		.string()
		.regex(/^(?:[0-9a-f]{2})+$/)
		.max(32_768),
	capsule: z.strictObject({ element: hex(32), second: hex(32), proof: hex(64) }),
	/** Whether to ask anew, should it have been refused. */
	again: z.boolean().default(false),
});

/** An own request to open a sealed file. */
export const openingView = z.object({
	id: z.string(),
	files: sealedFiles,
	sealedAt: time,
	note: z.string().optional(),
	state: z.enum(["waiting", "open", "refused"]),
	reason: z.string().optional(),
	/** Organizations that have to agree. */
	needed: z.int().nonnegative(),
	agreed: z.array(member),
	/** Where a person has to decide. */
	waiting: z.array(member),
	refused: z.array(member.extend({ reason: z.string() })),
	/** Of an opened file, hex: it opens this file and nothing else. */
	key: hex(32).optional(),
});

/** Another member's request, which waits for a person here. */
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
	/** What was signed, or the files that were opened. */
	subject: z.string(),
	/** `policy`, or the name of the access token of whoever agreed. */
	by: z.string(),
});

export type SealedHeadingParameters = z.infer<typeof sealedHeading>;
export type OpeningView = z.infer<typeof openingView>;
export type OpeningRequest = z.infer<typeof openingRequest>;
export type KeyUseView = z.infer<typeof keyUse>;

/** Opening what was sealed to the federation. Throws `federation.none` outside of one. */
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

/** Entries about the admin RPC. Their actor is the name of the caller's token. */
import { z } from "zod";
import { count, label } from "./facts.ts";

/** Calls that the entry stands for: repeated reads and refusals are counted, not written one by one. */
const calls = count;
const token = z.object({ tokenId: label, name: label, role: label, expiresAt: label.optional() });

export const accessEntries = {
	"rpc.called": z
		.object({ method: label, role: label, tokenId: label, calls })
		.describe("A permitted call, before it is carried out. Never its parameters."),
	"rpc.refused": z
		.object({ method: label, role: label, tokenId: label, code: label, calls })
		.describe("A call with a valid token was forbidden or failed."),
	"auth.failed": z
		.object({
			/** `missing`, `unknown`, `expired` or `revoked` of a token; else the code of the refusal. */
			reason: label,
			calls,
		})
		.describe("Requests without a valid token."),
	"token.created": token.describe("An access token was issued."),
	"token.revoked": token.describe("An access token was revoked or replaced."),
};

/** Entries about the admin RPC and trainers' credentials. Their actor is the caller, as ../actor.ts describes. */
import { z } from "zod";
import { count, digest, label } from "./facts.ts";

/**
 * The number of calls that the entry covers. Repeated reads and refusals are counted, not logged
 * individually.
 */
const calls = count;
/** The id of the calling dashboard session, if any. */
const session = label.optional();
const token = z.object({ tokenId: label, name: label, role: label, expiresAt: label.optional() });

export const accessEntries = {
	"rpc.called": z
		.object({ method: label, role: label, tokenId: label, session, calls })
		.describe("A call was authorized and is about to run. Parameters are never logged."),
	"rpc.refused": z
		.object({ method: label, role: label, tokenId: label, session, code: label, calls })
		.describe("A call with a valid token was forbidden or failed."),
	"auth.failed": z
		.object({
			/**
			 * For a token: `missing`, `unknown`, `expired` or `revoked`. For the dashboard: `link`, `session` or
			 * `listener`. For a trainer on another machine: `trainer_unknown` or `trainer_expired`. Otherwise an error code.
			 */
			reason: label,
			calls,
		})
		.describe("Requests without a valid token."),
	"token.created": token.describe("An access token was issued."),
	"token.revoked": token.describe("An access token was revoked or replaced."),
	"trainer.granted": z
		.object({ trainer: label, dataset: label, tokenId: label, expiresAt: label })
		.describe("A trainer was issued credentials to attach from another machine."),
	"trainer.revoked": z
		.object({ trainer: label, tokenId: label })
		.describe("A trainer's credentials were revoked or replaced."),
	"trainer.attached": z
		.object({ trainer: label, tokenId: label, address: label, hash: digest })
		.describe(
			"A process at this address presented valid credentials, stated the approved code's hash, and is about to attach.",
		),
	"session.opened": z
		.object({
			session: label,
			/** After a sign-in with OpenID Connect, the person's ID, which is derived from `issuer` and `subject`. */
			tokenId: label,
			role: label,
			idleMinutes: count,
			sessionHours: count,
			issuer: label.optional(),
			subject: label.optional(),
		})
		.describe("A browser signed in to the dashboard, with these session limits."),
	"session.ended": z
		.object({
			session: label,
			reason: z.enum([
				"signed_out",
				"idle",
				"expired",
				"token_ended",
				"displaced",
				"node_stopped",
				"revoked",
			]),
		})
		.describe("A dashboard session ended."),
};

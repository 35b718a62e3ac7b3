/** The `trainer.*` methods: custom trainers. */
import { z } from "zod";
import type { CallContext } from "../../api/call.ts";
import { shortName } from "../../api/common.ts";
import type { TrainerView } from "../../api/jobs/trainers.ts";
import { trainerView } from "../../api/jobs/trainers.ts";
import type { Services } from "../../api/services.ts";
import { withBoundOnly, withPublicRecords, withRoundedRecords } from "../exactValues.ts";
import { defineMethod } from "../registry.ts";

const named = z.strictObject({ name: shortName });

/**
 * Returns a filter that shows public sizes to data scientists. A rounded count would reveal what a declared
 * capacity hides.
 */
async function sizedFor(
	context: CallContext & { readonly services: Services },
): Promise<(trainer: TrainerView) => TrainerView> {
	const datasets = context.caller.role === "data_scientist" ? await context.services.data.list(context) : [];
	return (trainer) => withPublicRecords(trainer, datasets);
}

export const trainerMethods = [
	defineMethod({
		name: "trainer.add",
		summary: "Approve the code in a folder as a trainer for this organization",
		// Admin only, because the caller chooses a path that the daemon reads.
		roles: [],
		needsToken: true,
		params: z.strictObject({
			name: shortName,
			folder: z.string().max(4096).startsWith("/", "must be an absolute path"),
			/** The command and working directory with which the node starts the process when a job needs it. */
			start: z
				.strictObject({
					command: z.array(z.string().max(4096)).min(1).max(256),
					directory: z.string().max(4096).startsWith("/", "must be an absolute path"),
				})
				.optional(),
		}),
		result: trainerView,
		errors: ["trainer.exists", "trainer.unreadable_code"],
		handler: (context, params) => context.services.trainers.add(params),
	}),
	defineMethod({
		name: "trainer.list",
		summary: "List trainers and whether each has a process attached",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: z.strictObject({}),
		result: z.object({ trainers: z.array(trainerView) }),
		handler: async (context) => ({
			trainers: (await context.services.trainers.list()).map(await sizedFor(context)),
		}),
		forDataScientists: ({ trainers }) => ({ trainers: trainers.map(withRoundedRecords) }),
	}),
	defineMethod({
		name: "trainer.show",
		summary: "Show a trainer and, while its process is attached, the model section for a job file",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: named,
		result: trainerView,
		errors: ["trainer.not_found"],
		handler: async (context, params) =>
			(await sizedFor(context))(await context.services.trainers.show(params)),
		forDataScientists: withRoundedRecords,
	}),
	defineMethod({
		name: "trainer.check",
		summary:
			"Check that an attached trainer clips each record's gradient separately, before any budget is spent",
		roles: ["data_scientist", "privacy_officer"],
		params: named,
		result: z.object({ norm: z.number(), largest: z.number() }),
		errors: [
			"trainer.not_found",
			"trainer.away",
			"trainer.busy",
			"trainer.not_clipped",
			"trainer.other_sum",
			"trainer.bad_answer",
			"trainer.failed",
			"trainer.silent",
			"trainer.changed",
		],
		timeoutMs: 120_000,
		handler: (context, params) => context.services.trainers.check(params),
		forDataScientists: withBoundOnly,
	}),
	defineMethod({
		name: "trainer.remove",
		summary: "Remove a trainer and revoke the approval of its code",
		roles: [],
		params: named,
		result: z.object({}),
		errors: ["trainer.not_found"],
		handler: async (context, params) => {
			await context.services.trainers.remove(params);
			return {};
		},
	}),
] as const;

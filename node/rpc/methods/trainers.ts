/** The `trainer.*` methods: custom trainers. */
import { z } from "zod";
import { absolutePath, shortName } from "../../api/common.ts";
import { MAX_TOKEN_DAYS } from "../../api/endingSoon.ts";
import { STARTING_CALL_MS } from "../../api/jobs/slowStarts.ts";
import { trainerCredentials, trainerView } from "../../api/jobs/trainers.ts";
import { trialRound } from "../../api/jobs/trialRound.ts";
import { ownsData } from "../../api/roles.ts";
import { defineMethod, type MethodContext } from "../registry.ts";
import { withPublicRecords, withPublicValues } from "../visibility/publicValues.ts";

const named = z.strictObject({ name: shortName });
const requested = z.strictObject({ request: z.string().min(8).max(128) });
const version = z.object({ name: shortName, code: z.string() });

/** The data's owner gets exact counts, and so does not need the public sizes of the trainers' datasets. */
async function datasetsFor(context: MethodContext) {
	return ownsData(context.caller.role) ? [] : await context.services.data.list(context);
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
			folder: absolutePath,
			/** The command and working directory with which the node starts the process when a job needs it. */
			start: z
				.strictObject({
					command: z.array(z.string().max(4096)).min(1).max(256),
					directory: absolutePath,
				})
				.optional(),
		}),
		result: trainerView,
		errors: ["trainer.exists", "trainer.unreadable_code"],
		service: "trainers",
	}),
	defineMethod({
		name: "trainer.list",
		summary: "List trainers and whether each has a process attached",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: z.strictObject({}),
		result: z.object({ trainers: z.array(trainerView) }),
		handler: async (context) => {
			const datasets = await datasetsFor(context);
			const trainers = await context.services.trainers.list();
			return { trainers: trainers.map((trainer) => withPublicRecords(trainer, datasets)) };
		},
	}),
	defineMethod({
		name: "trainer.show",
		summary: "Show a trainer and, while its process is attached, the model section for a job file",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: named,
		result: trainerView,
		errors: ["trainer.not_found"],
		handler: async (context, params) =>
			withPublicRecords(await context.services.trainers.show(params), await datasetsFor(context)),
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
		timeoutMs: STARTING_CALL_MS,
		handler: async (context, params) => {
			const checked = await context.services.trainers.check(params);
			// The largest observed contribution is that of a single record.
			return withPublicValues(checked, { largest: checked.norm });
		},
	}),
	defineMethod({
		name: "trainer.trial",
		summary: "Train one round with a Flower app or a FLARE script outside any job, and discard the update",
		// Admin only, because the answer depends on the records and has no noise.
		roles: [],
		params: named,
		result: trialRound,
		errors: [
			"trainer.not_found",
			"trainer.away",
			"trainer.busy",
			"trainer.other_trainer",
			"trainer.bad_answer",
			"trainer.failed",
			"trainer.silent",
			"trainer.changed",
			"learning.not_finite",
		],
		timeoutMs: STARTING_CALL_MS,
		service: "trainers",
	}),
	defineMethod({
		name: "trainer.approve",
		summary: "Approve a version of the code that came with a job, by the ID that the inbox gives it",
		roles: ["privacy_officer"],
		params: requested,
		result: version,
		errors: ["inbox.not_found"],
		service: "trainers",
	}),
	defineMethod({
		name: "trainer.reject",
		summary: "Discard a version of the code that came with a job",
		roles: ["privacy_officer"],
		params: requested,
		result: version,
		errors: ["inbox.not_found"],
		service: "trainers",
	}),
	defineMethod({
		name: "trainer.log",
		summary: "Show the latest output of the processes that the node started for a trainer",
		// Admin only, because the output may reveal records.
		roles: [],
		params: named,
		result: z.object({ text: z.string() }),
		errors: ["trainer.not_found"],
		service: "trainers",
	}),
	defineMethod({
		name: "trainer.grant",
		summary:
			"Issue the credentials with which a trainer attaches from another machine, and revoke its earlier ones",
		roles: [],
		needsToken: true,
		params: z.strictObject({
			name: shortName,
			dataset: shortName.describe(
				"The only dataset that the trainer may hold. It need not be registered yet",
			),
			url: z
				.string()
				.max(300)
				.regex(
					/^https:\/\/([\w.-]+|\[[\da-fA-F:.]+\])(:[1-9]\d*)?\/?$/,
					"must have the form https://HOST:PORT",
				)
				.refine((url) => URL.canParse(url), "must have a valid host and port")
				.optional()
				.describe("Where the trainer reaches the node. By default, the address in trainers.listen"),
			expiresInDays: z.int().min(1).max(MAX_TOKEN_DAYS).default(90),
		}),
		result: z.object({ credentials: trainerCredentials, view: trainerView }),
		errors: ["trainer.not_found", "trainer.cannot_grant", "trainer.other_dataset"],
		service: "trainers",
	}),
	defineMethod({
		name: "trainer.revoke",
		summary:
			"Revoke a trainer's credentials for other machines, if it has any, and detach the process that uses them",
		roles: [],
		params: named,
		result: trainerView,
		errors: ["trainer.not_found"],
		service: "trainers",
	}),
	defineMethod({
		name: "trainer.remove",
		summary: "Remove a trainer and revoke the approval of its code",
		roles: [],
		params: named,
		result: z.object({}),
		errors: ["trainer.not_found"],
		service: "trainers",
	}),
] as const;

/** Custom trainers: the organization's own training code, run as a separate process. */

import { z } from "zod";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { JobCode } from "#src/jobs/traits.ts";
import type { CallContext } from "../call.ts";
import { count, type JsonObject, jsonObject, shortName, time } from "../common.ts";
import type { TrialRound } from "./trialRound.ts";

const remoteAccess = z.object({
	dataset: shortName,
	tokenId: z.string(),
	createdAt: time,
	expiresAt: time,
	address: z.string().optional().describe("Present while a process is attached with these credentials"),
});

/** The contents of the file that `ALTHING_TRAINER_CREDENTIALS` names. */
export const trainerCredentials = z.object({
	version: z.literal(1),
	trainer: shortName,
	dataset: shortName,
	url: z.string(),
	token: z.string(),
	certificates: z
		.string()
		.optional()
		.describe("The only certificates to trust, in PEM. By default, the system's"),
	serverName: z
		.string()
		.optional()
		.describe("The name in the node's certificate. By default, the URL's host"),
});

export const trainerView = z.object({
	name: shortName,
	/** The folder with the trainer's code. Empty if the code came with a job. */
	folder: z.string(),
	/** Present if the code came with a job. `code` is then the last approved version. */
	bundle: z.literal(true).optional(),
	/** The SHA-256 of the folder's code when the trainer was added, in hex. */
	code: z.string(),
	addedAt: time,
	/** How the node starts the process. Absent if it is started manually. */
	start: z.object({ command: z.array(z.string()), directory: z.string() }).optional(),
	/** Whether a process is attached. */
	attached: z.boolean(),
	loadingSince: time.optional().describe("Present while a process that the node started has yet to attach"),
	remote: remoteAccess.optional().describe("Present if it has credentials to attach from another machine"),
	records: count.optional(),
	/** What `records` counts, which is the attached process's unit of privacy. */
	unit: z.enum(["record", "person"]).optional(),
	/** The `model` section for a job file. */
	model: jsonObject.optional(),
	/** The `training.learningRateFactors` for jobs that do not set a learning rate. */
	learningRateFactors: z.record(z.string(), z.number()).optional(),
});

/** One file of the code that travels with a job. */
export const bundleFile = z.strictObject({ path: z.string(), text: z.string() });

/** A version of a trainer's code, for its approver. In all text, invisible and control characters read like `<U+202E>`. */
export const codeReview = z.object({
	trainer: shortName,
	code: z.string(),
	request: z.string().optional().describe("The ID for trainer.approve. Absent if this version is approved"),
	previous: z.string().optional().describe("The last version that this organization approved"),
	files: z.array(
		z.object({
			path: z.string(),
			change: z.enum(["added", "changed", "removed", "same"]),
			sizeBytes: count,
			text: z.string(),
			difference: z.string().describe("The lines of a unified diff from the previous version"),
		}),
	),
});

export type RemoteAccess = z.infer<typeof remoteAccess>;
export type TrainerCredentials = z.infer<typeof trainerCredentials>;

export interface GrantRequest {
	readonly name: string;
	readonly dataset: string;
	readonly url?: string | undefined;
	readonly expiresInDays: number;
}

export type BundleFile = z.infer<typeof bundleFile>;
export type CodeReview = z.infer<typeof codeReview>;

/** A version that waits for approval apart from any job. */
export interface CodeRequest extends JobCode {
	readonly id: string;
	readonly submitter: PeerId;
	readonly askedAt: string;
	review(): Promise<CodeReview>;
}

/** A registered custom trainer, and the state of its process. */
export type TrainerView = z.infer<typeof trainerView>;

/** Registers and checks custom trainers, and approves their code. */
export interface TrainerService {
	/** Throws `trainer.exists`, `trainer.unreadable_code`. */
	add(params: {
		name: string;
		folder: string;
		start?: { command: string[]; directory: string } | undefined;
	}): Promise<TrainerView>;
	list(): Promise<TrainerView[]>;
	/** Throws `trainer.not_clipped`, `trainer.away`. */
	check(params: { name: string }): Promise<{ readonly norm: number; readonly largest: number }>;
	/** Runs a trial round of a Flower app or a FLARE script. */
	trial(params: { name: string }): Promise<TrialRound>;
	/** Throws `trainer.not_found`, as `remove` does. */
	show(params: { name: string }): Promise<TrainerView>;
	remove(params: { name: string }, context?: CallContext): Promise<void>;
	/** Throws `trainer.not_found`, `trainer.cannot_grant`, `trainer.other_dataset`. */
	grant(
		params: GrantRequest,
		context: CallContext,
	): Promise<{ credentials: TrainerCredentials; view: TrainerView }>;
	/** Does nothing if the trainer has no credentials. Throws `trainer.not_found`. */
	revoke(params: { name: string }, context: CallContext): Promise<TrainerView>;
	/** Returns the output of the processes that the node started. Throws `trainer.not_found`. */
	log(params: { name: string }): Promise<{ text: string }>;
	/**
	 * Completes the `model` of a job that brings these files. The code must run to state its model, so a new version
	 * becomes a request in the inbox, and this throws `trainer.needs_approval`.
	 */
	withCode(spec: JsonObject, files: readonly BundleFile[]): Promise<JsonObject>;
	requests(): CodeRequest[];
	/** Throws `inbox.not_found`, as `reject` does. */
	approve(params: { request: string }, context: CallContext): Promise<JobCode>;
	reject(params: { request: string }, context: CallContext): Promise<JobCode>;
}

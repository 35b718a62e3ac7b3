/** The status of the MLflow integration. */
import { z } from "zod";

export const trackedJob = z.object({
	job: z.string(),
	name: z.string(),
	/** `sent`: MLflow is up to date. `withheld`: nothing about the job may leave the node. */
	state: z.enum(["sent", "pending", "retrying", "withheld"]),
	/** Rounds that MLflow has confirmed. */
	rounds: z.int().nonnegative(),
	/** The URL of the run's page. */
	run: z.string().optional(),
	/** The registered version: `models:/NAME/VERSION`. */
	model: z.string().optional(),
	/** Why the job is being retried, is withheld, or has no registered version. */
	reason: z.string().optional(),
});

export const mlflowStatus = z.object({
	url: z.string(),
	experiment: z.string(),
	/** The training jobs that this organization participates in, newest first. */
	jobs: z.array(trackedJob),
});

export type TrackedJob = z.infer<typeof trackedJob>;
export type MlflowStatus = z.infer<typeof mlflowStatus>;

export interface MlflowService {
	/** Sends nothing. */
	status(): Promise<MlflowStatus>;
	/**
	 * Tests the connection. On success, pending retries run immediately.
	 * @returns the URL of the experiment's page
	 */
	test(): Promise<{ experiment: string }>;
}

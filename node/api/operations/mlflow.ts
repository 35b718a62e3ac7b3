/** What the admin RPC tells of the integration with MLflow. */
import { z } from "zod";

export const trackedJob = z.object({
	job: z.string(),
	name: z.string(),
	/** `sent`: MLflow has all there is so far. `withheld`: nothing of the job may leave. */
	state: z.enum(["sent", "pending", "retrying", "withheld"]),
	/** Rounds that MLflow has confirmed. */
	rounds: z.int().nonnegative(),
	/** Address of the run's page. */
	run: z.string().optional(),
	/** The registered version: `models:/NAME/VERSION`. */
	model: z.string().optional(),
	/** Why it is retried, is withheld, or has no registered version. */
	reason: z.string().optional(),
});

export const mlflowStatus = z.object({
	url: z.string(),
	experiment: z.string(),
	/** Trainings that this organization takes part in, the newest first. */
	jobs: z.array(trackedJob),
});

export type TrackedJob = z.infer<typeof trackedJob>;
export type MlflowStatus = z.infer<typeof mlflowStatus>;

export interface MlflowService {
	/** Sends nothing. */
	status(): Promise<MlflowStatus>;
	/** After a success, jobs that wait for a retry are tried at once. @returns the address of the experiment's page */
	test(): Promise<{ experiment: string }>;
}

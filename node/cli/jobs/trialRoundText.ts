/** Formats the outcome of `althing trainer try`. */
import type { TrialRound } from "../../api/jobs/trialRound.ts";
import { fields, figure } from "../common/text.ts";

export function formatTrialRound({ seconds, weight, metrics, timeoutSeconds, restarts }: TrialRound): string {
	const isLate = timeoutSeconds !== undefined && seconds > timeoutSeconds;
	const lines = [
		"The app trained one round. Its update was discarded, and nothing left this node.",
		fields([
			["seconds", figure(seconds)],
			["weight", weight],
			["metrics", metrics.join(", ") || "none from training"],
		]),
		isLate &&
			`warning: The project's rounds wait only ${timeoutSeconds} s. Set aggregation.contributionTimeoutMs in the job.`,
		weight === 0 && "warning: With a weight of 0, this organization would not change the model.",
		restarts ? "The process is restarted with fresh state." : "Restart the process before you run a job.",
		"Any files that the app has written remain, such as checkpoints or its own privacy accountant.",
	];
	return lines.filter((line) => line !== false).join("\n");
}

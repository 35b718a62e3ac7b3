import type { TrainingPlanView } from "../../api/jobs/trainingPlan.ts";
import { shortId } from "../common/text.ts";

/** Says what the node chose for a training, and why. */
export function planText({ reasons, hash }: TrainingPlanView): string {
	return [...reasons, `Plan: ${shortId(hash)}`].join("\n");
}

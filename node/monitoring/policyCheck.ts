/** The checks of `althing doctor` on the organization's policy and default budget. */
import { MAX_ACCOUNT_EPSILON } from "../../src/privacy/slack.ts";
import type { DoctorReport } from "../api/operations/node.ts";
import type { NodeConfig } from "../config/schema.ts";
import { UNWRITTEN_TECHNIQUES } from "../config/techniques.ts";

/** Names the techniques that the node allows although its operator never listed them, and fast rounds that are off. */
export function policyChecks({
	techniques,
	fastRounds,
}: Pick<NodeConfig["policy"], "techniques" | "fastRounds">): DoctorReport["checks"] {
	const details = [
		// The schema's default is this very array, and a written list never is.
		techniques === UNWRITTEN_TECHNIQUES &&
			`node.yaml has no policy.techniques, so this node allows ${techniques.join(", ")}. Write the list to allow fewer or others`,
		fastRounds === false && "policy.fastRounds is false, so every job with this node runs full rounds",
	];
	return details.flatMap((detail) => (detail ? { name: "policy", state: "ok", detail } : []));
}

/** Reports a default budget that is too large. Releases up to 0.5.0 allowed it, so the node still starts. */
export function defaultBudgetChecks({ epsilon }: NodeConfig["budgets"]): DoctorReport["checks"] {
	if (epsilon <= MAX_ACCOUNT_EPSILON) return [];
	const detail = `budgets.epsilon is ${epsilon}, but new datasets get ${MAX_ACCOUNT_EPSILON}, the largest budget`;
	return [{ name: "default budget", state: "warning", detail, remedy: "lower budgets.epsilon in node.yaml" }];
}

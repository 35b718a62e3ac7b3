/** Opens the part that follows a member's succession. */
import { techniqueOf } from "../../src/catalog/techniques.ts";
import type { Offers } from "../data/offers/offers.ts";
import type { Planner } from "../jobs/admission/judgement.ts";
import { answerOf } from "../jobs/tasks/trainingTasks.ts";
import { Recovery } from "../recovery/recovery.ts";
import type { NodeContext } from "./context.ts";
import type { LocalParts } from "./data.ts";

const PLAN_TIMEOUT_MS = 60_000;

export function openRecovery(
	node: NodeContext,
	{ store, pool, data }: LocalParts,
	offers: Offers,
): Promise<Recovery> {
	return Recovery.open({
		self: node.self.peer,
		store,
		budgets: data.budgets,
		datasets: data.datasets,
		formerJobs: data.formerJobs,
		offers,
		plan: createPlanner(pool),
		onError: node.report,
	});
}

/** Returns a function that plans missed jobs on a worker thread. */
export function createPlanner(pool: LocalParts["pool"]): Planner {
	return async (spec, participation) => {
		const options = { group: "plans of missed jobs", timeoutMs: PLAN_TIMEOUT_MS };
		const answer = await pool.run({ kind: "plan", spec, participation }, options);
		return techniqueOf(spec).jobPlan(spec, participation, answerOf(answer, "planned").plan);
	};
}

/** Has the planner choose the training that follows a measurement, with the epsilon that the measurement leaves. */
import { AlthingError, hasCode } from "../../../crypto/error.ts";
import { gaussian } from "../../../src/privacy/accounting/events.ts";
import type { FilterLimits } from "../../../src/privacy/accounting/filter.ts";
import type { Measuring } from "../../../src/techniques/queries/followedBy.ts";
import { multiplierOf } from "../../../src/techniques/queries/plan.ts";
import { HELD_OUT_FRACTION } from "../../../src/techniques/training/local/localData.ts";
import type { Caller } from "../../api/call.ts";
import type { TrainingChoices } from "../../api/jobs/jointTraining.ts";
import type { TrainingPlanView } from "../../api/jobs/trainingPlan.ts";
import { filterOf } from "../../jobs/admission/followUps.ts";
import type { JointParts } from "../agree/parts.ts";
import { wishesOf } from "../models.ts";

interface Planning {
	readonly measurement: Pick<Measuring, "name" | "data" | "query" | "followedBy">;
	readonly choices: TrainingChoices;
	/** The public or noisy number of labeled records, or persons, at all participants. */
	readonly units: number;
	/** The limits of the participants' budgets, as they stated them. */
	readonly ledgers?: readonly FilterLimits[];
	/** How often this organization was charged for the measurement. */
	readonly charges?: number;
}

/**
 * Returns the plan for the dataset's present schema that no participant's ledger counts as too much.
 * @throws AlthingError with the code that this organization would refuse it with
 */
export async function planTraining(
	{ ledger, jobs }: Pick<JointParts, "ledger" | "jobs">,
	{ measurement: { name, data, query, followedBy }, choices, units, ledgers = [], charges = 1 }: Planning,
	caller: Caller,
): Promise<TrainingPlanView> {
	const { label, epsilon, delta, rowsPerPerson } = followedBy;
	const privacy = { epsilon, delta, rowsPerPerson, sitesPerPerson: query.privacy.sitesPerPerson };
	const asked = { name, data: { set: data.set, label }, training: { rounds: choices.rounds }, privacy };
	const open = { ...JSON.parse(JSON.stringify(asked)), technique: "federated_learning" };

	async function planFor(limits: FilterLimits): Promise<TrainingPlanView> {
		const wishes = {
			...wishesOf(choices),
			ledger: limits,
			before: Array.from({ length: charges }, () => ({
				...query.privacy,
				event: gaussian(multiplierOf(query)),
			})),
			// With a count, the planner composes by the filter that the members check (cover.ts).
			countedRows: Math.max(1, Math.round((1 - HELD_OUT_FRACTION) * units)),
		};
		const { problems, plan } = await jobs.planTraining(open, wishes, caller);
		const [problem] = problems;
		if (problem === undefined) return plan!;
		throw new AlthingError(
			problem.code,
			`The training would be refused: ${problem.message.replace(/\.$/, "")}.`,
		);
	}

	const own = filterOf(ledger, data.set);
	const others = new Map(ledgers.map((one) => [JSON.stringify(one), one]));
	others.delete(JSON.stringify(own));

	let plan = await planFor(own);
	for (const limits of others.values()) {
		// If no job fits another member's ledger, its operator is asked.
		const other = await planFor(limits).catch((error) =>
			hasCode(error, "train.epsilon_too_small") || hasCode(error, "budget.exceeded")
				? plan
				: Promise.reject(error),
		);
		if (other.cost!.jobEpsilon < plan.cost!.jobEpsilon) plan = other;
	}
	return plan;
}

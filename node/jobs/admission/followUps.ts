/**
 * Admits a measurement that a training follows (src/techniques/queries/followedBy.ts), and says what admission needs of
 * the approvals that were given with a file (node/training/agree/fileApprovals.ts).
 */
import { AlthingError } from "#crypto/error.ts";
import type { AcceptanceFacts, BudgetLimits } from "#protocols/agreement/index.ts";
import type { Charter } from "#protocols/federation/index.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { howToAmend } from "#src/jobs/charterRule.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import type { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import type { PlannedJob } from "#src/privacy/budget/plans.ts";
import { isMeasuring, type Measuring } from "#src/techniques/queries/followedBy.ts";
import { RESTART_THE_NODE } from "../../api/restartText.ts";
import { type Judgement, type Refusal, refuse } from "./judgement.ts";
import { refuseEpsilon } from "./policyChecks.ts";

export interface Follower extends Pick<Judgement, "jobId" | "spec" | "charter"> {
	readonly proposal: { readonly submitter: string };
}

export interface FollowUps {
	/** @throws AlthingError `job.needs_file` for a measurement whose file nobody has named here */
	requireFile(job: Follower): void;
	/** Whether a job cannot be judged yet, because its dataset is about to get its measured schema. */
	isEarly(job: Follower): boolean;
	/** Whether the operator asked to decide on this job, whatever the policy allows. */
	isReviewed(job: Follower): boolean;
	/**
	 * Uses up the approval of a measurement, if it covers this job. That is durable when it resolves.
	 * @param inForce may be later than the job's charter, which its submitter chose
	 * @returns the id of that measurement
	 */
	claim(job: Follower, planned: PlannedJob | undefined, inForce: Charter): Promise<string | undefined>;
	/** Uses up the approval of a measurement, if a person decides on the training that it was for. Takes effect at once. */
	noteDecision(job: Follower): Promise<void>;
	/** Returns the names of categories that this organization shares by accepting a job, if its statement covers any. */
	nameCategories(job: Follower): AcceptanceFacts["namedCategories"];
}

const TRAINING = "federated_learning";
const BISECTIONS = 16;

/** Applies the limits that the training will meet, so that no measurement is paid for in vain. */
export function refusalByTraining({
	spec,
	policy,
	charter,
	currentCharter = charter,
}: Judgement): Refusal | undefined {
	if (!isMeasuring(spec)) return undefined;
	if (!policy.techniques.includes(TRAINING))
		return refuse(
			"policy.technique",
			`our policy does not allow ${TRAINING}. To allow it, add it to policy.techniques in node.yaml and ${RESTART_THE_NODE}`,
		);

	const { epsilon, delta } = spec.followedBy;
	if (epsilon > policy.maximumEpsilon) return refuseEpsilon(policy);
	if (delta > policy.maximumDelta)
		return refuse("policy.delta", `our policy allows delta up to ${policy.maximumDelta}`);
	return refusalByFloor(spec, charter) ?? refusalByFloor(spec, currentCharter);
}

function refusalByFloor(
	{ followedBy }: Measuring,
	{ rules: { privacyFloor } }: Charter,
): Refusal | undefined {
	for (const [key, rule] of [
		["epsilon", "maximumEpsilon"],
		["delta", "maximumDelta"],
	] as const)
		if (followedBy[key] > privacyFloor[rule])
			return refuse(
				"job.below_privacy_floor",
				`${key} ${followedBy[key]} exceeds the charter's maximum of ${privacyFloor[rule]}. ${howToAmend(`privacyFloor.${rule}`)}`,
			);
	return undefined;
}

/**
 * Returns a job's costs with those of the training that may follow it. One Gaussian release, which the ledger counts as
 * just under the approved epsilon, stands for both.
 * @param paid the noise multipliers of the proposer's own measurement, which is part of that epsilon and already charged
 */
export function withTrainingCosts(
	spec: ResolvedSpecification,
	planned: PlannedJob,
	ledger: BudgetLedger,
	paid: readonly number[] = [],
): PlannedJob {
	if (!isMeasuring(spec)) return planned;

	const costsAt = (multiplier: number) =>
		planned.costs.map((cost) => ({ ...cost, event: gaussian(multiplier) }));
	let [low, high] = [0.01, 1e4];
	for (let step = 0; step < BISECTIONS; step++) {
		const middle = Math.sqrt(low * high);
		if (ledger.plans.epsilonAlone(planned.dataset, costsAt(middle)) <= spec.followedBy.epsilon) high = middle;
		else low = middle;
	}
	// Gaussian releases compose by adding 1 / z^2.
	const left = paid.reduce((rest, multiplier) => rest - multiplier ** -2, high ** -2);
	return { ...planned, costs: costsAt(left > 0 ? left ** -0.5 : high) };
}

/** Returns the limits by which a dataset's account composes its charges. @throws AlthingError `budget.not_found` */
export function filterOf(ledger: BudgetLedger, dataset: string): BudgetLimits {
	const account = ledger.account(dataset);
	if (account === undefined) throw new AlthingError("budget.not_found", `Dataset ${dataset} has no budget.`);
	const { filterEpsilon, filterWeights = "peaked" } = account.period;
	return { epsilonLimit: filterEpsilon, deltaLimit: account.limits.delta, weights: filterWeights };
}

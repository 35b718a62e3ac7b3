/** Drafts a training job without `model`: gives the planner this node's facts, and takes the first plan that it would accept. */
import { AlthingError } from "../../crypto/error.ts";
import { type Charter, isWithoutRecords, listMembersWithRecords } from "../../protocols/federation/index.ts";
import { described } from "../../src/jobs/keys/describedRecords.ts";
import { checkSpecification } from "../../src/jobs/specification.ts";
import type { FilterLimits } from "../../src/privacy/accounting/filter.ts";
import type { Account } from "../../src/privacy/budget/account.ts";
import {
	exactTrainingSchema,
	isExactTraining,
	planExactJob,
} from "../../src/techniques/training/job/exactTraining.ts";
import {
	DEFAULT_DELTA,
	type OpenTraining,
	openTrainingSchema,
	planView,
	withPlan,
} from "../../src/techniques/training/job/openTraining.ts";
import { modelChoices, type TrainingRequest } from "../../src/techniques/training/job/plannedJob.ts";
import type { JsonObject } from "../api/common.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import type { Draft } from "./status/jobCheck.ts";
import type { LocalWork } from "./tasks/localWork.ts";

/** What a caller may ask of the planner beyond the keys of a job file. */
export type Wishes = Pick<
	TrainingRequest,
	"model" | "needsTrees" | "before" | "ledger" | "trainingRows" | "countedRows"
>;

const UNKNOWN_SIZE =
	"The number of records is not known here, so it could not be used to choose the training settings. For a better model, specify it with `althing train --expected-records` (`expected_records` in R and Python).";

interface Drafting {
	readonly options: Pick<JobsOptions, "self" | "datasets" | "budgets">;
	readonly work: Pick<LocalWork, "planJob">;
	readonly charter: Charter;
	draft(job: JsonObject): Promise<Draft>;
	/** Returns the code with which this organization would refuse a draft. */
	refusalOf(draft: Draft): Promise<string | undefined>;
}

/**
 * Returns the draft of the best model that this organization accepts. If it accepts none, the draft is one that shows why.
 * @throws AlthingError `train.epsilon_too_small`, or what drafting the last model throws
 */
export async function plannedDraft(given: JsonObject, wishes: Wishes, drafting: Drafting): Promise<Draft> {
	if (isExactTraining(given)) return await draftExactJob(given, drafting);

	const open = checkSpecification(given, openTrainingSchema);
	const request = { ...requestOf(open, drafting), ...wishes };

	let refused: { readonly draft: Draft; readonly code: string } | undefined;
	let failure: unknown;
	for (const choice of modelChoices(request)) {
		const planned = await drafting.work.planJob(request, choice);
		const job = withPlan(open, planned);
		const drafted = await drafting.draft(job).catch((error: unknown) => {
			if (!(error instanceof AlthingError) || error.code.startsWith("workers.")) throw error;
			failure = error;
		});
		if (drafted === undefined) continue;

		const reasons = [...planned.reasons, ...(request.trainingRows === undefined ? [UNKNOWN_SIZE] : [])];
		const draft = { ...drafted, planned: planView({ ...planned, reasons }, job, drafted.spec) };
		const code = await drafting.refusalOf(draft);
		if (code === undefined) return draft;
		if (code !== refused?.code) refused = { draft, code };
		if (!allowsAnotherModel(code, request)) break;
	}
	if (refused === undefined) throw failure;
	return refused.draft;
}

/** No other model takes the place of this one, and it never takes the place of a private one. */
async function draftExactJob(given: JsonObject, drafting: Drafting): Promise<Draft> {
	const planned = planExactJob(checkSpecification(given, exactTrainingSchema));
	const drafted = await drafting.draft(planned.job);
	return { ...drafted, planned: planView(planned, planned.job, drafted.spec) };
}

/** One person's rows can decide a refusal for memory, which another model would publish. A budget refuses all alike. */
function allowsAnotherModel(code: string, { schema }: TrainingRequest): boolean {
	return !code.startsWith("budget.") && !(code === "policy.memory" && schema.person !== undefined);
}

function requestOf(open: OpenTraining, { options, charter }: Drafting): TrainingRequest {
	const { datasets, budgets } = options;
	const { data, technique, training, privacy } = open;
	const { maximumDelta, minimumSitesPerPerson } = charter.rules.privacyFloor;
	const registered = datasets.forAdmission(data.set);
	const own = isWithoutRecords(charter, options.self.peer) ? undefined : registered;
	const account = own && budgets.ledger.account(data.set);

	return {
		dataset: data.set,
		schema: described(open, registered?.description).data.description,
		isFederated: technique === "federated_learning",
		// Members declare their sizes only when they accept the job.
		trainingRows: own && listMembersWithRecords(charter).length * own.trainingRows,
		// An account without any budget refuses whatever is planned.
		ledger: account?.period.filterEpsilon && account.limits.delta ? filterLimitsOf(account) : undefined,
		epsilon: privacy.epsilon,
		delta: privacy.delta ?? Math.min(DEFAULT_DELTA, maximumDelta),
		rounds: training?.rounds,
		rowsPerPerson: privacy.rowsPerPerson,
		sitesPerPerson: privacy.sitesPerPerson ?? minimumSitesPerPerson,
	};
}

/** Returns the limits and weights with which an account composes its charges. */
export function filterLimitsOf({ period, limits }: Account): FilterLimits & { weights: "peaked" | "broad" } {
	return {
		epsilonLimit: period.filterEpsilon,
		deltaLimit: limits.delta,
		weights: period.filterWeights ?? "peaked",
	};
}

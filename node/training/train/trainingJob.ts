/** Builds the job of every default training: on a file or a registered dataset, alone or together, with or without noise. */
import { AlthingError, hasCode } from "#crypto/error.ts";
import { derivationKeysOf } from "#src/data/derivation/effectiveSchema.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { FilterLimits } from "#src/privacy/accounting/filter.ts";
import { buildOpenExactJob, type ExactRequest } from "#src/techniques/training/job/exactTraining.ts";
import { HELD_OUT_FRACTION } from "#src/techniques/training/local/localData.ts";
import type { JsonObject } from "../../api/common.ts";
import type { JobCheck } from "../../api/jobs/jobStatus.ts";
import type { TrainingPlanView } from "../../api/jobs/trainingPlan.ts";
import { buildWishes } from "../models.ts";
import type { CommonOptions } from "../options.ts";
import type { NodeSteps } from "../run.ts";
import { listReleases, type Shares } from "../shares.ts";
import { buildJobDescription } from "./cardText.ts";

/** The inputs from which a training's job is built. */
export interface Training extends Pick<ExactRequest, "waitFor" | "takesFile"> {
	readonly dataset: string;
	/** The schema to train with: the registered one, or an effective one. */
	readonly schema: DatasetSchema;
	readonly options: Omit<CommonOptions, "horizons">;
	/** For a training on a file: the releases before the job, which count toward its epsilon. */
	readonly shares?: Shares | undefined;
	/** The noisy number of training records or persons, if they were counted. */
	readonly countedRows?: number | undefined;
	/** The limits of the other participants' budgets, where they differ from this organization's. */
	readonly ledgers?: readonly FilterLimits[] | undefined;
}

/**
 * Returns the plan with the best model that this organization accepts, and the largest epsilon that no participant's ledger
 * counts as too much.
 * @throws AlthingError with the code that the job would be refused with
 */
export async function planTraining(
	planJob: NodeSteps["planJob"],
	training: Training,
): Promise<TrainingPlanView> {
	const { options, shares, countedRows, ledgers = [] } = training;
	const job = buildOpenJob(training);
	const { expectedRecords } = options;
	const wishes = {
		...buildWishes(options),
		...(expectedRecords !== undefined && {
			trainingRows: Math.ceil(expectedRecords * (1 - HELD_OUT_FRACTION)),
		}),
		before: shares && listReleases(shares),
		countedRows,
	};

	let plan = requireAccepted(await planJob(job, wishes));
	for (const ledger of ledgers) {
		const other = await planJob(job, { ...wishes, ledger })
			.then(requireAccepted)
			.catch((error: unknown) => {
				// If no job fits another member's ledger, its operator is asked.
				if (hasCode(error, "train.epsilon_too_small") || hasCode(error, "budget.exceeded")) return plan;
				throw error;
			});
		if (other.cost.jobEpsilon < plan.cost.jobEpsilon) plan = other;
	}
	return plan;
}

/** Returns the job file without `model` that asks for a training. */
export function buildOpenJob({ dataset, schema, options, shares, waitFor, takesFile }: Training): JsonObject {
	const { federation, name = dataset, rounds, epsilon, delta, rowsPerPerson, sitesPerPerson } = options;
	const { leaveSitesOut } = options;
	const job = options.exact
		? buildOpenExactJob({ dataset, schema, federation, name, waitFor, takesFile, leaveSitesOut })
		: {
				name,
				technique: federation ? "federated_learning" : "differential_privacy",
				waitFor,
				data: { set: dataset, ...derivationKeysOf(schema) },
				training: { rounds },
				privacy: { epsilon, delta, rowsPerPerson, sitesPerPerson },
			};
	const description = shares && buildJobDescription(dataset, schema, options, shares);
	// This drops the keys that were not given.
	return JSON.parse(JSON.stringify({ ...job, description }));
}

/** @throws AlthingError if this organization would refuse the job, or the members would by their published schemas */
function requireAccepted({ problems, schemas, plan }: JobCheck): TrainingPlanView {
	const differing = (schemas?.members ?? []).filter(({ fit }) => fit === "differs");
	const message = differing.map((member) => `${member.organization} ${member.message}`).join("; ");
	const differs = schemas?.enough === "no" && differing.some(({ self }) => !self);
	const [problem] = differs ? [...problems, { code: "job.schemas_differ", message }] : problems;
	if (problem === undefined) return plan!;
	throw new AlthingError(problem.code, `The job would be refused: ${problem.message.replace(/\.$/, "")}.`);
}

/** Builds the job for a registered dataset, and has the node check it. Nothing is proposed or spent. */
import { AlthingError } from "../../../../crypto/error.ts";
import { derivationKeysOf } from "../../../../src/data/derivation/effectiveSchema.ts";
import type { DatasetSchema } from "../../../../src/data/schema.ts";
import { DEFAULT_ROWS_PER_PERSON } from "../../../../src/techniques/training/job/privacyChoice.ts";
import type { JsonObject } from "../../../api/common.ts";
import type { JobCheck } from "../../../api/jobs/jobStatus.ts";
import type { RpcClient } from "../../../rpc/client.ts";
import { epsilonTooSmall } from "../../../training/ledgerFit.ts";
import type { StatedModel } from "../../../training/models.ts";
import { NO_CURVE, samplingRateFor } from "../../../training/trainingJob.ts";
import { schemaProblems } from "../../data/offerText.ts";
import type { DatasetOptions } from "../options.ts";
import { READING } from "../../../training/run.ts";

/** The smallest epsilon of a tree job. A model trained with less is noise. */
const MIN_EPSILON = 0.01;
/** Another member may be much larger, and would take long over all its records. */
const MAX_SHARED_RATE = 0.5;
const MAX_FITS = 8;
/** The ledger's epsilon falls more slowly than the job's, so each fit aims slightly lower. */
const MARGIN = 0.985;

/**
 * Returns a job that leaves its settings to the defaults.
 * @param schema the registered schema, or the effective one of the cohort flags
 * @param cost of an earlier check, whose public size sets the sampling rate of an additive model
 */
export function registeredJob(
	schema: DatasetSchema,
	model: StatedModel,
	options: DatasetOptions,
	cost?: CheckedJob["cost"],
) {
	const { data, federation, epsilon, delta } = options;
	const { rowsPerPerson = DEFAULT_ROWS_PER_PERSON, sitesPerPerson = 1 } = options;
	const person = { unit: "person", rowsPerPerson, ...(federation && { sitesPerPerson }) };
	const sampling = model.kind === "additive" && cost !== undefined && samplingFor(model, cost);
	return {
		name: data,
		technique: federation ? "federated_learning" : "differential_privacy",
		data: { set: data, ...(derivationKeysOf(schema) as JsonObject) },
		model,
		training: NO_CURVE,
		privacy: { epsilon, delta, ...sampling, ...(schema.person !== undefined && person) },
	};
}

function samplingFor(model: StatedModel, { declaredSize, participants }: CheckedJob["cost"]) {
	if (declaredSize === undefined) return undefined;
	const rate = samplingRateFor(model, participants * declaredSize);
	return { samplingRate: participants === 1 ? rate : Math.min(MAX_SHARED_RATE, rate) };
}

export type RegisteredJob = ReturnType<typeof registeredJob>;

/** A problem that the node found in a job, as opposed to a failure of the call. */
export class RefusedJob extends AlthingError {}

export interface CheckedJob {
	readonly job: RegisteredJob;
	readonly cost: NonNullable<JobCheck["cost"]>;
	/** Why this organization, or the members by their published schemas, would refuse the job. */
	readonly refusal: RefusedJob | undefined;
}

/** @throws RefusedJob if the job cannot even be planned */
export async function checkJob(client: RpcClient, job: RegisteredJob): Promise<CheckedJob> {
	const { problems, schemas, cost } = await client.call("job.check", { file: JSON.stringify(job) }, READING);
	const differing = (schemas?.members ?? [])
		.filter(({ fit }) => fit === "differs")
		.map(({ organization, message }) => `${organization} ${message}`);
	const [first] = [
		...problems,
		...schemaProblems(schemas).map(({ code }) => ({ code, message: differing.join("; ") })),
	];
	const refusal =
		first && new RefusedJob(first.code, `The job would be refused: ${first.message.replace(/\.$/, "")}.`);
	if (cost === undefined) throw refusal;
	return { job, cost, refusal };
}

/**
 * Lowers a job's epsilon until the ledger, whose accounting is looser (../ledgerFit.ts), states at most the original
 * epsilon for it.
 * @throws RefusedJob; AlthingError `train.epsilon_too_small`
 */
export async function fitEpsilon(client: RpcClient, first: CheckedJob): Promise<CheckedJob> {
	const { job } = first;
	const { epsilon: limit } = job.privacy;
	let current = first;
	for (let fit = 0; fit < MAX_FITS; fit++) {
		const { ledgerEpsilon } = current.cost;
		if (current.refusal !== undefined && (ledgerEpsilon ?? 0) <= limit) throw current.refusal;
		if (ledgerEpsilon === undefined) break;
		if (ledgerEpsilon <= limit) return current;
		const epsilon = Number(((MARGIN * current.job.privacy.epsilon * limit) / ledgerEpsilon).toPrecision(3));
		if (epsilon < MIN_EPSILON) break;
		current = await checkJob(client, { ...job, privacy: { ...job.privacy, epsilon } });
	}
	throw epsilonTooSmall(limit);
}

/** The service behind `train.plan`, `train.start` and `train.continue`. */
import { AlthingError } from "../../crypto/error.ts";
import { derivationKeysOf, labelName } from "../../src/data/derivation/effectiveSchema.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { openExactJob } from "../../src/techniques/training/job/exactTraining.ts";
import type { CallContext } from "../api/call.ts";
import type { JsonObject } from "../api/common.ts";
import type { JobCheck } from "../api/jobs/jobStatus.ts";
import { fittingFormat, networkFormats, treeFormats } from "../api/jobs/modelFormats.ts";
import type {
	PlannedTraining,
	TrainingProgress,
	TrainingService,
	TrainPlanRequest,
	TrainStartRequest,
} from "../api/jobs/trainings.ts";
import type { Datasets } from "../data/datasets.ts";
import type { AllJobs } from "../jobs/allJobs.ts";
import type { FileTrainings } from "../models/cost/fileTrainings.ts";
import type { RpcClient } from "../rpc/client.ts";
import { balanceOf } from "./balance.ts";
import { omittedLabelWarnings, trainedSchema } from "./cohort.ts";
import { requirePrivacyChoice } from "./exactOptions.ts";
import { type CallOnBehalf, FileRuns } from "./fileRuns.ts";
import { isTreeKind, requireOneModel, statedModel, wishesOf } from "./models.ts";
import { nothingSpent } from "./spending.ts";

export interface TrainingsOptions {
	readonly datasets: Pick<Datasets, "require">;
	readonly jobs: Pick<AllJobs, "planTraining">;
	readonly isMember: () => boolean;
	readonly call: CallOnBehalf;
	readonly fileTrainings: Pick<FileTrainings, "record">;
}

export class Trainings implements TrainingService {
	readonly #options: TrainingsOptions;
	readonly #files: FileRuns;

	constructor(options: TrainingsOptions) {
		this.#options = options;
		this.#files = new FileRuns(options.call, options.fileTrainings);
	}

	async plan(request: TrainPlanRequest, { caller }: CallContext): Promise<PlannedTraining> {
		const { datasets, jobs, isMember } = this.#options;
		requireConsistent(request);
		if (request.federation && !isMember())
			throw new AlthingError(
				"federation.none",
				"This node is not a member of a federation. Create or join one with `althing federation`, or leave out --federation to train on this organization's records alone.",
			);
		const schema = schemaFor(request, datasets.require(request.data).description);

		const open = request.exact
			? openExactJob({ ...request, dataset: request.data, schema })
			: openJobOf(request, schema);
		const check = await jobs.planTraining(open, wishesOf(request), caller);
		requireAccepted(check);
		const warnings = omittedLabelWarnings(schema, request);
		return { ...check.plan!, schema: schema as unknown as JsonObject, warnings };
	}

	async start(request: TrainStartRequest, context: CallContext): Promise<TrainingProgress> {
		const { data, file, label } = request;
		if (file === undefined) return this.#startOnDataset({ ...request, data: data! }, context);

		requireConsistent(request);
		if (request.federation)
			throw misuse(
				"A federation trains on a registered dataset here. For a file, run `althing train FILE --federation`.",
			);
		if (label === undefined) throw misuse("A file needs a label, the column to predict.");
		const declares = [file.bounds, file.categories, file.ignore, file.embedded].some((list) => list?.length);
		if (file.schema !== undefined && (declares || file.headerLine !== undefined))
			throw misuse(
				"A schema describes every column, so it cannot be combined with declarations or a header line.",
			);
		const { epsilon } = request;
		if (epsilon === undefined)
			throw misuse("Register the file with `althing data add` to train without noise.");
		return this.#files.start({ ...request, epsilon, file, label }, context);
	}

	async continue(
		...[{ run, answer }, context]: Parameters<TrainingService["continue"]>
	): Promise<TrainingProgress> {
		return this.#files.continue(run, answer, context);
	}

	async #startOnDataset(request: TrainPlanRequest, context: CallContext): Promise<TrainingProgress> {
		const call = ((method, params) => this.#options.call(context, method, params)) as RpcClient["call"];
		const planned = await this.plan(request, context);
		const { dataset, epsilon: epsilonBefore } = await balanceOf({ call }, request.data);

		const { id: job, notices = [] } = await call("job.submit", { spec: planned.job });
		const plan = { ...planned, warnings: [...planned.warnings, ...notices] };
		return {
			spent: { ...nothingSpent(), training: request.epsilon ?? 0 },
			started: { job, dataset, plan, epsilonBefore },
		};
	}
}

/** @throws AlthingError `usage.invalid` for an option that would have no effect, `model.wrong_format` */
function requireConsistent(request: Omit<TrainPlanRequest, "data">): void {
	const { federation, sitesPerPerson, waitFor, format, model } = request;
	if (!federation && (sitesPerPerson ?? waitFor) !== undefined)
		throw misuse("sitesPerPerson and waitFor apply only in a federation.");
	requirePrivacyChoice(request);
	requireOneModel(request);
	if (format !== undefined && statedModel(request) !== undefined)
		fittingFormat(format, isTreeKind(model) ? treeFormats : networkFormats);
}

/** @throws AlthingError `usage.invalid`, or as {@link trainedSchema} */
function schemaFor(request: TrainPlanRequest, registered: DatasetSchema): DatasetSchema {
	const { data: name, rowsPerPerson, sitesPerPerson, label = labelName(registered) } = request;
	if (label === undefined) throw misuse(`The schema of dataset ${name} has no label. Name one with --label.`);
	if (registered.person === undefined && (rowsPerPerson ?? sitesPerPerson) !== undefined)
		throw misuse(
			`--rows-per-person and --sites-per-person do not apply, because the schema of dataset ${name} names no person.`,
		);
	return trainedSchema(registered, { ...request, label });
}

/** Returns the job file without `model` that asks for the same. */
function openJobOf(request: TrainPlanRequest, schema: DatasetSchema): JsonObject {
	const { data, federation, waitFor, rounds, epsilon, delta, rowsPerPerson, sitesPerPerson } = request;
	const job = {
		name: request.name ?? data,
		technique: federation ? "federated_learning" : "differential_privacy",
		waitFor,
		data: { set: data, ...derivationKeysOf(schema) },
		training: { rounds },
		privacy: { epsilon, delta, rowsPerPerson, sitesPerPerson },
	};
	// This drops the keys that were not given.
	return JSON.parse(JSON.stringify(job));
}

/** @throws AlthingError if this organization would refuse the job, or the members would by their published schemas */
function requireAccepted({ problems, schemas }: JobCheck): void {
	const differing = (schemas?.members ?? []).filter(({ fit }) => fit === "differs");
	const message = differing.map((member) => `${member.organization} ${member.message}`).join("; ");
	const differs = schemas?.enough === "no" && differing.some(({ self }) => !self);
	const [problem] = differs ? [...problems, { code: "job.schemas_differ", message }] : problems;
	if (problem !== undefined)
		throw new AlthingError(problem.code, `The job would be refused: ${problem.message.replace(/\.$/, "")}.`);
}

function misuse(message: string): AlthingError {
	return new AlthingError("usage.invalid", message);
}

/** The state that the steps of a training on a file share. */

import type { SchemaSources } from "../../src/data/fieldSources.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import type { ProposedRange } from "../../src/jobs/keys/proposedRanges.ts";
import type { FilterLimits } from "../../src/privacy/accounting/filter.ts";
import type {
	ModelChoice,
	PlannedJob,
	TrainingRequest,
} from "../../src/techniques/training/job/plannedJob.ts";
import type { OpenedFile } from "../analysis/trainAccounts.ts";
import type { JsonObject } from "../api/common.ts";
import type { JobCheck } from "../api/jobs/jobStatus.ts";
import type { Proposed } from "../api/jobs/jointTraining.ts";
import type { Spent, TrainingStep, TrainStartRequest } from "../api/jobs/trainings.ts";
import type { Wishes } from "../jobs/plannedDraft.ts";
import type { FileTraining, TrainingLimit } from "../models/cost/fileTrainings.ts";
import type { RpcClient } from "../rpc/client.ts";
import type { FileReading } from "./fileReadings.ts";
import type { TrainOptions } from "./options.ts";
import type { Measurement, Shares } from "./shares.ts";
import { charging } from "./spending.ts";

export type FileRequest = TrainStartRequest & {
	readonly file: NonNullable<TrainStartRequest["file"]>;
	/** The schema that a caller of `train.propose` gave. Its column names are confirmed. */
	readonly outline?: DatasetSchema | undefined;
};

/** What the proposer asks the members to agree on. */
export interface Publication {
	readonly request: FileRequest;
	/** The open schema. */
	readonly schema: DatasetSchema;
	/** Absent if the caller has declared the whole schema. */
	readonly sources?: SchemaSources | undefined;
	readonly ranges: readonly ProposedRange[];
	/** This organization's own measurement, which counts toward the training's epsilon here. */
	readonly measurements: readonly Measurement[];
}

/** What the steps need of the node besides its RPC methods. All of it acts for whoever started the run. */
export interface NodeSteps {
	/**
	 * Returns the fewest records or persons that a value must have to be named without noise.
	 * @throws AlthingError if the charter or this organization's policy forbids such a training, whatever the file holds
	 */
	requireAllowed(options: TrainOptions): Promise<{ readonly smallestCell: number }>;
	/** Starts the pass of `train.open` for a file, and returns at once. Nothing is stored until that call. */
	readAhead(dataset: string, file: OpenedFile): Promise<void>;
	findReading(dataset: string): Promise<FileReading | undefined>;
	saveReading(reading: FileReading): Promise<void>;
	/** Returns the name of a job that trains on a dataset at this organization alone, with any warning about it. */
	chooseLocalName(dataset: string, exact: boolean | undefined): Promise<string>;
	/** Registers the members' dataset here, and proposes the job that they approve. */
	publish(publication: Publication): Promise<Proposed>;
	/** Plans the job of one model from public values, without checking it. */
	planModel(request: TrainingRequest, choice: ModelChoice): Promise<PlannedJob>;
	/** Plans a job without `model`, and returns this organization's verdict on it. */
	planJob(job: JsonObject, wishes: Wishes): Promise<JobCheck>;
	/** Stores the terms from which the node works out the model's cost. */
	recordTerms(training: FileTraining): Promise<void>;
	/** Stores the epsilon and delta that the user gave for a submitted job's training. */
	recordLimit(jobId: string, limit: TrainingLimit): Promise<void>;
}

/** How the steps reach the node, and whoever started the run. */
export interface Caller {
	/** Calls the node with that caller's rights. */
	readonly client: Pick<RpcClient, "call">;
	readonly node: NodeSteps;
	/**
	 * Shows a step to that caller, and returns whether the answer is yes.
	 * @throws AlthingError `train.cancelled`
	 */
	show(step: TrainingStep): Promise<boolean>;
	readonly spent: Spent;
}

export interface Run extends Caller {
	readonly request: FileRequest;
	/** The absolute path of the data file. */
	readonly path: string;
	readonly options: TrainOptions;
	/** Warnings for the operator. They may contain exact counts. */
	readonly warnings: string[];
}

/**
 * A registered dataset to train on. With differential privacy, the node has checked the job, at the dataset's public size,
 * and the queries that precede it.
 */
export interface Prepared {
	readonly dataset: string;
	/** The schema to train with: the registered one, or the effective one of the cohort flags. */
	readonly schema: DatasetSchema;
	/** The node's public count of training records, or of persons if the schema names them. */
	readonly publicTrainingRows: number;
	readonly shares: Shares;
	/** The limits of the dataset's account. */
	readonly filter: FilterLimits;
	/** Whether the dataset is streamed, or will be once it is registered. */
	readonly stream: boolean;
}

/** Announces a charge, and makes the call that causes it. */
export function paying<Answer>(
	{ spent, show }: Run,
	{
		epsilon,
		...step
	}: Omit<Extract<TrainingStep, { kind: "charge" }>, "kind"> & { readonly epsilon: number },
	call: () => Promise<Answer>,
): Promise<Answer> {
	return charging(spent, step.part, epsilon, async () => {
		await show({ kind: "charge", ...step });
		return call();
	});
}

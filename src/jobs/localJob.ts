/** A job as a worker thread receives it, and the form of a task's result. */

import type { BlankSizes } from "../data/blankRecords.ts";
import type { Dataset, Floats } from "../data/dataset.ts";
import type { DatasetSchema } from "../data/schema.ts";
import type { SplitDataset } from "../data/split/partition.ts";
import type { Specification } from "./specification.ts";

/** Everything that a worker needs to run a job, as plain data, so that a new worker can replace one that crashed. */
export interface LocalJob<Spec extends Specification = Specification, Plan = unknown> {
	readonly jobId: string;
	readonly spec: Spec;
	/** The result of `Technique.plan`, which one worker computes for all. */
	readonly plan: Plan;
	/** The plan's hash in hex. A job gets a new plan whenever organizations join. */
	readonly planHash: string;
	readonly description: DatasetSchema;
	/**
	 * The local records, for the kernel and its plug-ins: see kernel/records.ts. Absent if they are streamed, or if the task
	 * needs none.
	 */
	readonly records?: unknown;
	/** Present in a private job with a cohort or derived columns, whose work must take as long as on these sizes. */
	readonly paddedTo?: BlankSizes | undefined;
	/** Whether this organization submitted the job. */
	readonly submitted: boolean;
	/** This organization's peer id, as in `Participation.organizations`. */
	readonly peer?: string;
	/** Whether `policy.leftOutPerformance` withholds this organization's own figures. */
	readonly withholdsLeftOutRow?: boolean;
	/** This node's secret 32-byte key for the train/test split. */
	readonly splitKey: Uint8Array;
	readonly threads: number;
}

/** Records in memory: the encoded training and test sets, or the whole dataset for a job that does not split it. */
export type LocalRecords =
	| ({
			readonly kind: "parts";
			/** With correlated noise, each training record's slot in the cycle, unless its features determine it. */
			readonly slots?: Uint32Array | undefined;
	  } & SplitDataset)
	| {
			readonly kind: "whole";
			readonly dataset: Dataset<Floats>;
			/** A 32-byte digest of the order of aligned records. It is equal at participants with the same order. */
			readonly digest?: Uint8Array;
	  };

/** The result of a task, as plain data, and the buffers to transfer with it. */
export interface LocalOutcome<Result> {
	readonly result: Result;
	readonly transfer?: readonly ArrayBuffer[];
}

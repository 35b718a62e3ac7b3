/** The contract of a model family. Each family is one folder here and one line in families.ts. */

import type { ModelCardFacts } from "../../src/learning/formats/modelCard.ts";
import type { Model } from "../../src/learning/model.ts";
import type { Monitored } from "../../src/techniques/training/job/monitoredMetric.ts";
import type { JobModel, ModelSource, ModelSpec } from "./jobModel.ts";
import type { ModelAnswer, ModelTask, WorkerModelOptions } from "./workerModel.ts";

/** The parts of a card that depend on the family, and follow from the job alone. */
interface FamilyFacts extends Pick<ModelCardFacts, "modelKind"> {
	readonly task: Model["task"];
	/** Whether the model reads binned values instead of scaled ones. */
	readonly isBinned: boolean;
}

/** `Options` is what the node must supply to the family's models. */
export interface ModelFamily<Spec extends ModelSpec, Options = WorkerModelOptions> {
	/** The `model.family` in the traits of the family's jobs. */
	readonly name: string;
	/** The technique of a job that one organization runs alone. The default is `differential_privacy`. */
	readonly localTechnique?: string;
	/**
	 * Whether the model is fitted to the test set too. Its metrics, and `JobModel.portable`, are then those of a second
	 * fit that left the test set out.
	 */
	readonly hasTestedFit?: boolean;
	open(source: ModelSource<Spec>, options: Options): JobModel;
	describe(spec: Spec): FamilyFacts;
	/** Returns the metric that chooses a job's best model. Absent if the family keeps only the latest one. */
	monitor?(spec: Spec): Monitored | undefined;
	/** Loads the function that answers a `WorkerModel`'s tasks. Only worker threads call it. */
	loadTasks?(): Promise<(task: ModelTask<Spec>) => ModelAnswer>;
}

/**
 * The features of jobs that some builds of the current protocol version lack. Their names go on the wire, so they never
 * change. A job that needs one must have a key or value that those builds refuse, or they would run it differently.
 */

interface JobFeature {
	/** Completes "The job uses ...". */
	readonly what: string;
	/** How a job file avoids the feature, if it can. */
	readonly avoid?: string;
}

export const JOB_CAPABILITIES = {
	studies: { what: "the technique `study`" },
	"large-studies": { what: "studies with 64-bit sums or a contribution timeout" },
	"revised-studies": { what: "revision 2 of studies" },
	// It also covers the charter's `smallestCell`.
	"disclosure-control": { what: "a schema with identifying columns" },
	"automatic-optimizer": { what: "the automatic optimizer", avoid: "set another training.optimizer" },
	"declared-batch": { what: "a batch size from declared sizes", avoid: "set training.expectedBatch" },
	"implied-input-shape": { what: "an input shape from the schema", avoid: "set model.inputShape" },
	"untuned-trees": {
		what: "model.growth or a declared record cap",
		avoid: "set privacy.mechanism and privacy.delta, and leave out model.growth and `declared`",
	},
	"large-test-sets": { what: "training.testRecordsPerSite", avoid: "leave out that key" },
	"wide-sums": { what: "64-bit sums" },
	"small-federations": { what: "sums that withstand one cheater in a small federation" },
	embeddings: { what: "a schema with text or image columns" },
	"revised-embeddings": { what: "a schema with text or image columns of version 2" },
	"rich-columns": { what: "timestamps, weekdays, codes, hashed categories or logarithmic numbers" },
	"hashed-words": { what: "hashed categories that keep words such as none and Na" },
	"full-metrics": { what: "AUC and R² in the final evaluation", avoid: "set training.finalMetrics to basic" },
	"full-comparisons": {
		what: "AUC and R² in the comparisons of an evaluation",
		avoid: "set evaluation.comparisons to basic",
	},
	"additive-model": { what: "an additive model", avoid: "choose another model.kind" },
	"additive-cells": { what: "model.cells", avoid: "leave out model.cells" },
	calibration: { what: "training.calibration", avoid: "set training.calibration to false" },
	"tight-noise": { what: "privacy.tightNoise", avoid: "set privacy.tightNoise to false" },
	"learning-rate-factors": {
		what: "smaller learning rates for pretrained layers",
		avoid: "set training.serverLearningRate, and leave out training.learningRateFactors",
	},
	"named-metrics": { what: "a trainer's own metrics", avoid: "leave out training.metrics" },
	"trainer-buffers": {
		what: "a trainer's buffers, such as the statistics of batch normalization",
		avoid: "use GroupNorm or LayerNorm",
	},
	"flower-apps": { what: "a Flower app" },
	bundles: {
		what: "code that is sent with the job",
		avoid: "have each organization run `althing trainer add`",
	},
	"own-loops": {
		what: "the trainer's own loop, as plain FedAvg",
		avoid: "set training.algorithm to fedavg, if the trainer is not a FLARE script",
	},
	checkpoints: {
		what: "checkpoints or early stopping",
		avoid: "leave out training.keep and training.patience",
	},
	"script-arguments": { what: "model.arguments", avoid: "write the values into the script" },
	"error-reports": { what: "model.errorReports", avoid: "set model.errorReports to false" },
	// It also covers the charter's `jobDefaults`.
	waiting: { what: "the keys waitFor and expires", avoid: "leave out waitFor and expires" },
	"settled-imputation": { what: "imputation that iterates until convergence", avoid: "leave out `impute`" },
	"measured-columns": { what: "columns that the members measure together" },
	"pipelined-sums": { what: "aggregation.pipelined", avoid: "set aggregation.pipelined to false" },
	"true-centres": { what: "revision 4 of studies, or a schema with clusters" },
	"filled-void-rounds": { what: "privacy.fillVoidRounds", avoid: "set privacy.fillVoidRounds to false" },
	"neutral-gaps": { what: "model.neutralGaps", avoid: "set model.neutralGaps to false" },
	// It covers every change of version 0.5: a job's edition (edition.ts), revision 5 of studies, and the comparison of results.
	"edition-5": { what: "the computations of version 0.5" },
} as const satisfies Record<string, JobFeature>;

export type JobCapability = keyof typeof JOB_CAPABILITIES;

/** Returns the capabilities whose condition holds. */
export function capabilitiesWhere(conditions: Partial<Record<JobCapability, boolean>>): JobCapability[] {
	return (Object.keys(conditions) as JobCapability[]).filter((name) => conditions[name]);
}

/** The plan of an evaluation. It fixes which sums each row adds to, and so the length of every vector. */

/** Ascending values at which bins begin. Bin 0 holds the values below the first, so there is one more bin than edges. */
export type Edges = Float64Array;

/** What further passes need to make up for wide bins. */
export interface Refinement {
	/** The most passes for the calibration intercept and slope. The AUC takes one at the same time. */
	readonly maxSteps: number;
	/** Returns a prediction's approximate rank within its bin, from -0.5 to 0.5. */
	rank(probability: number): number;
	/** Whether the predictions differ, if the bins are too wide to tell. */
	readonly isVaried?: boolean;
}

/** The bins of one predicted probability. */
export interface ProbabilityBins {
	/** Narrow bins, from which the AUC and the calibration intercept and slope are computed. */
	readonly fine: Edges;
	/** The groups of the calibration curve. */
	readonly curve: Edges;
	readonly refinement?: Refinement | undefined;
	/** For a class, the thresholds of its table in place of the plan's. */
	readonly thresholds?: Edges;
}

interface Sampling {
	/** Whether a unit may have several rows. The sample sizes then count units, and do not follow from the weights. */
	readonly hasPersons?: boolean;
}

export interface ClassificationPlan extends Sampling {
	readonly task: "classification";
	/** One entry for two classes, and otherwise one for each class. */
	readonly outputs: readonly ProbabilityBins[];
	/** The probabilities of the table of thresholds, strictly between 0 and 1. */
	readonly thresholds: Edges;
	/** The probabilities of the decision curve, which only a model of two classes has. */
	readonly decisionThresholds: Edges;
}

export interface RegressionPlan extends Sampling {
	readonly task: "regression";
	readonly curve: Edges;
	/** Leaves out R² and the mean errors. Their intervals sum fourth powers, which reveal an outlier's error. */
	readonly isCalibrationOnly?: boolean;
}

export interface ConcordanceBins {
	/** Each edge should be the time of an event, because the rows of a bin count as having the time of its edge. */
	readonly times: Edges;
	readonly scores: Edges;
	/** For wide bins: returns a score's approximate rank within its bin, from -0.5 to 0.5. */
	readonly rank?: ((score: number) => number) | undefined;
}

export interface SurvivalPlan extends Sampling {
	readonly task: "survival";
	readonly concordance: ConcordanceBins;
	/** The time bins of the Kaplan-Meier estimates. Each horizon must have a bin that holds no other time. */
	readonly times: Edges;
	readonly horizons: readonly (ProbabilityBins & { readonly time: number })[];
}

export type EvaluationPlan = ClassificationPlan | RegressionPlan | SurvivalPlan;

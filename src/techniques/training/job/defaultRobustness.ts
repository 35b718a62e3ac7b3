/**
 * The default robustness, and the conflicts between robustness and other keys. A job without `robustness`
 * gets `norm_bound` wherever it can be enforced. The default is written into the signed specification, so it
 * does not depend on a node's version.
 */
import { type RobustnessChoice, sharedChoiceOf } from "../robustness/robustnessChoice.ts";
import type { JobSpec } from "./jobSchema.ts";

/**
 * Local steps already average over batches, so the bound works as well without momentum as it does on
 * gradients with it.
 */
const OF_LOCAL_STEPS: RobustnessChoice = { mode: "norm_bound", clientMomentum: 0 };
/**
 * Without momentum, attacks that hide in the variance of gradients (ALIE, min-max) wear down a bounded mean.
 */
const OF_GRADIENTS: RobustnessChoice = { mode: "norm_bound", clientMomentum: 0.9 };

/**
 * Momentum does not apply if updates of different rounds are not comparable, as in buffered or compressed
 * jobs.
 */
function enforcedBound({
	training,
	compression,
}: Pick<JobSpec, "training" | "compression">): RobustnessChoice {
	const alike = training.schedule !== "buffered" && compression === undefined;
	return training.algorithm === "fedsgd" && alike ? OF_GRADIENTS : OF_LOCAL_STEPS;
}

/**
 * Returns a job's robustness, including the default; undefined for gossip, which clips each step instead. The
 * default is the plain mean only with `distributed_gaussian`, whose clipping bounds honest participants.
 * Other jobs that cannot have the bound must opt out explicitly (see {@link robustnessGap}).
 */
export function robustnessOf({
	robustness,
	training,
	privacy,
	compression,
}: Pick<JobSpec, "robustness" | "training" | "privacy" | "compression">): RobustnessChoice | undefined {
	if (robustness !== undefined || training.schedule === "gossip") return robustness;
	if (privacy.mechanism === "distributed_gaussian") return { mode: "none" };
	return enforcedBound({ training, compression });
}

/** Returns the job with the default robustness filled in. */
export function withRobustness<Spec extends JobSpec>(spec: Spec): Spec {
	const robustness = robustnessOf(spec);
	return spec.robustness !== undefined || robustness === undefined ? spec : { ...spec, robustness };
}

/** Above this server momentum, adding the default client momentum makes all but the smallest steps unstable. */
const MAX_SECOND_MOMENTUM = 0.5;

/** Returns a new job whose default robustness leaves momentum to the server optimizer, if that has its own. */
export function withSingleMomentum<Spec extends JobSpec>(spec: Spec): Spec {
	const { optimizer, momentum } = spec.training;
	const isDoubled =
		spec.robustness === undefined &&
		robustnessOf(spec) === OF_GRADIENTS &&
		optimizer === "sgd" &&
		momentum > MAX_SECOND_MOMENTUM;
	return isDoubled ? { ...spec, robustness: OF_LOCAL_STEPS } : spec;
}

/** Returns why a job supports no robustness mode but `none`; undefined if it supports its mode. */
function unbounded({
	training,
	personalization,
	compression,
	robustness,
}: Pick<JobSpec, "training" | "personalization" | "compression" | "robustness">): string | undefined {
	if (training.algorithm === "fednova")
		return "training.algorithm fednova relies on step counts that participants claim, which a norm bound does not cover. Use fedavg, fedprox or scaffold";
	if (personalization?.method === "clustered")
		return "personalization.method clustered relies on cluster choices that participants claim, which a norm bound does not cover. Use another method";
	if (compression === undefined || robustness === undefined || robustness.mode === "norm_bound")
		return undefined;
	return "compression supports only robustness.mode norm_bound, because the other modes compare whole updates. Use norm_bound";
}

/** Returns the first conflict between a job's robustness and its other keys. */
export function robustnessGap(spec: JobSpec): string | undefined {
	const { robustness, training } = spec;
	if (robustness?.mode === "none") return undefined;
	if (robustness === undefined && spec.privacy.mechanism === "distributed_gaussian") return undefined;
	if (training.schedule === "gossip") return undefined;
	const why = unbounded(spec);
	if (why !== undefined)
		return `${why}, or set robustness: {mode: none}, which uses a plain mean that a single participant can corrupt.`;
	if (robustness === undefined) return undefined;
	if (spec.privacy.mechanism === "distributed_gaussian") {
		const { correlation } = spec.privacy;
		if (correlation !== "none" || spec.compression !== undefined || training.schedule === "buffered")
			return "robustness.mode norm_bound with distributed_gaussian requires synchronous rounds without compression and with privacy.correlation none, because the bound covers an update together with its noise share.";
	}
	if (robustness.mode === "norm_bound") {
		const { clientMomentum, largestWeight } = robustness;
		if (clientMomentum === 0 && largestWeight === undefined) return undefined;
	}
	if (spec.compression !== undefined && robustness.clientMomentum > 0)
		return "compression requires robustness.mode norm_bound with clientMomentum 0, because each round uses different coordinates and rotations. Use training.momentum instead.";
	if (training.algorithm === "scaffold")
		return "training.algorithm scaffold requires robustness.mode norm_bound with clientMomentum 0 and equal weights. Momentum or an excluded update would make the control variates inconsistent.";
	if (training.schedule === "buffered")
		return "training.schedule buffered requires robustness.mode norm_bound with clientMomentum 0 and equal weights. An update is clipped to the bound of the round that takes it, and other modes compare updates of one model version.";
	return undefined;
}

/** Returns the conflict between `secret_sharing` and a selection, if the job has both. */
export function sharedContradiction(spec: Pick<JobSpec, "robustness" | "selection">): string | undefined {
	if (sharedChoiceOf(spec) === undefined || spec.selection === undefined) return undefined;
	return "robustness.mode secret_sharing involves all participants in every round. Remove selection, or use robustness.mode norm_bound.";
}

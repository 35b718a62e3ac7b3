/** Validates a job for hyperparameter tuning or a canary audit. Neither supports trees. */
import { AlthingError } from "../../crypto/error.ts";
import { isSplineJob } from "../../src/techniques/boostedSplines/job/opaque.ts";
import { isExactTraining } from "../../src/techniques/training/job/exactTraining.ts";
import type { JobSpec } from "../../src/techniques/training/job/jobSchema.ts";
import { checkJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import { isTreeJob } from "../../src/techniques/trees/job/treeKinds.ts";

const REFUSALS = {
	tuning:
		"Tuning supports only neural networks and regressions. Start with this model's defaults, or compare settings on public records with `althing testnet --job FILE`",
	audit:
		"The canary audit supports only additive models, neural networks and regressions. For this job, `althing budget audit` checks that every release was charged",
};

/** @throws AlthingError `job.invalid` for trees or another technique, with advice on what to use instead */
export function checkNetworkJob(
	spec: Readonly<Record<string, unknown>>,
	use: keyof typeof REFUSALS,
): JobSpec {
	const named = { technique: String(spec.technique), model: spec.model };
	if (use === "audit" && spec.technique !== undefined && spec.technique !== "federated_learning")
		throw new AlthingError("job.invalid", `The job's technique is ${named.technique}. ${REFUSALS.audit}.`);
	if (isExactTraining(spec) || isSplineJob(named))
		throw new AlthingError(
			"job.invalid",
			"The job trains boosted splines, which have no setting to tune and no privacy guarantee to audit. Submit it as it is.",
		);
	if (Object(spec.data).time !== undefined)
		throw new AlthingError(
			"job.invalid",
			"Neither tuning nor the canary audit supports a survival model. Such a model has no setting to tune. To check that every release was charged, run `althing budget audit`.",
		);
	if (!isTreeJob(named)) return checkJobSpec(spec);
	const { kind } = named.model;
	throw new AlthingError("job.invalid", `The job's model is ${kind}. ${REFUSALS[use]}.`, { kind });
}

/** Loads the testnet's job file and applies the command line's overrides. */
import { readFile } from "node:fs/promises";
import { AlthingError } from "../crypto/error.ts";
import { checkAnyJob, parseAnyJob, resolveSpecification } from "../src/catalog/specification.ts";
import { techniqueOf, traitsOf } from "../src/catalog/techniques.ts";
import { catalog } from "../src/data/catalog.ts";
import type { Specification } from "../src/jobs/specification.ts";
import type { JobTraits } from "../src/jobs/traits.ts";
import { isSplineJob } from "../src/techniques/boostedSplines/job/opaque.ts";
import type { JobSpec } from "../src/techniques/training/job/jobSchema.ts";
import type { TreeJob } from "../src/techniques/trees/job/treeJob.ts";
import { isTreeJob } from "../src/techniques/trees/job/treeKinds.ts";
import type { TestnetOptions } from "./options.ts";
import { PATIENTS } from "./patients.ts";
import { requireSize } from "./sizing.ts";

/** The nodes share one machine, so each phase of a round takes longer as their number grows. */
const PHASE_TIMEOUT_PER_NODE_MS = 300;
const TRAINING = "federated_learning";

export type TrainingJob = JobSpec | TreeJob;

export interface TestnetJob {
	/** The specification to submit. */
	readonly spec: Specification;
	readonly traits: JobTraits;
	/**
	 * The same specification if this is a federated training job. Absent for other jobs, such as queries and
	 * MPC.
	 */
	readonly training?: TrainingJob;
	/**
	 * The number of corrupt members that the charter assumes, if the job cannot tolerate the default fraction.
	 */
	readonly corruption?: number | undefined;
}

/**
 * @throws AlthingError `job.*` if the file or the overrides are invalid, or `usage.invalid`, for example if
 *   the job does not support this number of nodes
 */
export async function testnetJob(
	options: Pick<TestnetOptions, "job" | "nodes" | "rounds" | "epsilon" | "drop" | "attack">,
): Promise<TestnetJob> {
	const { job: file, nodes } = options;
	const text = await readFile(file, "utf8");
	const written = parseAnyJob(text, file);
	const description = catalog.get(written.data.set)?.description;
	const isKeyed = written.data.set === PATIENTS;
	if (description === undefined && !isKeyed)
		throw unusable(
			`The testnet supports only bundled datasets. ${file} asks for ${written.data.set}, which is not one of ${[...catalog.keys(), PATIENTS].join(", ")}.`,
		);
	// Boosted splines have no planned rounds in which to inject failures, so they run like any other job.
	const isTraining = written.technique === TRAINING && !isSplineJob(written);
	const phaseTimeoutMs = Math.max(written.aggregation.phaseTimeoutMs, nodes * PHASE_TIMEOUT_PER_NODE_MS);
	const training = isTraining ? changed(written as TrainingJob, options, phaseTimeoutMs) : undefined;
	const spec = training ?? { ...written, aggregation: { ...written.aggregation, phaseTimeoutMs } };
	if (techniqueOf(spec).alone)
		throw unusable(
			`${file} is a single-organization job (technique: ${spec.technique}). Submit it to a node, or see althing train --help.`,
		);
	const resolved = resolveSpecification(spec, description);
	if (isKeyed !== (resolved.data.description === undefined))
		throw unusable(
			isKeyed
				? `The testnet splits ${PATIENTS} by columns, but ${file} requires the same columns at every organization. Set data.set to a bundled dataset.`
				: `The testnet splits ${written.data.set} by records, and ${file} matches records by key (technique: ${spec.technique}): set data.set to ${PATIENTS}.`,
		);
	if (!isTraining)
		for (const option of ["rounds", "epsilon", "drop", "attack"] as const)
			if (options[option] !== undefined)
				throw unusable(
					`--${option} is for jobs that train by technique ${TRAINING} for a set number of rounds; ${file} does not.`,
				);
	if (isTreeJob(spec) && options.attack !== undefined)
		throw unusable(`--attack is for networks and regressions; ${file} trains ${spec.model.kind}.`);
	const job = { spec, traits: traitsOf(resolved), ...(training === undefined ? {} : { training }) };
	return { ...job, ...requireSize(resolved, job, nodes) };
}

export function isGossip(spec: TrainingJob): boolean {
	return !isTreeJob(spec) && spec.training.schedule === "gossip";
}

function changed(
	spec: TrainingJob,
	{ rounds, epsilon }: Pick<TestnetOptions, "rounds" | "epsilon">,
	phaseTimeoutMs: number,
): TrainingJob {
	const { training, privacy, aggregation } = spec;
	return checkAnyJob({
		...spec,
		training: rounds === undefined ? training : { ...training, rounds },
		privacy: epsilon === undefined || privacy.mechanism === "none" ? privacy : { ...privacy, epsilon },
		aggregation: { ...aggregation, phaseTimeoutMs },
	}) as TrainingJob;
}

function unusable(message: string): AlthingError {
	return new AlthingError("usage.invalid", message);
}
